package io.tidemark.common.io;

import com.google.gson.stream.JsonWriter;
import com.google.protobuf.ByteString;
import java.io.IOException;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.util.Base64;
import java.util.List;

/** Produces single-line JSON in memory with Gson's {@link JsonWriter}. Stateless. */
public final class JsonText {
  private JsonText() {}

  /** A part of a JSON document. */
  @FunctionalInterface
  public interface Content {
    /** Writes this part at the writer's current position. */
    void writeTo(JsonWriter json) throws IOException;
  }

  /** Returns the text of the one value that {@code value} writes. */
  public static String of(Content value) {
    StringWriter text = new StringWriter();
    try (JsonWriter json = new JsonWriter(text)) {
      value.writeTo(json);
    } catch (IOException incompleteDocument) {
      throw new UncheckedIOException(incompleteDocument);
    }
    return text.toString();
  }

  /** Returns the text of an object with the names and values that {@code fields} writes. */
  public static String object(Content fields) {
    return of(json -> {
      fields.writeTo(json.beginObject());
      json.endObject();
    });
  }

  /** Writes an array of strings. */
  public static void writeStrings(JsonWriter json, List<String> strings) throws IOException {
    json.beginArray();
    for (String string : strings) {
      json.value(string);
    }
    json.endArray();
  }

  /** Returns bytes in padded Base64, as both Go and protobuf represent them in JSON. */
  public static String base64(ByteString bytes) {
    return Base64.getEncoder().encodeToString(bytes.toByteArray());
  }
}
