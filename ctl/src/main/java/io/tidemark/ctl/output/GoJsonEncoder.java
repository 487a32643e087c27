package io.tidemark.ctl.output;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.OneofDescriptor;
import com.google.protobuf.Message;
import java.util.Base64;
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
    StringBuilder json = new StringBuilder();
    append(json, message);
    return json.toString();
  }

  private static void append(StringBuilder json, Message message) {
    json.append('{');
    String separator = "";
    for (FieldDescriptor field : message.getDescriptorForType().getFields()) {
      if (field.getContainingOneof() != null || isZero(message, field)) {
        continue;
      }
      json.append(separator);
      appendName(json, field.getName());
      if (field.isRepeated()) {
        appendList(json, field, (List<?>) message.getField(field));
      } else {
        appendValue(json, field, message.getField(field));
      }
      separator = ",";
    }
    for (OneofDescriptor oneof : message.getDescriptorForType().getOneofs()) {
      FieldDescriptor field = message.getOneofFieldDescriptor(oneof);
      json.append(separator);
      appendName(json, toCamelCase(oneof.getName()));
      if (field == null) {
        json.append("null");
      } else {
        json.append('{');
        appendName(json, toCamelCase(field.getName()));
        appendValue(json, field, message.getField(field));
        json.append('}');
      }
      separator = ",";
    }
    json.append('}');
  }

  private static void appendList(StringBuilder json, FieldDescriptor field, List<?> values) {
    json.append('[');
    String separator = "";
    for (Object value : values) {
      json.append(separator);
      appendValue(json, field, value);
      separator = ",";
    }
    json.append(']');
  }

  private static boolean isZero(Message message, FieldDescriptor field) {
    if (field.isRepeated()) {
      return message.getRepeatedFieldCount(field) == 0;
    }
    return !message.hasField(field);
  }

  private static void appendValue(StringBuilder json, FieldDescriptor field, Object value) {
    switch (field.getType()) {
      case MESSAGE -> append(json, (Message) value);
      case BYTES ->
          quote(json, Base64.getEncoder().encodeToString(((ByteString) value).toByteArray()));
      case STRING -> quote(json, (String) value);
      case ENUM -> json.append(((EnumValueDescriptor) value).getNumber());
      case UINT64, FIXED64 -> json.append(Long.toUnsignedString((Long) value));
      case UINT32, FIXED32 -> json.append(Integer.toUnsignedString((Integer) value));
      default -> json.append(value);
    }
  }

  private static void appendName(StringBuilder json, String name) {
    quote(json, name);
    json.append(':');
  }

  /** Appends a JSON string. Like Go's encoder, escapes the characters that are special in HTML. */
  static void quote(StringBuilder json, String text) {
    json.append('"');
    for (int i = 0; i < text.length(); i++) {
      char c = text.charAt(i);
      switch (c) {
        case '"' -> json.append("\\\"");
        case '\\' -> json.append("\\\\");
        case '\n' -> json.append("\\n");
        case '\r' -> json.append("\\r");
        case '\t' -> json.append("\\t");
        default -> {
          if (c < ' ' || c == '<' || c == '>' || c == '&' || c == '\u2028' || c == '\u2029') {
            json.append(String.format(Locale.ROOT, "\\u%04x", (int) c));
          } else {
            json.append(c);
          }
        }
      }
    }
    json.append('"');
  }

  public static String quote(String text) {
    StringBuilder json = new StringBuilder();
    quote(json, text);
    return json.toString();
  }

  private static String toCamelCase(String name) {
    StringBuilder camel = new StringBuilder();
    for (String word : name.split("_", -1)) {
      camel.append(word.substring(0, 1).toUpperCase(Locale.ROOT)).append(word.substring(1));
    }
    return camel.toString();
  }
}
