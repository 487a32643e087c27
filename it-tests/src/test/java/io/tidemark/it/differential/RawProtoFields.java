package io.tidemark.it.differential;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.WireFormat;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;

/** The top-level fields of a serialized protobuf message, in wire order. */
record RawProtoFields(List<Field> fields) {
  /**
   * A serialized field.
   *
   * @param raw the complete encoding, including the tag
   * @param content the payload, without the tag or a length prefix
   */
  record Field(int number, ByteString raw, ByteString content) {}

  RawProtoFields {
    fields = List.copyOf(fields);
  }

  static RawProtoFields of(ByteString message) {
    try {
      CodedInputStream in = message.newCodedInput();
      List<Field> fields = new ArrayList<>();
      while (!in.isAtEnd()) {
        int begin = in.getTotalBytesRead();
        int tag = in.readTag();
        boolean delimited = WireFormat.getTagWireType(tag) == WireFormat.WIRETYPE_LENGTH_DELIMITED;
        int from = in.getTotalBytesRead();
        ByteString content = ByteString.EMPTY;
        if (delimited) {
          content = in.readBytes();
        } else {
          in.skipField(tag);
        }
        int end = in.getTotalBytesRead();
        fields.add(
            new Field(
                WireFormat.getTagFieldNumber(tag),
                message.substring(begin, end),
                delimited ? content : message.substring(from, end)));
      }
      return new RawProtoFields(fields);
    } catch (IOException e) {
      throw new UncheckedIOException("malformed protobuf message", e);
    }
  }
}
