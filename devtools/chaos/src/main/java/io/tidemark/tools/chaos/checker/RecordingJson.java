package io.tidemark.tools.chaos.checker;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.google.gson.Gson;
import com.google.gson.GsonBuilder;
import com.google.gson.JsonDeserializationContext;
import com.google.gson.JsonDeserializer;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParseException;
import com.google.gson.JsonPrimitive;
import com.google.gson.JsonSerializationContext;
import com.google.gson.JsonSerializer;
import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.MessageLite;
import com.google.protobuf.Parser;
import io.tidemark.api.etcdserverpb.WatchCreateRequest;
import io.tidemark.api.etcdserverpb.WatchResponse;
import io.tidemark.api.mvccpb.KeyValue;
import io.tidemark.tools.chaos.history.KvRequest;
import io.tidemark.tools.chaos.history.KvResult;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.time.Duration;
import java.util.Arrays;
import java.util.Base64;
import java.util.function.Function;

/**
 * Maps the records of a {@link RunRecording} to JSON without loss. The names of a record's
 * components are the field names.
 */
final class RecordingJson {
  static final Gson GSON =
      new GsonBuilder()
          .disableHtmlEscaping()
          .registerTypeHierarchyAdapter(Record.class, new RecordAdapter())
          .registerTypeAdapter(KvRequest.class, new SealedAdapter())
          .registerTypeAdapter(KvResult.class, new SealedAdapter())
          .registerTypeAdapter(KeyValue.class, new KeyValueAdapter())
          .registerTypeAdapter(
              Duration.class, new StringAdapter<>(Duration::toString, Duration::parse))
          .registerTypeAdapter(WatchCreateRequest.class, base64(WatchCreateRequest.parser()))
          .registerTypeAdapter(WatchResponse.class, base64(WatchResponse.parser()))
          .create();

  private RecordingJson() {}

  private static <T extends MessageLite> StringAdapter<T> base64(Parser<T> parser) {
    return new StringAdapter<>(
        message -> Base64.getEncoder().encodeToString(message.toByteArray()),
        text -> {
          try {
            return parser.parseFrom(Base64.getDecoder().decode(text));
          } catch (InvalidProtocolBufferException e) {
            throw new JsonParseException("invalid protobuf message " + text, e);
          }
        });
  }

  private interface Adapter<T> extends JsonSerializer<T>, JsonDeserializer<T> {}

  private record StringAdapter<T>(Function<T, String> format, Function<String, T> parse)
      implements Adapter<T> {
    @Override
    public JsonElement serialize(T value, Type type, JsonSerializationContext context) {
      return new JsonPrimitive(format.apply(value));
    }

    @Override
    public T deserialize(JsonElement json, Type type, JsonDeserializationContext context) {
      return parse.apply(json.getAsString());
    }
  }

  /** Handles records, which Gson can construct itself only from version 2.10 on. */
  private static final class RecordAdapter implements Adapter<Object> {
    @Override
    public JsonElement serialize(Object value, Type type, JsonSerializationContext context) {
      JsonObject json = new JsonObject();
      try {
        for (RecordComponent component : value.getClass().getRecordComponents()) {
          Object field = component.getAccessor().invoke(value);
          json.add(component.getName(), context.serialize(field, component.getGenericType()));
        }
      } catch (ReflectiveOperationException e) {
        throw new IllegalArgumentException(e);
      }
      return json;
    }

    @Override
    public Object deserialize(JsonElement json, Type type, JsonDeserializationContext context) {
      Class<?> recordClass = (Class<?>) type;
      RecordComponent[] components = recordClass.getRecordComponents();
      Class<?>[] types = new Class<?>[components.length];
      Object[] values = new Object[components.length];
      for (int i = 0; i < components.length; i++) {
        JsonElement field = json.getAsJsonObject().get(components[i].getName());
        if (field == null) {
          throw new JsonParseException("missing field " + components[i].getName());
        }
        types[i] = components[i].getType();
        values[i] = context.deserialize(field, components[i].getGenericType());
      }
      try {
        return recordClass.getConstructor(types).newInstance(values);
      } catch (ReflectiveOperationException e) {
        throw new JsonParseException("invalid record " + json, e);
      }
    }
  }

  /** Adds the field {@code type}, which names the implementation of a sealed interface. */
  private static final class SealedAdapter implements Adapter<Object> {
    @Override
    public JsonElement serialize(Object value, Type type, JsonSerializationContext context) {
      JsonObject json = context.serialize(value).getAsJsonObject();
      json.addProperty("type", value.getClass().getSimpleName());
      return json;
    }

    @Override
    public Object deserialize(JsonElement json, Type type, JsonDeserializationContext context) {
      String name = json.getAsJsonObject().get("type").getAsString();
      return context.deserialize(
          json,
          Arrays.stream(((Class<?>) type).getPermittedSubclasses())
              .filter(permitted -> permitted.getSimpleName().equals(name))
              .findFirst()
              .orElseThrow(() -> new JsonParseException("unknown type " + name)));
    }
  }

  /**
   * Encodes keys and values as ISO-8859-1 strings, which preserves every byte and, unlike Base64,
   * keeps ASCII text searchable.
   */
  private static final class KeyValueAdapter implements Adapter<KeyValue> {
    @Override
    public JsonElement serialize(KeyValue kv, Type type, JsonSerializationContext context) {
      JsonObject json = new JsonObject();
      json.addProperty("key", kv.getKey().toString(ISO_8859_1));
      json.addProperty("value", kv.getValue().toString(ISO_8859_1));
      json.addProperty("createRevision", kv.getCreateRevision());
      json.addProperty("modRevision", kv.getModRevision());
      json.addProperty("version", kv.getVersion());
      json.addProperty("lease", kv.getLease());
      return json;
    }

    @Override
    public KeyValue deserialize(
        JsonElement element, Type type, JsonDeserializationContext context) {
      JsonObject json = element.getAsJsonObject();
      return KeyValue.newBuilder()
          .setKey(ByteString.copyFrom(json.get("key").getAsString(), ISO_8859_1))
          .setValue(ByteString.copyFrom(json.get("value").getAsString(), ISO_8859_1))
          .setCreateRevision(json.get("createRevision").getAsLong())
          .setModRevision(json.get("modRevision").getAsLong())
          .setVersion(json.get("version").getAsLong())
          .setLease(json.get("lease").getAsLong())
          .build();
    }
  }
}
