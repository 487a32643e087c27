package io.tidemark.server.http.gateway;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.UnsafeByteOperations;
import com.google.protobuf.WireFormat;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Base64;
import java.util.Deque;
import java.util.HexFormat;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Converts one serialized message to JSON, from parts that may be cut anywhere. Protobuf's own
 * printer cannot pause, and needs the decoded message, which takes many times its serialized size.
 *
 * <p>The output follows protobuf's JSON mapping with the field names of the .proto files: bytes in
 * base64, 64-bit integers as decimal strings, enums by name, and default values omitted. Only the
 * field types of the API's responses are supported. The elements of a repeated field must be
 * adjacent, and any other field may occur only once. Not thread-safe.
 */
final class JsonResponsePrinter {
  /** The longest tag, followed by the longest number or length. */
  private static final int MAX_FIELD_START_BYTES = 15;

  private final Deque<OpenMessage> open = new ArrayDeque<>();
  private final String suffix;
  private String prefix;

  /** The end of the previous part, which could not be printed without what follows. */
  private ByteString carried = ByteString.EMPTY;

  /** The position in the message at which {@link #carried} starts. */
  private int offset;

  /** The bytes of the current string, bytes or unknown value that have yet to be read. */
  private int remainingValueBytes;

  /** The field of that value, or null if it is unknown. */
  private @Nullable FieldDescriptor valueField;

  private static final class OpenMessage {
    final Descriptor type;
    final int endOffset;
    @Nullable FieldDescriptor lastField;

    OpenMessage(Descriptor type, int endOffset) {
      this.type = type;
      this.endOffset = endOffset;
    }
  }

  /** Creates a printer that puts the message between an ASCII prefix and suffix. */
  JsonResponsePrinter(String prefix, Descriptor type, String suffix) {
    this.prefix = prefix + "{";
    this.suffix = suffix;
    open.push(new OpenMessage(type, -1));
  }

  /** Returns the JSON for the next bytes of the message, which may be empty. */
  ByteString print(List<ByteString> part, boolean last) {
    ByteString bytes = carried.concat(ByteString.copyFrom(part));
    CodedInputStream in = bytes.newCodedInput();
    // There is one char for each byte of UTF-8.
    StringBuilder out = new StringBuilder(256 + bytes.size() / 2 * 3).append(prefix);
    prefix = "";
    try {
      while (advance(in, bytes.size() - in.getTotalBytesRead(), last, out)) {
        // Continue until more bytes are needed.
      }
    } catch (IOException e) {
      throw new IllegalStateException("failed to parse a locally produced response", e);
    }
    offset += in.getTotalBytesRead();
    carried = ByteString.copyFrom(bytes.substring(in.getTotalBytesRead()).toByteArray());
    if (last) {
      closeMessage(out);
      out.append(suffix);
    }
    return UnsafeByteOperations.unsafeWrap(out.toString().getBytes(ISO_8859_1));
  }

  /** Prints what the next bytes allow, and returns false if that is nothing. */
  private boolean advance(CodedInputStream in, int available, boolean last, StringBuilder out)
      throws IOException {
    if (remainingValueBytes > 0) {
      // Base64 pads anything but a multiple of three bytes.
      int bytes = available >= remainingValueBytes ? remainingValueBytes : available / 3 * 3;
      printValue(in.readRawBytes(bytes), out);
      return bytes > 0;
    }
    if (offset + in.getTotalBytesRead() == open.element().endOffset) {
      closeMessage(out);
      return true;
    }
    boolean complete = available >= (last ? 1 : MAX_FIELD_START_BYTES);
    if (complete) {
      printField(in, out);
    }
    return complete;
  }

  private void closeMessage(StringBuilder out) {
    FieldDescriptor last = open.pop().lastField;
    out.append(last != null && last.isRepeated() ? "]}" : "}");
  }

  private void printField(CodedInputStream in, StringBuilder out) throws IOException {
    int tag = in.readTag();
    int wireType = WireFormat.getTagWireType(tag);
    FieldDescriptor field =
        open.element().type.findFieldByNumber(WireFormat.getTagFieldNumber(tag));
    if (field == null || field.getLiteType().getWireType() != wireType) {
      if (wireType == WireFormat.WIRETYPE_LENGTH_DELIMITED) {
        valueField = null;
        remainingValueBytes = in.readRawVarint32();
      } else {
        in.skipField(tag);
      }
      return;
    }
    // A number, or the length of any other value.
    long value = wireType == WireFormat.WIRETYPE_FIXED64 ? in.readFixed64() : in.readRawVarint64();
    if (value == 0 && !field.isRepeated() && !field.hasPresence()) {
      return;
    }
    printName(field, out);
    switch (field.getType()) {
      case MESSAGE -> {
        out.append('{');
        open.push(
            new OpenMessage(field.getMessageType(), offset + in.getTotalBytesRead() + (int) value));
      }
      case BYTES, STRING -> {
        out.append(value == 0 ? "\"\"" : "\"");
        valueField = field;
        remainingValueBytes = (int) value;
      }
      default -> printNumber(field, value, out);
    }
  }

  private void printName(FieldDescriptor field, StringBuilder out) {
    FieldDescriptor previous = open.element().lastField;
    if (field.equals(previous) && field.isRepeated()) {
      out.append(',');
      return;
    }
    if (previous != null) {
      out.append(previous.isRepeated() ? "]," : ",");
    }
    out.append('"').append(field.getName()).append(field.isRepeated() ? "\":[" : "\":");
    open.element().lastField = field;
  }

  private static void printNumber(FieldDescriptor field, long value, StringBuilder out) {
    switch (field.getType()) {
      case INT64 -> out.append('"').append(value).append('"');
      case UINT64 -> out.append('"').append(Long.toUnsignedString(value)).append('"');
      case INT32 -> out.append((int) value);
      case UINT32 -> out.append(Integer.toUnsignedLong((int) value));
      case BOOL -> out.append(value != 0);
      case DOUBLE -> {
        double number = Double.longBitsToDouble(value);
        out.append(Double.isFinite(number) ? Double.toString(number) : "\"" + number + "\"");
      }
      case ENUM -> {
        EnumValueDescriptor known = field.getEnumType().findValueByNumber((int) value);
        out.append(known == null ? Integer.toString((int) value) : "\"" + known.getName() + "\"");
      }
      default -> throw new IllegalStateException("unsupported type of " + field.getFullName());
    }
  }

  private void printValue(byte[] slice, StringBuilder out) {
    remainingValueBytes -= slice.length;
    if (valueField == null) {
      return;
    }
    if (valueField.getType() == FieldDescriptor.Type.BYTES) {
      out.append(Base64.getEncoder().encodeToString(slice));
    } else {
      for (byte b : slice) {
        printEscaped(b, out);
      }
    }
    if (remainingValueBytes == 0) {
      out.append('"');
    }
  }

  /** Like etcd, escapes only what RFC 8259, section 7, requires. */
  private static void printEscaped(byte b, StringBuilder out) {
    char c = (char) Byte.toUnsignedInt(b);
    int shortForm = "\"\\\b\f\n\r\t".indexOf(c);
    if (shortForm >= 0) {
      out.append('\\').append("\"\\bfnrt".charAt(shortForm));
    } else if (c < ' ') {
      out.append("\\u00").append(HexFormat.of().toHexDigits(b));
    } else {
      out.append(c);
    }
  }
}
