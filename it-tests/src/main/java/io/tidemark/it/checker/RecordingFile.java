package io.tidemark.it.checker;

import com.google.gson.Gson;
import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.MessageLite;
import io.tidemark.api.etcdserverpb.WatchCreateRequest;
import io.tidemark.api.etcdserverpb.WatchResponse;
import io.tidemark.api.mvccpb.KeyValue;
import io.tidemark.it.history.CompactionRecord;
import io.tidemark.it.history.KvOperation;
import io.tidemark.it.load.BackupRecord;
import io.tidemark.it.load.LeaderPoller;
import io.tidemark.it.load.LeaseLifetimeRecord;
import io.tidemark.it.load.LockHoldRecord;
import io.tidemark.it.load.MemberChangeRecord;
import io.tidemark.it.nemesis.FaultRecord;
import io.tidemark.it.recording.WatchRecording;
import java.io.BufferedReader;
import java.io.BufferedWriter;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.OutputStreamWriter;
import java.io.Writer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.zip.GZIPInputStream;
import java.util.zip.GZIPOutputStream;

/**
 * A recording as a gzipped file of JSON lines, each with a {@code type}; messages of the wire are
 * in base64. What is read back equals what was written.
 */
public final class RecordingFile {
  private static final int VERSION = 3;
  private static final Gson GSON = new Gson();

  private final List<KvOperation> operations = new ArrayList<>();
  private final List<WatchRecording> tapes = new ArrayList<>();
  private final List<LockHoldRecord> holds = new ArrayList<>();
  private final List<LeaseLifetimeRecord> leases = new ArrayList<>();
  private final List<CompactionRecord> compactions = new ArrayList<>();
  private final List<MemberChangeRecord> changes = new ArrayList<>();
  private final List<BackupRecord> backups = new ArrayList<>();
  private final List<LeaderPoller.Sample> leaders = new ArrayList<>();
  private final List<FaultRecord> faults = new ArrayList<>();
  private final List<MemberState> states = new ArrayList<>();
  private final List<MemberLeaseState> leaseStates = new ArrayList<>();
  private JsonObject run = new JsonObject();

  private RecordingFile() {}

  /** Writes a recording; replaces the file. */
  public static void write(Path file, RunRecording recording) throws IOException {
    try (Writer out =
        new BufferedWriter(
            new OutputStreamWriter(
                new GZIPOutputStream(Files.newOutputStream(file)), StandardCharsets.UTF_8))) {
      JsonObject run = typed("run", new JsonObject());
      run.addProperty("version", VERSION);
      run.addProperty("seed", recording.seed());
      run.addProperty("members", recording.members());
      run.addProperty("began", recording.beganNanos());
      run.addProperty("ended", recording.endedNanos());
      line(out, run);
      for (KvOperation operation : recording.operations()) {
        line(out, typed("operation", OperationJsonCodec.of(operation)));
      }
      for (WatchRecording tape : recording.tapes()) {
        line(out, typed("tape", json(tape)));
      }
      plain(out, "hold", recording.holds());
      plain(out, "lease", recording.leases());
      plain(out, "compaction", recording.compactions());
      plain(out, "change", recording.changes());
      plain(out, "backup", recording.backups());
      plain(out, "leader", recording.leaders());
      for (FaultRecord fault : recording.faults()) {
        line(out, typed("fault", FaultJsonCodec.of(fault)));
      }
      for (MemberState state : recording.states()) {
        line(out, typed("state", json(state)));
      }
      plain(out, "lease-state", recording.leaseStates());
    }
  }

  private static void plain(Writer out, String type, List<?> records) throws IOException {
    for (Object record : records) {
      line(out, typed(type, FlatRecordJsonCodec.of(record)));
    }
  }

  private static JsonObject typed(String type, JsonObject json) {
    json.addProperty("type", type);
    return json;
  }

  private static void line(Writer out, JsonObject json) throws IOException {
    out.write(GSON.toJson(json));
    out.write('\n');
  }

  private static JsonObject json(WatchRecording tape) {
    JsonObject json = new JsonObject();
    json.addProperty("member", tape.member());
    json.addProperty("purpose", tape.purpose().name());
    json.addProperty("end", tape.end());
    json.addProperty("dueRevision", tape.dueRevision());
    json.add("requests", messages(tape.requests()));
    JsonArray nanos = new JsonArray();
    tape.arrivals().forEach(arrival -> nanos.add(arrival.nanos()));
    json.add("nanos", nanos);
    json.add("responses", messages(tape.responses()));
    return json;
  }

  private static JsonObject json(MemberState state) {
    JsonObject json = new JsonObject();
    json.addProperty("member", state.member());
    json.addProperty("revision", state.revision());
    json.addProperty("compactRevision", state.compactRevision());
    json.addProperty("hash", state.hash());
    json.addProperty("table", state.table());
    json.add("pairs", messages(state.pairs()));
    return json;
  }

  private static JsonArray messages(List<? extends MessageLite> messages) {
    JsonArray array = new JsonArray();
    messages.forEach(
        message -> array.add(Base64.getEncoder().encodeToString(message.toByteArray())));
    return array;
  }

  /**
   * Reads a recording.
   *
   * @throws IOException also when it isn't one
   */
  public static RunRecording read(Path file) throws IOException {
    RecordingFile recording = new RecordingFile();
    try (BufferedReader in =
        new BufferedReader(
            new InputStreamReader(
                new GZIPInputStream(Files.newInputStream(file)), StandardCharsets.UTF_8))) {
      for (String line = in.readLine(); line != null; line = in.readLine()) {
        recording.take(GSON.fromJson(line, JsonObject.class));
      }
    } catch (RuntimeException malformed) {
      throw new IOException(file + " is no recording: " + malformed.getMessage(), malformed);
    }
    return recording.whole();
  }

  private void take(JsonObject json) throws IOException {
    String type = json.get("type").getAsString();
    switch (type) {
      case "run" -> run = json;
      case "operation" -> operations.add(OperationJsonCodec.read(json));
      case "tape" -> tapes.add(tape(json));
      case "hold" -> holds.add(FlatRecordJsonCodec.read(json, LockHoldRecord.class));
      case "lease" -> leases.add(FlatRecordJsonCodec.read(json, LeaseLifetimeRecord.class));
      case "compaction" -> compactions.add(FlatRecordJsonCodec.read(json, CompactionRecord.class));
      case "change" -> changes.add(FlatRecordJsonCodec.read(json, MemberChangeRecord.class));
      case "backup" -> backups.add(FlatRecordJsonCodec.read(json, BackupRecord.class));
      case "leader" -> leaders.add(FlatRecordJsonCodec.read(json, LeaderPoller.Sample.class));
      case "fault" -> faults.add(FaultJsonCodec.read(json));
      case "state" -> states.add(state(json));
      case "lease-state" -> leaseStates.add(FlatRecordJsonCodec.read(json, MemberLeaseState.class));
      default -> throw new IOException("a line of type " + type);
    }
  }

  private RunRecording whole() throws IOException {
    if (!run.has("version") || run.get("version").getAsInt() != VERSION) {
      throw new IOException("not a recording of version " + VERSION);
    }
    return new RunRecording(
        run.get("seed").getAsLong(),
        run.get("members").getAsInt(),
        run.get("began").getAsLong(),
        run.get("ended").getAsLong(),
        operations,
        tapes,
        holds,
        leases,
        compactions,
        changes,
        backups,
        leaders,
        faults,
        states,
        leaseStates);
  }

  private static WatchRecording tape(JsonObject json) throws InvalidProtocolBufferException {
    List<WatchCreateRequest> requests = new ArrayList<>();
    for (ByteString bytes : bytes(json.getAsJsonArray("requests"))) {
      requests.add(WatchCreateRequest.parseFrom(bytes));
    }
    List<WatchRecording.TimedResponse> arrivals = new ArrayList<>();
    List<ByteString> responses = bytes(json.getAsJsonArray("responses"));
    for (int i = 0; i < responses.size(); i++) {
      arrivals.add(
          new WatchRecording.TimedResponse(
              json.getAsJsonArray("nanos").get(i).getAsLong(),
              WatchResponse.parseFrom(responses.get(i))));
    }
    return new WatchRecording(
        json.get("member").getAsInt(),
        WatchRecording.Purpose.valueOf(json.get("purpose").getAsString()),
        requests,
        arrivals,
        json.get("end").getAsString(),
        json.get("dueRevision").getAsLong());
  }

  private static MemberState state(JsonObject json) throws InvalidProtocolBufferException {
    List<KeyValue> pairs = new ArrayList<>();
    for (ByteString bytes : bytes(json.getAsJsonArray("pairs"))) {
      pairs.add(KeyValue.parseFrom(bytes));
    }
    return new MemberState(
        json.get("member").getAsInt(),
        json.get("revision").getAsLong(),
        json.get("compactRevision").getAsLong(),
        json.get("hash").getAsString(),
        json.get("table").getAsString(),
        pairs);
  }

  private static List<ByteString> bytes(JsonArray array) {
    List<ByteString> all = new ArrayList<>();
    array.forEach(
        text -> all.add(ByteString.copyFrom(Base64.getDecoder().decode(text.getAsString()))));
    return all;
  }
}
