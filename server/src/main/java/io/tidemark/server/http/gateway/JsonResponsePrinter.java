package io.tidemark.server.http.gateway;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.WireFormat;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Base64;
import java.util.Deque;
import java.util.HexFormat;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Converts one serialized message to JSON, a chunk at a time. Protobuf's own printer cannot pause,
 * and needs the decoded message, which takes many times its serialized size.
 *
 * <p>The output follows protobuf's JSON mapping with the field names of the .proto files: bytes in
 * base64, 64-bit integers as decimal strings, enums by name, and default values omitted. Only the
 * field types of the API's responses are supported. The elements of a repeated field must be
 * adjacent, and any other field may occur only once. Not thread-safe.
 */
final class JsonResponsePrinter {
  /** The bytes of a value that are converted at once. A multiple of 3, so base64 has no padding. */
  private static final int SLICE_BYTES = 384;

  private final Deque<OpenMessage> open = new ArrayDeque<>();
  private final String suffix;
  private String prefix;

  /** The rest of the current part; null if it has been printed. */
  private @Nullable CodedInputStream input;

  private boolean lastPart;

  /** The bytes of the current string or bytes value that have yet to be printed. */
  private int remainingValueBytes;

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

  /** Supplies the next whole fields of the message, once the previous ones have been printed. */
  void feed(ByteString part, boolean last) {
    input = part.newCodedInput();
    lastPart = last;
  }

  /** Returns whether some of the supplied part has yet to be printed. */
  boolean hasNext() {
    return input != null;
  }

  /** Returns the next chunk, which may be empty, and exceeds the target by less than 3 KiB. */
  ByteString next(int targetBytes) {
    StringBuilder out = new StringBuilder(256).append(prefix); // one char for each byte of UTF-8
    prefix = "";
    try {
      while (input != null && out.length() < targetBytes) {
        advance(input, out);
      }
    } catch (IOException e) {
      throw new IllegalStateException("failed to parse a locally produced response", e);
    }
    return ByteString.copyFrom(out.toString(), ISO_8859_1);
  }

  private void advance(CodedInputStream in, StringBuilder out) throws IOException {
    if (remainingValueBytes > 0) {
      printSlice(in, out);
    } else if (in.getTotalBytesRead() == open.element().endOffset) {
      closeMessage(out);
    } else if (!in.isAtEnd()) {
      printField(in, out);
    } else {
      input = null;
      if (lastPart) {
        closeMessage(out);
        out.append(suffix);
      }
    }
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
      in.skipField(tag);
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
        open.push(new OpenMessage(field.getMessageType(), in.getTotalBytesRead() + (int) value));
      }
      case BYTES, STRING -> {
        out.append('"');

        remainingValueBytes = (int) value;
        printSlice(in, out);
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

  private void printSlice(CodedInputStream in, StringBuilder out) throws IOException {
    byte[] slice = in.readRawBytes(Math.min(remainingValueBytes, SLICE_BYTES));
    remainingValueBytes -= slice.length;
    if (Objects.requireNonNull(open.element().lastField).getType() == FieldDescriptor.Type.BYTES) {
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
