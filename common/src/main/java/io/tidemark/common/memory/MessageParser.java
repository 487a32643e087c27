package io.tidemark.common.memory;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.DiscardUnknownFieldsParser;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import com.google.protobuf.Parser;
import com.google.protobuf.WireFormat;
import java.io.IOException;

/**
 * Parses the protobuf messages that arrive on any port. Unknown fields are discarded: they take a
 * hundred times their size on the heap, and in the Raft log they would change the outcome on
 * members of a later release. Repeated empty messages expand as much, so callers check {@link
 * #heapBytes} first. Stateless.
 */
public final class MessageParser {
  /** The nesting that every release decodes from the Raft log. More needs a feature level. */
  public static final int MAX_DEPTH = 200;

  /** A string with its array, or a message without its fields, and a place in a list. */
  private static final int OBJECT_BYTES = 48;

  private MessageParser() {}

  /** Parses a message that extends to the end of the input. */
  public static <T extends Message> T parse(T prototype, CodedInputStream input)
      throws InvalidProtocolBufferException {
    @SuppressWarnings("unchecked") // the prototype is a T
    Parser<T> parser = (Parser<T>) prototype.getParserForType();
    input.setRecursionLimit(MAX_DEPTH);
    T message = DiscardUnknownFieldsParser.wrap(parser).parseFrom(input);
    input.checkLastTagWas(0);
    return message;
  }

  /**
   * Returns the heap that the fields of a message take once it is parsed, without parsing it.
   *
   * @throws IOException if the message is malformed
   */
  public static long heapBytes(Message prototype, ByteString message) throws IOException {
    return heapBytes(prototype.getDescriptorForType(), message.newCodedInput(), 0);
  }

  private static long heapBytes(Descriptor type, CodedInputStream input, int depth)
      throws IOException {
    if (depth > MAX_DEPTH) {
      throw new InvalidProtocolBufferException("exceeded maximum recursion depth");
    }
    long bytes = 0;
    for (int tag = input.readTag(); tag != 0; tag = input.readTag()) {
      FieldDescriptor field = type.findFieldByNumber(WireFormat.getTagFieldNumber(tag));
      if (field == null || WireFormat.getTagWireType(tag) != WireFormat.WIRETYPE_LENGTH_DELIMITED) {
        input.skipField(tag);
        bytes += field != null && field.isRepeated() ? OBJECT_BYTES : 0;
      } else if (field.getType() == FieldDescriptor.Type.MESSAGE) {
        Descriptor nested = field.getMessageType();
        int limit = input.pushLimit(input.readRawVarint32());
        bytes += OBJECT_BYTES + (long) Long.BYTES * nested.toProto().getFieldCount();
        bytes += heapBytes(nested, input, depth + 1);
        input.popLimit(limit);
      } else {
        int length = input.readRawVarint32();
        input.skipRawBytes(length);
        // Each byte of a packed list can be a varint.
        boolean varints =
            field.isRepeated() && field.getLiteType().getWireType() == WireFormat.WIRETYPE_VARINT;
        bytes += OBJECT_BYTES + (long) length * (varints ? OBJECT_BYTES : 1);
      }
    }
    return bytes;
  }
}
