package io.tidemark.ctl.output;

import com.google.gson.stream.JsonWriter;
import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.OneofDescriptor;
import com.google.protobuf.Message;
import io.tidemark.common.io.JsonText;
import java.io.IOException;
import java.util.List;
import java.util.Locale;

/**
 * Encodes protobuf messages as Go's {@code encoding/json} encodes the generated structs: .proto
 * field names, unquoted numbers, bytes in base64, enums by number, zero values omitted, and each
 * oneof as a nested object. Stateless.
 */
public final class GoJsonEncoder {
  private GoJsonEncoder() {}

  public static String encode(Message message) {
    return encode(json -> write(json, message));
  }

  /**
   * Returns a value as JSON text. Like Go's encoder, escapes the characters that are special in
   * HTML.
   */
  public static String encode(JsonText.Content value) {
    // Replacing in the whole text is safe, because <, > and & occur only inside JSON strings.
    // Gson's HTML-safe mode would also escape = and ', unlike Go.
    return JsonText.of(value)
        .replace("<", "\\u003c")
        .replace(">", "\\u003e")
        .replace("&", "\\u0026");
  }

  static void write(JsonWriter json, Message message) throws IOException {
    writeFields(json.beginObject(), message);
    json.endObject();
  }

  /** Writes the fields of a message into an open object, as Go does for an embedded struct. */
  static void writeFields(JsonWriter json, Message message) throws IOException {
    for (FieldDescriptor field : message.getDescriptorForType().getFields()) {
      if (field.getContainingOneof() != null || isZero(message, field)) {
        continue;
      }
      json.name(field.getName());
      if (field.isRepeated()) {
        json.beginArray();
        for (Object value : (List<?>) message.getField(field)) {
          writeValue(json, field, value);
        }
        json.endArray();
      } else {
        writeValue(json, field, message.getField(field));
      }
    }
    for (OneofDescriptor oneof : message.getDescriptorForType().getOneofs()) {
      FieldDescriptor field = message.getOneofFieldDescriptor(oneof);
      json.name(toCamelCase(oneof.getName()));
      if (field == null) {
        json.nullValue();
      } else {
        json.beginObject().name(field.getName());
        writeValue(json, field, message.getField(field));
        json.endObject();
      }
    }
  }

  private static boolean isZero(Message message, FieldDescriptor field) {
    if (field.isRepeated()) {
      return message.getRepeatedFieldCount(field) == 0;
    }
    return !message.hasField(field);
  }

  private static void writeValue(JsonWriter json, FieldDescriptor field, Object value)
      throws IOException {
    switch (field.getType()) {
      case MESSAGE -> write(json, (Message) value);
      case BYTES -> json.value(JsonText.base64((ByteString) value));
      case STRING -> json.value((String) value);
      case ENUM -> json.value(((EnumValueDescriptor) value).getNumber());
      case UINT64, FIXED64 -> json.jsonValue(Long.toUnsignedString((Long) value));
      case UINT32, FIXED32 -> json.value(Integer.toUnsignedLong((Integer) value));
      default -> json.jsonValue(value.toString());
    }
  }

  private static String toCamelCase(String name) {
    StringBuilder camel = new StringBuilder();
    for (String word : name.split("_", -1)) {
      camel.append(word.substring(0, 1).toUpperCase(Locale.ROOT)).append(word.substring(1));
    }
    return camel.toString();
  }
}
