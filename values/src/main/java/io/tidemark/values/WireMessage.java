package io.tidemark.values;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.WireFormat;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** One level of a protobuf message, without a schema. It shares the bytes that it was read from. */
record WireMessage(List<Field> fields) {
  /**
   * One occurrence of a field.
   *
   * @param bytes null for an integer
   */
  record Field(int number, long integer, @Nullable ByteString bytes) {}

  /**
   * Reads a message.
   *
   * @throws IOException if the bytes are not a message, or exceed the budget
   */
  static WireMessage parse(ByteString message, ParseBudget budget, int depth) throws IOException {
    List<Field> fields = new ArrayList<>();
    CodedInputStream in = message.newCodedInput();
    for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
      budget.charge(depth);
      int number = WireFormat.getTagFieldNumber(tag);
      switch (WireFormat.getTagWireType(tag)) {
        case WireFormat.WIRETYPE_VARINT -> fields.add(new Field(number, in.readInt64(), null));
        case WireFormat.WIRETYPE_FIXED64 -> fields.add(new Field(number, in.readFixed64(), null));
        case WireFormat.WIRETYPE_FIXED32 -> fields.add(new Field(number, in.readFixed32(), null));
        case WireFormat.WIRETYPE_LENGTH_DELIMITED -> {
          int length = in.readRawVarint32();
          int start = in.getTotalBytesRead();
          in.skipRawBytes(length);
          fields.add(new Field(number, 0, message.substring(start, start + length)));
        }
        default -> throw new IOException("unknown wire type");
      }
    }
    return new WireMessage(fields);
  }

  /** Returns the last bytes with a number, or empty bytes. */
  ByteString bytes(int number) {
    ByteString bytes = last(number).bytes();
    return bytes == null ? ByteString.EMPTY : bytes;
  }

  /** Returns the last integer with a number, or 0. */
  long integer(int number) {
    return last(number).integer();
  }

  private Field last(int number) {
    return fields.stream()
        .filter(field -> field.number() == number)
        .reduce(new Field(number, 0, null), (earlier, later) -> later);
  }
}
