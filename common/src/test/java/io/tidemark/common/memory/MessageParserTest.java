package io.tidemark.common.memory;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.google.protobuf.ByteString;
import com.google.protobuf.DescriptorProtos.SourceCodeInfo.Location;
import com.google.protobuf.ListValue;
import com.google.protobuf.Value;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class MessageParserTest {
  private static final ListValue LIST = ListValue.getDefaultInstance();

  /** Groups, varints, strings, and a known field with another wire type. */
  @ParameterizedTest
  @ValueSource(strings = {"7b7b7c7c", "7801", "7a00", "0b0c"})
  void unknownFieldsAreDiscardedAtAnyDepth(String field) throws IOException {
    ByteString nested = ByteString.fromHex(String.format("0a%02x%s", field.length() / 2, field));
    ByteString message = nested.concat(ByteString.fromHex(field));

    assertEquals(
        ListValue.newBuilder().addValues(Value.getDefaultInstance()).build(),
        MessageParser.parse(LIST, message.newCodedInput()));
  }

  @Test
  void everyObjectIsCounted() throws IOException {
    Location location = Location.getDefaultInstance();
    assertEquals(96_000, MessageParser.heapBytes(LIST, ByteString.fromHex("0a00".repeat(1000))));
    assertEquals(0, MessageParser.heapBytes(LIST, ByteString.fromHex("7b7c".repeat(1000))));
    assertEquals(2 * 49, MessageParser.heapBytes(location, ByteString.fromHex("320161320161")));
    assertEquals(2 * 48, MessageParser.heapBytes(location, ByteString.fromHex("08010801")));
    assertEquals(3 * 48, MessageParser.heapBytes(location, ByteString.fromHex("0a020101")));
  }

  @Test
  void deepOrTruncatedMessagesAreRejected() {
    ListValue deep = LIST;
    for (int i = 0; i < MessageParser.MAX_DEPTH; i++) {
      deep = ListValue.newBuilder().addValues(Value.newBuilder().setListValue(deep)).build();
    }
    for (ByteString message :
        List.of(
            deep.toByteString(),
            ByteString.fromHex("7b".repeat(100_000)),
            ByteString.fromHex("0a05"),
            ByteString.fromHex("0affffffff0f"))) {
      assertThrows(IOException.class, () -> MessageParser.heapBytes(LIST, message));
    }
  }
}
