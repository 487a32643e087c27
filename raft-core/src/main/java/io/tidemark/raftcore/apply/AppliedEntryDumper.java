package io.tidemark.raftcore.apply;

import com.google.protobuf.ByteString;
import io.tidemark.api.mvccpb.KeyValue;
import io.tidemark.mvcc.model.Change;
import io.tidemark.mvcc.model.RevisionBatch;
import io.tidemark.statemachine.AppliedEntry;
import io.tidemark.statemachine.command.BatchId;
import io.tidemark.statemachine.command.CommandResult;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Base64;
import java.util.List;
import java.util.StringJoiner;

/**
 * Writes down everything that was applied, for checkers from outside, before anybody else hears of
 * it: a line of JSON for each entry, described in {@code docs/fault-injection.md}. What is applied
 * again after a crash is written again. For tests: it holds the apply thread up by a write for each
 * entry. Thread: apply.
 */
public final class AppliedEntryDumper implements ApplyListener {
  /** Names the property with a directory that each member of this process writes its file to. */
  public static final String PROPERTY = "tidemark.applied.dump";

  private final Path file;
  private final ApplyListener next;

  private AppliedEntryDumper(Path file, ApplyListener next) {
    this.file = file;
    this.next = next;
  }

  /** A dump that passes everything on, if the property asks for one; else the listener itself. */
  public static ApplyListener before(ApplyListener next, String member) {
    String directory = System.getProperty(PROPERTY, "");
    return directory.isEmpty()
        ? next
        : new AppliedEntryDumper(Path.of(directory, member + ".jsonl"), next);
  }

  @Override
  public void applied(AppliedEntry entry, long index, ByteString bytes, long beganNanos) {
    write(index, line(entry));
    next.applied(entry, index, bytes, beganNanos);
  }

  @Override
  public void advanced(long index) {
    write(index, "");
    next.advanced(index);
  }

  @Override
  public void restored(long index) {
    write(index, ",\"restored\":true");
    next.restored(index);
  }

  private void write(long index, String rest) {
    try {
      Files.writeString(
          file,
          "{\"index\":" + index + rest + "}\n",
          StandardOpenOption.CREATE,
          StandardOpenOption.APPEND);
    } catch (IOException e) {
      throw new UncheckedIOException("can't write down what was applied", e);
    }
  }

  private static String line(AppliedEntry entry) {
    BatchId id = entry.id();
    StringJoiner outcomes = new StringJoiner(",", ",\"outcomes\":[", "]");
    for (CommandResult outcome : entry.results()) {
      outcomes.add(outcome.accept(new ResultFormatter()));
    }
    StringJoiner revisions = new StringJoiner(",", ",\"revisions\":[", "]");
    for (RevisionBatch batch : entry.batches()) {
      revisions.add("{\"revision\":" + batch.revision() + events(batch.changes()) + "}");
    }
    return ",\"batch\":"
        + quoted(id.memberId() + "." + id.incarnation() + "." + id.sequence())
        + (entry.compactRevision() == 0 ? "" : ",\"compacted\":" + entry.compactRevision())
        + outcomes
        + revisions;
  }

  private static String events(List<Change> changes) {
    StringJoiner events = new StringJoiner(",", ",\"events\":[", "]");
    for (Change change : changes) {
      KeyValue pair = change.current();
      events.add(
          change.deletion()
              ? "{\"type\":\"DELETE\",\"key\":" + quoted(pair.getKey()) + "}"
              : "{\"type\":\"PUT\",\"key\":"
                  + quoted(pair.getKey())
                  + ",\"value\":"
                  + quoted(pair.getValue())
                  + ",\"createRevision\":"
                  + pair.getCreateRevision()
                  + ",\"version\":"
                  + pair.getVersion()
                  + ",\"lease\":"
                  // As in protobuf's JSON: ids use all 64 bits, which numbers of JSON may not have.
                  + quoted(Long.toString(pair.getLease()))
                  + "}");
    }
    return events.toString();
  }

  private static String quoted(ByteString bytes) {
    return quoted(Base64.getEncoder().encodeToString(bytes.toByteArray()));
  }

  /** No escapes: numbers, Base64 and the texts of errors need none. */
  private static String quoted(String text) {
    return "\"" + text + "\"";
  }

  private static final class ResultFormatter implements CommandResult.Visitor<String> {
    @Override
    public String success(CommandResult.Success done) {
      return quoted("OK");
    }

    @Override
    public String rejected(CommandResult.Rejected rejected) {
      return quoted(rejected.error().message());
    }
  }
}
