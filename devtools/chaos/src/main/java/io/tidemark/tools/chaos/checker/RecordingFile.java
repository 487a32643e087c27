package io.tidemark.tools.chaos.checker;

import static io.tidemark.tools.chaos.checker.RecordingJson.GSON;

import com.google.gson.JsonObject;
import com.google.gson.JsonPrimitive;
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
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.zip.GZIPInputStream;
import java.util.zip.GZIPOutputStream;

/**
 * Reads and writes a {@link RunRecording} as gzipped JSON Lines, without loss. The first line is a
 * header. Every other line is an object with one field, whose name is the type of the record.
 */
public final class RecordingFile {
  private static final int VERSION = 4;

  /** The first line of a file. */
  public record Header(int version, long seed, int members, long startNanos, long endNanos) {}

  /**
   * One of the lists in a {@link RunRecording}, such as its faults. {@code name} is the JSON field
   * under which each element is written.
   */
  private record Section<T>(String name, Class<T> type, Function<RunRecording, List<T>> records) {}

  private static final List<Section<?>> SECTIONS =
      List.of(
          new Section<>("operation", KvOperation.class, RunRecording::operations),
          new Section<>("watch", WatchRecording.class, RunRecording::watchRecordings),
          new Section<>("lockHold", LockHoldRecord.class, RunRecording::lockHolds),
          new Section<>("lease", LeaseLifetimeRecord.class, RunRecording::leases),
          new Section<>("compaction", CompactionRecord.class, RunRecording::compactions),
          new Section<>("memberChange", MemberChangeRecord.class, RunRecording::memberChanges),
          new Section<>("backup", BackupRecord.class, RunRecording::backups),
          new Section<>("leaderSample", LeaderPoller.Sample.class, RunRecording::leaderSamples),
          new Section<>("fault", FaultRecord.class, RunRecording::faults),
          new Section<>("finalState", MemberState.class, RunRecording::finalStates),
          new Section<>("leaseState", MemberLeaseState.class, RunRecording::leaseStates));

  private RecordingFile() {}

  /** Writes a recording, overwriting the file if it exists. */
  public static void write(Path file, RunRecording run) throws IOException {
    try (Writer out =
        new BufferedWriter(
            new OutputStreamWriter(
                new GZIPOutputStream(Files.newOutputStream(file)), StandardCharsets.UTF_8))) {
      writeLine(
          out, new Header(VERSION, run.seed(), run.members(), run.startNanos(), run.endNanos()));
      for (Section<?> section : SECTIONS) {
        for (Object record : section.records().apply(run)) {
          writeLine(out, Map.of(section.name(), record));
        }
      }
    }
  }

  private static void writeLine(Writer out, Object value) throws IOException {
    out.write(GSON.toJson(value));
    out.write('\n');
  }

  /**
   * Reads a recording.
   *
   * @throws IOException if the file cannot be read, is malformed, or has an unsupported version
   */
  public static RunRecording read(Path file) throws IOException {
    try (BufferedReader in =
        new BufferedReader(
            new InputStreamReader(
                new GZIPInputStream(Files.newInputStream(file)), StandardCharsets.UTF_8))) {
      JsonObject first = GSON.fromJson(in.readLine(), JsonObject.class);
      if (first == null || !new JsonPrimitive(VERSION).equals(first.get("version"))) {
        throw new IOException(file + " is not a recording of version " + VERSION);
      }
      Header header = GSON.fromJson(first, Header.class);
      List<Object> records = new ArrayList<>();
      for (String line = in.readLine(); line != null; line = in.readLine()) {
        GSON.fromJson(line, JsonObject.class)
            .entrySet()
            .forEach(field -> records.add(GSON.fromJson(field.getValue(), typeOf(field.getKey()))));
      }
      return new RunRecording(
          header.seed(),
          header.members(),
          header.startNanos(),
          header.endNanos(),
          select(records, KvOperation.class),
          select(records, WatchRecording.class),
          select(records, LockHoldRecord.class),
          select(records, LeaseLifetimeRecord.class),
          select(records, CompactionRecord.class),
          select(records, MemberChangeRecord.class),
          select(records, BackupRecord.class),
          select(records, LeaderPoller.Sample.class),
          select(records, FaultRecord.class),
          select(records, MemberState.class),
          select(records, MemberLeaseState.class));
    } catch (RuntimeException malformed) {
      throw new IOException(
          file + " is not a valid recording: " + malformed.getMessage(), malformed);
    }
  }

  private static Class<?> typeOf(String name) {
    return SECTIONS.stream()
        .filter(section -> section.name().equals(name))
        .findFirst()
        .orElseThrow(() -> new IllegalArgumentException("unknown record type " + name))
        .type();
  }

  private static <T> List<T> select(List<Object> records, Class<T> type) {
    return records.stream().filter(type::isInstance).map(type::cast).toList();
  }
}
