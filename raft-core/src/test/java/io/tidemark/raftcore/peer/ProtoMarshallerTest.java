package io.tidemark.raftcore.peer;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.tidemark.api.peerpb.ForwardRequest;
import java.io.ByteArrayInputStream;
import java.util.HexFormat;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class ProtoMarshallerTest {
  private final PeerRpcMethods methods = new PeerRpcMethods(new UUID(1, 2));

  @Test
  void forwardedEntrySharesTheArrayOfItsRequest() {
    byte[] wire = HexFormat.of().parseHex("0a020102" + "7801"); // the entry, then an unknown field
    ForwardRequest request =
        ProtoMarshaller.parse(
            methods.forward.getRequestMarshaller(), UnsafeByteOperations.unsafeWrap(wire));
    wire[3] = 9;
    assertEquals(ByteString.fromHex("0109"), request.getEntry());
  }

  @Test
  void malformedMessageFailsTheCall() {
    // A truncated field, a length of 2 GiB, the tag 0 and an unmatched end-group tag.
    for (String hex : List.of("0a0201", "0affffffff07", "00", "0c")) {
      ByteArrayInputStream wire = new ByteArrayInputStream(HexFormat.of().parseHex(hex));
      Status status =
          assertThrows(StatusRuntimeException.class, () -> methods.forward.parseRequest(wire))
              .getStatus();
      assertEquals(Status.Code.INTERNAL, status.getCode(), hex);
    }
  }
}
