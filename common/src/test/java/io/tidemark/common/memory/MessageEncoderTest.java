package io.tidemark.common.memory;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.Any;
import com.google.protobuf.ByteString;
import com.google.protobuf.Option;
import com.google.protobuf.Type;
import com.google.protobuf.UnknownFieldSet;
import com.google.protobuf.UnsafeByteOperations;
import java.util.Arrays;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class MessageEncoderTest {
  /** Returns a message with scalar, repeated, empty, nested and unknown fields around a value. */
  private static Type containing(byte[] value) {
    Any any =
        Any.newBuilder().setTypeUrl("url").setValue(UnsafeByteOperations.unsafeWrap(value)).build();
    return Type.newBuilder()
        .setName("name")
        .addOneofs("a")
        .addOneofs("")
        .addOptions(Option.getDefaultInstance())
        .addOptions(Option.newBuilder().setValue(any))
        .addOptions(Option.newBuilder().setName("last"))
        .setSyntaxValue(77)
        .setUnknownFields(UnknownFieldSet.newBuilder().mergeVarintField(99, 1).build())
        .build();
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 100, 65_510, 65_530, 65_536, 3_000_000})
  void encodesLikeProtobuf(int valueBytes) {
    Type message = containing(new byte[valueBytes]);
    assertEquals(message.toByteString(), MessageEncoder.encode(message));
  }

  @Test
  void sharesALargeValue() {
    byte[] value = new byte[100_000];
    ByteString encoded = MessageEncoder.encode(containing(value));
    Arrays.fill(value, (byte) 1);
    assertEquals(containing(value).toByteString(), encoded);
  }
}
