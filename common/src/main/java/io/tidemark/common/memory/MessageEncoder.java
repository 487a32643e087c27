package io.tidemark.common.memory;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import com.google.protobuf.UnsafeByteOperations;
import com.google.protobuf.WireFormat;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;

/** Serializes protobuf messages without copying their large {@code bytes} fields. Stateless. */
public final class MessageEncoder {
  /** Copying less than this costs less than visiting the fields. */
  private static final int MIN_SHARED_BYTES = 64 << 10;

  private MessageEncoder() {}

  /** Returns the same bytes as {@link Message#toByteString}, as a rope if the message is large. */
  public static ByteString encode(Message message) {
    if (message.getSerializedSize() < MIN_SHARED_BYTES) {
      return message.toByteString();
    }
    List<ByteString> parts = new ArrayList<>();
    message
        .getAllFields()
        .forEach((field, value) -> {
          if (field.getType() != FieldDescriptor.Type.BYTES
              && field.getType() != FieldDescriptor.Type.MESSAGE) {
            parts.add(message.newBuilderForType().setField(field, value).build().toByteString());
            return;
          }
          for (Object element : value instanceof List<?> list ? list : List.of(value)) {
            ByteString payload =
                element instanceof Message nested ? encode(nested) : (ByteString) element;
            parts.add(field(field.getNumber(), payload));
          }
        });
    parts.add(message.getUnknownFields().toByteString());
    return ByteString.copyFrom(parts); // concatenates
  }

  /** Returns a length-delimited field, which shares a large payload. */
  public static ByteString field(int number, ByteString payload) {
    return fieldPrefix(number, payload.size()).concat(payload);
  }

  /** Returns the tag and the length that precede the payload of a length-delimited field. */
  public static ByteString fieldPrefix(int field, int length) {
    byte[] bytes =
        new byte
            [CodedOutputStream.computeTagSize(field)
                + CodedOutputStream.computeUInt32SizeNoTag(length)];
    try {
      CodedOutputStream out = CodedOutputStream.newInstance(bytes);
      out.writeTag(field, WireFormat.WIRETYPE_LENGTH_DELIMITED);
      out.writeUInt32NoTag(length);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return UnsafeByteOperations.unsafeWrap(bytes);
  }
}
