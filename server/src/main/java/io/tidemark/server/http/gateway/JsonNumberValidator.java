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
 * Refuses texts that are too long for a number. The parser works them out exactly first, which
 * takes time with the square of their digits, or with the value of their exponent. Stateless.
 */
final class JsonNumberValidator {
  /** More than any number or name of an enum has, with zeros behind the point. */
  private static final int MAX_LENGTH = 100;

  /** Of an exponent with its sign. */
  private static final int MAX_EXPONENT_LENGTH = 3;

  /** Messages inside of each other; the parser goes less deep. */
  private static final int MAX_DEPTH = 128;

  private JsonNumberValidator() {}

  /** Looks at the fields of one message, and leaves everything else about them to the parser. */
  static void validate(String json, Descriptor type) throws BadRequestException {
    JsonReader reader = new JsonReader(new StringReader(json));
    reader.setLenient(true); // as the parser reads
    try {
      visitValue(reader, type, null, 0);
    } catch (IOException | IllegalStateException | NumberFormatException malformed) {
      // The parser finds it out too, before it looks at any value, and says it better.
    }
  }

  /**
   * Passes over one value.
   *
   * @param type of the message that may stand here; null for none
   * @param numericField the field of a number or enum whose value it is, else null
   * @param depth messages around it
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
        throw new IllegalStateException("too deep for any parser");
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
