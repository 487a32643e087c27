package io.tidemark.raftcore.peer;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors;
import com.google.protobuf.UnsafeByteOperations;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.tidemark.api.peerpb.ForwardRequest;
import io.tidemark.api.peerpb.PeerProto;
import java.io.ByteArrayInputStream;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class PeerRpcMethodsTest {
  private static final UUID GROUP = new UUID(1, 2);

  private final PeerRpcMethods methods = new PeerRpcMethods(GROUP);

  private List<MethodDescriptor<?, ?>> allMethods() {
    List<MethodDescriptor<?, ?>> all = new ArrayList<>();
    all.add(PeerRpcMethods.DESCRIBE_CLUSTER);
    all.add(PeerRpcMethods.JOIN);
    all.addAll(methods.leaderMethods());
    all.addAll(List.of(methods.hashKv, methods.status));
    methods.leaderMethods().forEach(method -> all.add(methods.reverse(method)));
    return all;
  }

  @Test
  void unknownFieldsAreNotRetained() {
    ByteString unknownField = ByteString.fromHex("f87f01"); // field 2047 with the value 1
    for (MethodDescriptor<?, ?> method : allMethods()) {
      assertEquals(
          method.parseRequest(ByteString.EMPTY.newInput()),
          method.parseRequest(unknownField.newInput()),
          method.getFullMethodName());
      assertEquals(
          method.parseResponse(ByteString.EMPTY.newInput()),
          method.parseResponse(unknownField.newInput()),
          method.getFullMethodName());
    }
  }

  @Test
  void methodsMatchTheProtoFile() {
    List<String> declared = new ArrayList<>();
    for (Descriptors.ServiceDescriptor service : PeerProto.getDescriptor().getServices()) {
      String suffix = service.getName().equals("Discovery") ? "" : "." + GROUP;
      for (Descriptors.MethodDescriptor method : service.getMethods()) {
        declared.add(
            String.join(
                " ",
                service.getFullName() + suffix + "/" + method.getName(),
                method.isClientStreaming() ? "BIDI_STREAMING" : "UNARY",
                method.getInputType().getName(),
                method.getOutputType().getName()));
      }
    }
    assertEquals(declared, allMethods().stream().map(PeerRpcMethodsTest::signature).toList());
  }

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

  private static String signature(MethodDescriptor<?, ?> method) {
    return String.join(
        " ",
        method.getFullMethodName(),
        method.getType().name(),
        method.parseRequest(ByteString.EMPTY.newInput()).getClass().getSimpleName(),
        method.parseResponse(ByteString.EMPTY.newInput()).getClass().getSimpleName());
  }
}
