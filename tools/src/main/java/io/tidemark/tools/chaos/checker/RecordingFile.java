package io.tidemark.tools.chaos.checker;

import com.google.gson.Gson;
import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.MessageLite;
import io.tidemark.api.etcdserverpb.WatchCreateRequest;
import io.tidemark.api.etcdserverpb.WatchResponse;
import io.tidemark.api.mvccpb.KeyValue;
import io.tidemark.tools.chaos.history.CompactionRecord;
import io.tidemark.tools.chaos.history.KvOperation;
import io.tidemark.tools.chaos.load.BackupRecord;
import io.tidemark.tools.chaos.load.LeaderPoller;
import io.tidemark.tools.chaos.load.LeaseLifetimeRecord;
import io.tidemark.tools.chaos.load.LockHoldRecord;
import io.tidemark.tools.chaos.load.MemberChangeRecord;
import io.tidemark.tools.chaos.nemesis.FaultRecord;
import io.tidemark.tools.chaos.recording.WatchRecording;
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
 * Reads and writes a {@link RunRecording} as gzipped JSON Lines. Each line has a {@code type}
 * field, and protobuf messages are Base64-encoded. The round trip is lossless.
 */
public final class RecordingFile {
  private static final int VERSION = 3;
  private static final Gson GSON = new Gson();

  private final List<KvOperation> operations = new ArrayList<>();
  private final List<WatchRecording> watchRecordings = new ArrayList<>();
  private final List<LockHoldRecord> lockHolds = new ArrayList<>();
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

  /** Writes a recording, overwriting the file if it exists. */
  public static void write(Path file, RunRecording runRecording) throws IOException {
    try (Writer out =
        new BufferedWriter(
            new OutputStreamWriter(
                new GZIPOutputStream(Files.newOutputStream(file)), StandardCharsets.UTF_8))) {
      JsonObject run = withType("run", new JsonObject());
      run.addProperty("version", VERSION);
      run.addProperty("seed", runRecording.seed());
      run.addProperty("members", runRecording.members());
      run.addProperty("began", runRecording.startNanos());
      run.addProperty("ended", runRecording.endNanos());
      writeLine(out, run);
      for (KvOperation kvOperation : runRecording.operations()) {
        writeLine(out, withType("operation", OperationJsonCodec.encode(kvOperation)));
      }
      for (WatchRecording watchRecording : runRecording.watchRecordings()) {
        writeLine(out, withType("tape", encode(watchRecording)));
      }
      writeFlatRecords(out, "hold", runRecording.lockHolds());
      writeFlatRecords(out, "lease", runRecording.leases());
      writeFlatRecords(out, "compaction", runRecording.compactions());
      writeFlatRecords(out, "change", runRecording.memberChanges());
      writeFlatRecords(out, "backup", runRecording.backups());
      writeFlatRecords(out, "leader", runRecording.leaderSamples());
      for (FaultRecord fault : runRecording.faults()) {
        writeLine(out, withType("fault", FaultJsonCodec.encode(fault)));
      }
      for (MemberState state : runRecording.finalStates()) {
        writeLine(out, withType("state", encode(state)));
      }
      writeFlatRecords(out, "lease-state", runRecording.leaseStates());
    }
  }

  private static void writeFlatRecords(Writer out, String type, List<?> records)
      throws IOException {
    for (Object record : records) {
      writeLine(out, withType(type, FlatRecordJsonCodec.encode(record)));
    }
  }

  private static JsonObject withType(String type, JsonObject json) {
    json.addProperty("type", type);
    return json;
  }

  private static void writeLine(Writer out, JsonObject json) throws IOException {
    out.write(GSON.toJson(json));
    out.write('\n');
  }

  private static JsonObject encode(WatchRecording watchRecording) {
    JsonObject json = new JsonObject();
    json.addProperty("member", watchRecording.member());
    json.addProperty("purpose", watchRecording.purpose().name());
    json.addProperty("end", watchRecording.endStatus());
    json.addProperty("dueRevision", watchRecording.expectedRevision());
    json.add("requests", encodeMessages(watchRecording.requests()));
    JsonArray nanos = new JsonArray();
    watchRecording.timedResponses().forEach(timedResponse -> nanos.add(timedResponse.nanos()));
    json.add("nanos", nanos);
    json.add("responses", encodeMessages(watchRecording.responses()));
    return json;
  }

  private static JsonObject encode(MemberState state) {
    JsonObject json = new JsonObject();
    json.addProperty("member", state.member());
    json.addProperty("revision", state.revision());
    json.addProperty("compactRevision", state.compactRevision());
    json.addProperty("hash", state.hash());
    json.addProperty("table", state.memberList());
    json.add("pairs", encodeMessages(state.kvs()));
    return json;
  }

  private static JsonArray encodeMessages(List<? extends MessageLite> messages) {
    JsonArray array = new JsonArray();
    messages.forEach(
        message -> array.add(Base64.getEncoder().encodeToString(message.toByteArray())));
    return array;
  }

  /**
   * Reads a recording.
   *
   * @throws IOException if the file cannot be read, is malformed, or has an unsupported version
   */
  public static RunRecording read(Path file) throws IOException {
    RecordingFile recording = new RecordingFile();
    try (BufferedReader in =
        new BufferedReader(
            new InputStreamReader(
                new GZIPInputStream(Files.newInputStream(file)), StandardCharsets.UTF_8))) {
      for (String line = in.readLine(); line != null; line = in.readLine()) {
        recording.readRecord(GSON.fromJson(line, JsonObject.class));
      }
    } catch (RuntimeException malformed) {
      throw new IOException(
          file + " is not a valid recording: " + malformed.getMessage(), malformed);
    }
    return recording.toRecording();
  }

  private void readRecord(JsonObject json) throws IOException {
    String type = json.get("type").getAsString();
    switch (type) {
      case "run" -> run = json;
      case "operation" -> operations.add(OperationJsonCodec.decode(json));
      case "tape" -> watchRecordings.add(decodeWatchRecording(json));
      case "hold" -> lockHolds.add(FlatRecordJsonCodec.decode(json, LockHoldRecord.class));
      case "lease" -> leases.add(FlatRecordJsonCodec.decode(json, LeaseLifetimeRecord.class));
      case "compaction" ->
          compactions.add(FlatRecordJsonCodec.decode(json, CompactionRecord.class));
      case "change" -> changes.add(FlatRecordJsonCodec.decode(json, MemberChangeRecord.class));
      case "backup" -> backups.add(FlatRecordJsonCodec.decode(json, BackupRecord.class));
      case "leader" -> leaders.add(FlatRecordJsonCodec.decode(json, LeaderPoller.Sample.class));
      case "fault" -> faults.add(FaultJsonCodec.decode(json));
      case "state" -> states.add(decodeMemberState(json));
      case "lease-state" ->
          leaseStates.add(FlatRecordJsonCodec.decode(json, MemberLeaseState.class));
      default -> throw new IOException("unknown record type " + type);
    }
  }

  private RunRecording toRecording() throws IOException {
    if (!run.has("version") || run.get("version").getAsInt() != VERSION) {
      throw new IOException("unsupported recording version; expected " + VERSION);
    }
    return new RunRecording(
        run.get("seed").getAsLong(),
        run.get("members").getAsInt(),
        run.get("began").getAsLong(),
        run.get("ended").getAsLong(),
        operations,
        watchRecordings,
        lockHolds,
        leases,
        compactions,
        changes,
        backups,
        leaders,
        faults,
        states,
        leaseStates);
  }

  private static WatchRecording decodeWatchRecording(JsonObject json)
      throws InvalidProtocolBufferException {
    List<WatchCreateRequest> requests = new ArrayList<>();
    for (ByteString bytes : decodeBase64(json.getAsJsonArray("requests"))) {
      requests.add(WatchCreateRequest.parseFrom(bytes));
    }
    List<WatchRecording.TimedResponse> timedResponses = new ArrayList<>();
    List<ByteString> responses = decodeBase64(json.getAsJsonArray("responses"));
    for (int i = 0; i < responses.size(); i++) {
      timedResponses.add(
          new WatchRecording.TimedResponse(
              json.getAsJsonArray("nanos").get(i).getAsLong(),
              WatchResponse.parseFrom(responses.get(i))));
    }
    return new WatchRecording(
        json.get("member").getAsInt(),
        WatchRecording.Purpose.valueOf(json.get("purpose").getAsString()),
        requests,
        timedResponses,
        json.get("end").getAsString(),
        json.get("dueRevision").getAsLong());
  }

  private static MemberState decodeMemberState(JsonObject json)
      throws InvalidProtocolBufferException {
    List<KeyValue> kvs = new ArrayList<>();
    for (ByteString bytes : decodeBase64(json.getAsJsonArray("pairs"))) {
      kvs.add(KeyValue.parseFrom(bytes));
    }
    return new MemberState(
        json.get("member").getAsInt(),
        json.get("revision").getAsLong(),
        json.get("compactRevision").getAsLong(),
        json.get("hash").getAsString(),
        json.get("table").getAsString(),
        kvs);
  }

  private static List<ByteString> decodeBase64(JsonArray array) {
    List<ByteString> all = new ArrayList<>();
    array.forEach(
        text -> all.add(ByteString.copyFrom(Base64.getDecoder().decode(text.getAsString()))));
    return all;
  }
}
