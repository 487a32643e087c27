package io.tidemark.server.http.gateway;

import com.google.common.base.Ascii;
import com.google.gson.stream.JsonReader;
import com.google.gson.stream.JsonToken;
import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.UnsafeByteOperations;
import com.google.protobuf.WireFormat;
import io.tidemark.common.memory.MessageParser;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.StringReader;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Converts a JSON request to protobuf's wire format, so that it is measured and parsed like a gRPC
 * request. Protobuf's own JSON parser builds two trees of objects first, at hundreds of bytes for
 * each value.
 *
 * <p>It follows the <a href="https://protobuf.dev/programming-guides/json/">JSON mapping</a> for
 * the field types that requests have. Like etcd 3.7, it ignores unknown fields and enum names.
 */
final class JsonRequestTranscoder {
  /** Numbers are evaluated exactly, which would take very long with more digits than these. */
  private static final Pattern NUMBER =
      Pattern.compile("-?\\d{1,50}(\\.\\d{1,50})?([eE][+-]?\\d{1,2})?");

  private static final int MAX_ERROR_LENGTH = 200;

  /** What each {@link InputStreamReader} allocates. */
  private static final int DECODER_BUFFER_BYTES = 8192;

  private final JsonReader json;
  private final ByteArrayOutputStream buffer = new ByteArrayOutputStream();
  private final CodedOutputStream out = CodedOutputStream.newInstance(buffer, 32);

  private JsonRequestTranscoder(ByteString text) {
    this.json =
        new JsonReader(
            text.size() < DECODER_BUFFER_BYTES
                ? new StringReader(text.toStringUtf8())
                : new InputStreamReader(text.newInput(), StandardCharsets.UTF_8));
    // JsonValueSplitter bounds the nesting. Gson's own limit is too low for nested transactions.
    json.setNestingLimit(Integer.MAX_VALUE);
  }

  /** Converts one value of a {@link JsonValueSplitter}, which has bounded its nesting. */
  static ByteString transcode(ByteString text, Descriptor type) throws BadRequestException {
    try {
      return new JsonRequestTranscoder(text).readMessage(type, 0);
    } catch (IOException | IllegalStateException | NumberFormatException e) {
      String detail = Ascii.truncate(String.valueOf(e.getMessage()), MAX_ERROR_LENGTH, "...");
      // Gson's advice to be lenient is not meant for users.
      throw new BadRequestException(detail.replaceFirst("^Use JsonReader.* to accept ", ""));
    }
  }

  private ByteString readMessage(Descriptor type, int depth) throws IOException {
    if (depth > MessageParser.MAX_DEPTH) {
      throw new IOException("exceeded max depth");
    }
    ByteString message = ByteString.EMPTY;
    List<Object> seen = new ArrayList<>();
    json.beginObject();
    while (json.hasNext()) {
      FieldDescriptor field = findField(type, json.nextName());
      if (field == null || json.peek() == JsonToken.NULL) {
        json.skipValue();
        continue;
      }
      Object slot = field.getContainingOneof() == null ? field : field.getContainingOneof();
      if (seen.contains(slot)) {
        throw new IOException("field " + field.getName() + " or its alternative is already set");
      }
      seen.add(slot);
      if (field.isRepeated()) {
        // Concatenation would keep several objects for each element.
        ByteString.Output elements = ByteString.newOutput();
        json.beginArray();
        while (json.hasNext()) {
          readValue(field, depth).writeTo(elements);
        }
        json.endArray();
        message = message.concat(elements.toByteString());
      } else {
        message = message.concat(readValue(field, depth));
      }
    }
    json.endObject();
    return message;
  }

  private static @Nullable FieldDescriptor findField(Descriptor type, String name) {
    for (FieldDescriptor field : type.getFields()) {
      if (field.getName().equals(name) || field.getJsonName().equals(name)) {
        return field;
      }
    }
    return null;
  }

  /** Returns the next value with its tag. */
  private ByteString readValue(FieldDescriptor field, int depth) throws IOException {
    int number = field.getNumber();
    ByteString contents = null;
    try {
      switch (field.getType()) {
        case MESSAGE -> contents = readMessage(field.getMessageType(), depth + 1);
        case STRING -> contents = ByteString.copyFromUtf8(json.nextString());
        case BYTES -> contents = decodeBase64(json.nextString());
        case BOOL -> out.writeBool(number, json.nextBoolean());
        case ENUM -> writeEnum(field);
        case INT32 -> out.writeInt32(number, readInteger().intValueExact());
        case INT64 -> out.writeInt64(number, readInteger().longValueExact());
        case UINT64 -> out.writeUInt64(number, Long.parseUnsignedLong(readInteger().toString()));
        case UINT32 -> out.writeUInt32(number, Integer.parseUnsignedInt(readInteger().toString()));
        default -> throw new UnsupportedOperationException("type of " + field.getFullName());
      }
    } catch (IllegalArgumentException | IllegalStateException | ArithmeticException e) {
      throw new IOException("invalid value for field " + field.getName(), e);
    }
    if (contents != null) {
      out.writeTag(number, WireFormat.WIRETYPE_LENGTH_DELIMITED);
      out.writeUInt32NoTag(contents.size());
    }
    out.flush();
    ByteString written = UnsafeByteOperations.unsafeWrap(buffer.toByteArray());
    buffer.reset();
    return contents == null ? written : written.concat(contents);
  }

  private void writeEnum(FieldDescriptor field) throws IOException {
    if (json.peek() == JsonToken.NUMBER) {
      out.writeUInt32(field.getNumber(), readInteger().intValueExact());
      return;
    }
    String name = json.nextString();
    for (EnumValueDescriptor value : field.getEnumType().getValues()) {
      if (value.getName().equals(name)) {
        out.writeEnum(field.getNumber(), value.getNumber());
      }
    }
  }

  private BigInteger readInteger() throws IOException {
    String text = json.nextString();
    if (!NUMBER.matcher(text).matches()) {
      throw new NumberFormatException();
    }
    return new BigDecimal(text).toBigIntegerExact();
  }

  /** Accepts both alphabets, and like Go the line breaks that {@code base64} prints. */
  private static ByteString decodeBase64(String text) {
    boolean urlSafe = text.contains("-") || text.contains("_");
    Base64.Decoder decoder = urlSafe ? Base64.getUrlDecoder() : Base64.getDecoder();
    return UnsafeByteOperations.unsafeWrap(
        decoder.decode(text.replace("\n", "").replace("\r", "")));
  }
}
