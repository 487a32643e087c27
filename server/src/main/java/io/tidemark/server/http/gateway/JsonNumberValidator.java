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
  private static final int LENGTH_MAX = 100;

  /** Of an exponent with its sign. */
  private static final int EXPONENT_LENGTH_MAX = 3;

  /** Messages inside of each other; the parser goes less deep. */
  private static final int DEPTH_MAX = 128;

  private JsonNumberValidator() {}

  /** Looks at the fields of one message, and leaves everything else about them to the parser. */
  static void check(String json, Descriptor type) throws BadRequestException {
    JsonReader reader = new JsonReader(new StringReader(json));
    reader.setLenient(true); // as the parser reads
    try {
      value(reader, type, null, 0);
    } catch (IOException | IllegalStateException | NumberFormatException malformed) {
      // The parser finds it out too, before it looks at any value, and says it better.
    }
  }

  /**
   * Passes over one value.
   *
   * @param type of the message that may stand here; null for none
   * @param number the field of a number or enum whose value it is, else null
   * @param depth messages around it
   */
  private static void value(
      JsonReader reader, @Nullable Descriptor type, @Nullable FieldDescriptor number, int depth)
      throws IOException, BadRequestException {
    int arrays = 0;
    do {
      JsonToken token = reader.peek();
      if (token == JsonToken.BEGIN_ARRAY) {
        reader.beginArray();
        arrays++;
      } else if (token == JsonToken.END_ARRAY) {
        reader.endArray();
        arrays--;
      } else {
        single(reader, type, number, depth);
      }
    } while (arrays > 0);
  }

  private static void single(
      JsonReader reader, @Nullable Descriptor type, @Nullable FieldDescriptor number, int depth)
      throws IOException, BadRequestException {
    JsonToken token = reader.peek();
    if (token == JsonToken.BEGIN_OBJECT && type != null) {
      if (depth == DEPTH_MAX) {
        throw new IllegalStateException("too deep for any parser");
      }
      reader.beginObject();
      while (reader.hasNext()) {
        field(reader, find(type, reader.nextName()), depth + 1);
      }
      reader.endObject();
    } else if (number != null && (token == JsonToken.STRING || token == JsonToken.NUMBER)) {
      judge(reader.nextString(), number);
    } else {
      reader.skipValue();
    }
  }

  private static void field(JsonReader reader, @Nullable FieldDescriptor field, int depth)
      throws IOException, BadRequestException {
    if (field == null) {
      reader.skipValue();
      return;
    }
    switch (field.getJavaType()) {
      case MESSAGE -> value(reader, field.getMessageType(), null, depth);
      case INT, LONG, FLOAT, DOUBLE, ENUM -> value(reader, null, field, depth);
      case BOOLEAN, STRING, BYTE_STRING -> reader.skipValue();
    }
  }

  private static @Nullable FieldDescriptor find(Descriptor type, String name) {
    for (FieldDescriptor field : type.getFields()) {
      if (field.getName().equals(name) || field.getJsonName().equals(name)) {
        return field;
      }
    }
    return null;
  }

  private static void judge(String text, FieldDescriptor field) throws BadRequestException {
    if (text.length() > LENGTH_MAX || hasLongExponent(text, field)) {
      throw new BadRequestException("invalid value for field " + field.getName());
    }
  }

  private static boolean hasLongExponent(String text, FieldDescriptor field) {
    int exponent = Math.max(text.lastIndexOf('e'), text.lastIndexOf('E'));
    return field.getJavaType() != JavaType.ENUM
        && exponent >= 0
        && text.length() - exponent - 1 > EXPONENT_LENGTH_MAX;
  }
}
