package io.tidemark.server.http.gateway;

import com.google.gson.stream.JsonReader;
import com.google.gson.stream.JsonToken;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor.JavaType;
import java.io.IOException;
import java.io.StringReader;
import org.jspecify.annotations.Nullable;

/**
 * Rejects overlong JSON numbers before they reach protobuf's parser. The parser first evaluates
 * numbers with arbitrary precision, in time that grows with the square of the digit count or with
 * the value of the exponent, so one request could otherwise tie up a CPU. Stateless.
 */
final class JsonNumberValidator {
  /**
   * Maximum characters in a numeric or enum value; more than any enum name or valid number needs,
   * even with trailing decimal zeros.
   */
  private static final int MAX_LENGTH = 100;

  /** Maximum number of characters in an exponent, including its sign. */
  private static final int MAX_EXPONENT_LENGTH = 3;

  /**
   * Message nesting at which validation stops. Protobuf's parser has a lower limit, so it rejects
   * such a request anyway.
   */
  private static final int MAX_DEPTH = 128;

  private JsonNumberValidator() {}

  /**
   * Checks the length of the numeric and enum values in one message. All other validation is left
   * to the parser.
   */
  static void validate(String json, Descriptor type) throws BadRequestException {
    JsonReader reader = new JsonReader(new StringReader(json));
    reader.setLenient(true); // accept the same non-standard JSON as protobuf's parser
    try {
      visitValue(reader, type, null, 0);
    } catch (IOException | IllegalStateException | NumberFormatException malformed) {
      // Ignored: protobuf's parser detects malformed JSON too, before it evaluates any value, and
      // gives a better error message.
    }
  }

  /**
   * Consumes and checks one JSON value.
   *
   * @param type the message type expected here, or null if none is
   * @param numericField the numeric or enum field that the value belongs to, or null
   * @param depth the number of enclosing messages
   */
  private static void visitValue(
      JsonReader reader,
      @Nullable Descriptor type,
      @Nullable FieldDescriptor numericField,
      int depth)
      throws IOException, BadRequestException {
    int arrayDepth = 0;
    do {
      JsonToken token = reader.peek();
      if (token == JsonToken.BEGIN_ARRAY) {
        reader.beginArray();
        arrayDepth++;
      } else if (token == JsonToken.END_ARRAY) {
        reader.endArray();
        arrayDepth--;
      } else {
        visitElement(reader, type, numericField, depth);
      }
    } while (arrayDepth > 0);
  }

  private static void visitElement(
      JsonReader reader,
      @Nullable Descriptor type,
      @Nullable FieldDescriptor numericField,
      int depth)
      throws IOException, BadRequestException {
    JsonToken token = reader.peek();
    if (token == JsonToken.BEGIN_OBJECT && type != null) {
      if (depth == MAX_DEPTH) {
        throw new IllegalStateException("messages are nested too deeply");
      }
      reader.beginObject();
      while (reader.hasNext()) {
        visitField(reader, findField(type, reader.nextName()), depth + 1);
      }
      reader.endObject();
    } else if (numericField != null && (token == JsonToken.STRING || token == JsonToken.NUMBER)) {
      validateNumber(reader.nextString(), numericField);
    } else {
      reader.skipValue();
    }
  }

  private static void visitField(JsonReader reader, @Nullable FieldDescriptor field, int depth)
      throws IOException, BadRequestException {
    if (field == null) {
      reader.skipValue();
      return;
    }
    switch (field.getJavaType()) {
      case MESSAGE -> visitValue(reader, field.getMessageType(), null, depth);
      case INT, LONG, FLOAT, DOUBLE, ENUM -> visitValue(reader, null, field, depth);
      case BOOLEAN, STRING, BYTE_STRING -> reader.skipValue();
    }
  }

  private static @Nullable FieldDescriptor findField(Descriptor type, String name) {
    for (FieldDescriptor field : type.getFields()) {
      if (field.getName().equals(name) || field.getJsonName().equals(name)) {
        return field;
      }
    }
    return null;
  }

  private static void validateNumber(String text, FieldDescriptor field)
      throws BadRequestException {
    if (text.length() > MAX_LENGTH || hasLongExponent(text, field)) {
      throw new BadRequestException("invalid value for field " + field.getName());
    }
  }

  private static boolean hasLongExponent(String text, FieldDescriptor field) {
    int exponent = Math.max(text.lastIndexOf('e'), text.lastIndexOf('E'));
    return field.getJavaType() != JavaType.ENUM
        && exponent >= 0
        && text.length() - exponent - 1 > MAX_EXPONENT_LENGTH;
  }
}
