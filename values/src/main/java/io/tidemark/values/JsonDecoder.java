package io.tidemark.values;

import com.google.gson.Strictness;
import com.google.gson.stream.JsonReader;
import com.google.gson.stream.JsonToken;
import com.google.protobuf.ByteString;
import io.tidemark.values.Node.Fields;
import io.tidemark.values.Node.Items;
import io.tidemark.values.Node.Literal;
import io.tidemark.values.Node.Text;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/** Reads JSON. Numbers keep their digits, which Gson's own tree would compare as doubles. */
final class JsonDecoder {
  private JsonDecoder() {}

  /**
   * Reads one document.
   *
   * @param depth that of the document within its value
   * @throws IOException if it is not JSON, repeats a field, or exceeds the budget
   */
  static Node decode(ByteString json, ParseBudget budget, int depth) throws IOException {
    if (!json.isValidUtf8()) {
      throw new IOException("not UTF-8");
    }
    JsonReader reader =
        new JsonReader(new InputStreamReader(json.newInput(), StandardCharsets.UTF_8));
    reader.setStrictness(Strictness.STRICT);
    Node node = read(reader, budget, depth);
    if (reader.peek() != JsonToken.END_DOCUMENT) {
      throw new IOException("more than one document");
    }
    return node;
  }

  private static Node read(JsonReader reader, ParseBudget budget, int depth) throws IOException {
    budget.charge(depth);
    return switch (reader.peek()) {
      case BEGIN_OBJECT -> readObject(reader, budget, depth);
      case BEGIN_ARRAY -> readArray(reader, budget, depth);
      case STRING -> new Text(reader.nextString());
      case NUMBER -> new Literal(reader.nextString());
      case BOOLEAN -> new Literal(Boolean.toString(reader.nextBoolean()));
      case NULL -> {
        reader.nextNull();
        yield new Literal("null");
      }
      default -> throw new IOException("not a value");
    };
  }

  private static Node readObject(JsonReader reader, ParseBudget budget, int depth)
      throws IOException {
    Fields object = new Fields();
    reader.beginObject();
    while (reader.hasNext()) {
      if (object.fields().put(reader.nextName(), read(reader, budget, depth + 1)) != null) {
        throw new IOException("repeated field");
      }
    }
    reader.endObject();
    return object;
  }

  private static Node readArray(JsonReader reader, ParseBudget budget, int depth)
      throws IOException {
    List<Node> items = new ArrayList<>();
    reader.beginArray();
    while (reader.hasNext()) {
      items.add(read(reader, budget, depth + 1));
    }
    reader.endArray();
    return new Items(items);
  }
}
