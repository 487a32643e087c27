package io.tidemark.tools.chaos.checker;

import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import com.google.protobuf.ByteString;
import io.tidemark.api.mvccpb.KeyValue;
import io.tidemark.tools.chaos.history.KvOperation;
import io.tidemark.tools.chaos.history.KvRequest;
import io.tidemark.tools.chaos.history.KvResult;
import io.tidemark.tools.chaos.history.StringKeyRange;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Converts a {@link KvOperation} to and from human-readable JSON. */
final class OperationJsonCodec {
  private OperationJsonCodec() {}

  static JsonObject encode(KvOperation kvOperation) {
    JsonObject json = new JsonObject();
    json.addProperty("client", kvOperation.client());
    json.addProperty("began", kvOperation.startNanos());
    json.addProperty("ended", kvOperation.endNanos());
    json.addProperty("key", kvOperation.request().key());
    kvOperation.request().accept(new RequestWriter(json));
    kvOperation.result().accept(new ResultWriter(json));
    return json;
  }

  private record RequestWriter(JsonObject json) implements KvRequest.Visitor<String> {
    @Override
    public String put(KvRequest.Put put) {
      json.addProperty("value", put.value());
      return setActionName("put");
    }

    @Override
    public String delete(KvRequest.Delete delete) {
      return setActionName("delete");
    }

    @Override
    public String txn(KvRequest.Txn txn) {
      JsonObject expected = new JsonObject();
      txn.expectedModRevisions().forEach(expected::addProperty);
      json.add("expected", expected);
      JsonObject puts = new JsonObject();
      txn.puts().forEach(puts::addProperty);
      json.add("puts", puts);
      JsonArray deletes = new JsonArray();
      txn.deletes().forEach(range -> deletes.add(FlatRecordJsonCodec.encode(range)));
      json.add("deletes", deletes);
      return setActionName("txn");
    }

    @Override
    public String read(KvRequest.Read read) {
      json.addProperty("end", read.range().end());
      json.addProperty("limit", read.limit());
      json.addProperty("at", read.revision());
      return setActionName(read.serializable() ? "local-read" : "read");
    }

    private String setActionName(String name) {
      json.addProperty("action", name);
      return name;
    }
  }

  private record ResultWriter(JsonObject json) implements KvResult.Visitor<String> {
    @Override
    public String success(KvResult.Success success) {
      json.addProperty("member", success.memberId());
      json.addProperty("revision", success.revision());
      json.addProperty("changed", success.changed());
      JsonArray kvs = new JsonArray();
      success.kvs().forEach(kv -> kvs.add(encodeKeyValue(kv)));
      json.add("found", kvs);
      json.addProperty("count", success.count());
      return "done";
    }

    @Override
    public String rejected(KvResult.Rejected rejected) {
      json.addProperty("rejected", rejected.error());
      return "rejected";
    }

    @Override
    public String unknown(KvResult.Unknown unknown) {
      json.addProperty("unknown", unknown.error());
      return "unknown";
    }
  }

  private static JsonObject encodeKeyValue(KeyValue kv) {
    JsonObject json = new JsonObject();
    json.addProperty("key", kv.getKey().toStringUtf8());
    json.addProperty("value", kv.getValue().toStringUtf8());
    json.addProperty("create", kv.getCreateRevision());
    json.addProperty("mod", kv.getModRevision());
    json.addProperty("version", kv.getVersion());
    json.addProperty("lease", kv.getLease());
    return json;
  }

  static KvOperation decode(JsonObject json) {
    return new KvOperation(
        json.get("client").getAsString(),
        decodeRequest(json),
        json.get("began").getAsLong(),
        json.get("ended").getAsLong(),
        decodeResult(json));
  }

  private static KvRequest decodeRequest(JsonObject json) {
    String key = json.get("key").getAsString();
    String name = json.get("action").getAsString();
    return switch (name) {
      case "put" -> new KvRequest.Put(key, json.get("value").getAsString());
      case "delete" -> new KvRequest.Delete(key);
      case "txn" -> txn(json);
      case "read", "local-read" ->
          new KvRequest.Read(
              FlatRecordJsonCodec.decode(json, StringKeyRange.class),
              json.get("limit").getAsInt(),
              json.get("at").getAsLong(),
              name.equals("local-read"));
      default -> throw new IllegalArgumentException("unknown action " + name);
    };
  }

  private static KvRequest txn(JsonObject json) {
    Map<String, Long> expected = new HashMap<>();
    json.getAsJsonObject("expected")
        .entrySet()
        .forEach(e -> expected.put(e.getKey(), e.getValue().getAsLong()));
    Map<String, String> puts = new HashMap<>();
    json.getAsJsonObject("puts")
        .entrySet()
        .forEach(e -> puts.put(e.getKey(), e.getValue().getAsString()));
    List<StringKeyRange> deletes = new ArrayList<>();
    json.getAsJsonArray("deletes")
        .forEach(
            range ->
                deletes.add(
                    FlatRecordJsonCodec.decode(range.getAsJsonObject(), StringKeyRange.class)));
    return new KvRequest.Txn(expected, puts, deletes);
  }

  private static KvResult decodeResult(JsonObject json) {
    if (json.has("rejected")) {
      return new KvResult.Rejected(json.get("rejected").getAsString());
    }
    if (json.has("unknown")) {
      return new KvResult.Unknown(json.get("unknown").getAsString());
    }
    List<KeyValue> kvs = new ArrayList<>();
    json.getAsJsonArray("found").forEach(kv -> kvs.add(decodeKeyValue(kv.getAsJsonObject())));
    return new KvResult.Success(
        json.get("member").getAsLong(),
        json.get("revision").getAsLong(),
        json.get("changed").getAsBoolean(),
        kvs,
        json.get("count").getAsLong());
  }

  private static KeyValue decodeKeyValue(JsonObject json) {
    return KeyValue.newBuilder()
        .setKey(ByteString.copyFromUtf8(json.get("key").getAsString()))
        .setValue(ByteString.copyFromUtf8(json.get("value").getAsString()))
        .setCreateRevision(json.get("create").getAsLong())
        .setModRevision(json.get("mod").getAsLong())
        .setVersion(json.get("version").getAsLong())
        .setLease(json.get("lease").getAsLong())
        .build();
  }
}
