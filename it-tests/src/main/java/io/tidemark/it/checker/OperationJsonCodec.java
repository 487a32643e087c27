package io.tidemark.it.checker;

import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import com.google.protobuf.ByteString;
import io.tidemark.api.mvccpb.KeyValue;
import io.tidemark.it.history.KvOperation;
import io.tidemark.it.history.KvRequest;
import io.tidemark.it.history.KvResult;
import io.tidemark.it.history.StringKeyRange;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Attempts on keys as JSON objects that people can read. */
final class OperationJsonCodec {
  private OperationJsonCodec() {}

  static JsonObject of(KvOperation operation) {
    JsonObject json = new JsonObject();
    json.addProperty("client", operation.client());
    json.addProperty("began", operation.beganNanos());
    json.addProperty("ended", operation.endedNanos());
    json.addProperty("key", operation.action().key());
    operation.action().on(new ActionWriter(json));
    operation.outcome().on(new OutcomeWriter(json));
    return json;
  }

  private record ActionWriter(JsonObject json) implements KvRequest.Visitor<String> {
    @Override
    public String put(KvRequest.Put put) {
      json.addProperty("value", put.value());
      return named("put");
    }

    @Override
    public String delete(KvRequest.Delete delete) {
      return named("delete");
    }

    @Override
    public String txn(KvRequest.Txn txn) {
      JsonObject expected = new JsonObject();
      txn.expectedMods().forEach(expected::addProperty);
      json.add("expected", expected);
      JsonObject puts = new JsonObject();
      txn.puts().forEach(puts::addProperty);
      json.add("puts", puts);
      JsonArray deletes = new JsonArray();
      txn.deletes().forEach(range -> deletes.add(FlatRecordJsonCodec.of(range)));
      json.add("deletes", deletes);
      return named("txn");
    }

    @Override
    public String read(KvRequest.Read read) {
      json.addProperty("end", read.range().end());
      json.addProperty("limit", read.limit());
      json.addProperty("at", read.revision());
      return named(read.local() ? "local-read" : "read");
    }

    private String named(String name) {
      json.addProperty("action", name);
      return name;
    }
  }

  private record OutcomeWriter(JsonObject json) implements KvResult.Visitor<String> {
    @Override
    public String done(KvResult.Success done) {
      json.addProperty("member", done.member());
      json.addProperty("revision", done.revision());
      json.addProperty("changed", done.changed());
      JsonArray found = new JsonArray();
      done.found().forEach(pair -> found.add(pairJson(pair)));
      json.add("found", found);
      json.addProperty("count", done.count());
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

  private static JsonObject pairJson(KeyValue pair) {
    JsonObject json = new JsonObject();
    json.addProperty("key", pair.getKey().toStringUtf8());
    json.addProperty("value", pair.getValue().toStringUtf8());
    json.addProperty("create", pair.getCreateRevision());
    json.addProperty("mod", pair.getModRevision());
    json.addProperty("version", pair.getVersion());
    json.addProperty("lease", pair.getLease());
    return json;
  }

  static KvOperation read(JsonObject json) {
    return new KvOperation(
        json.get("client").getAsString(),
        action(json),
        json.get("began").getAsLong(),
        json.get("ended").getAsLong(),
        outcome(json));
  }

  private static KvRequest action(JsonObject json) {
    String key = json.get("key").getAsString();
    String name = json.get("action").getAsString();
    return switch (name) {
      case "put" -> new KvRequest.Put(key, json.get("value").getAsString());
      case "delete" -> new KvRequest.Delete(key);
      case "txn" -> txn(json);
      case "read", "local-read" ->
          new KvRequest.Read(
              FlatRecordJsonCodec.read(json, StringKeyRange.class),
              json.get("limit").getAsInt(),
              json.get("at").getAsLong(),
              name.equals("local-read"));
      default -> throw new IllegalArgumentException("no action " + name);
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
                    FlatRecordJsonCodec.read(range.getAsJsonObject(), StringKeyRange.class)));
    return new KvRequest.Txn(expected, puts, deletes);
  }

  private static KvResult outcome(JsonObject json) {
    if (json.has("rejected")) {
      return new KvResult.Rejected(json.get("rejected").getAsString());
    }
    if (json.has("unknown")) {
      return new KvResult.Unknown(json.get("unknown").getAsString());
    }
    List<KeyValue> found = new ArrayList<>();
    json.getAsJsonArray("found").forEach(pair -> found.add(pair(pair.getAsJsonObject())));
    return new KvResult.Success(
        json.get("member").getAsLong(),
        json.get("revision").getAsLong(),
        json.get("changed").getAsBoolean(),
        found,
        json.get("count").getAsLong());
  }

  private static KeyValue pair(JsonObject json) {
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
