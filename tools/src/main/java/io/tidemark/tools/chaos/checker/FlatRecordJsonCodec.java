package io.tidemark.tools.chaos.checker;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import java.lang.reflect.RecordComponent;
import java.util.Arrays;

/**
 * Converts records of {@code int}, {@code long} and {@code String} components to and from JSON by
 * reflection. The component names are the JSON field names.
 */
final class FlatRecordJsonCodec {
  private FlatRecordJsonCodec() {}

  static JsonObject encode(Object record) {
    JsonObject json = new JsonObject();
    try {
      for (RecordComponent component : record.getClass().getRecordComponents()) {
        Object value = component.getAccessor().invoke(record);
        if (value instanceof Number number) {
          json.addProperty(component.getName(), number);
        } else {
          json.addProperty(component.getName(), String.valueOf(value));
        }
      }
    } catch (ReflectiveOperationException e) {
      throw new IllegalArgumentException(e);
    }
    return json;
  }

  static <T extends Record> T decode(JsonObject json, Class<T> type) {
    RecordComponent[] components = type.getRecordComponents();
    Object[] values = new Object[components.length];
    for (int i = 0; i < components.length; i++) {
      values[i] = value(json.get(components[i].getName()), components[i].getType());
    }
    Class<?>[] types =
        Arrays.stream(components).map(RecordComponent::getType).toArray(Class<?>[]::new);
    try {
      return type.getDeclaredConstructor(types).newInstance(values);
    } catch (ReflectiveOperationException e) {
      throw new IllegalArgumentException(e);
    }
  }

  private static Object value(JsonElement json, Class<?> type) {
    if (type == long.class) {
      return json.getAsLong();
    }
    return type == int.class ? (Object) json.getAsInt() : json.getAsString();
  }
}
