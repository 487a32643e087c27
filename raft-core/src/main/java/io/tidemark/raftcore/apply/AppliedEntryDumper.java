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
  private final ApplyListener delegate;

  private AppliedEntryDumper(Path file, ApplyListener delegate) {
    this.file = file;
    this.delegate = delegate;
  }

  /** A dump that passes everything on, if the property asks for one; else the listener itself. */
  public static ApplyListener wrapIfEnabled(ApplyListener delegate, String member) {
    String directory = System.getProperty(PROPERTY, "");
    return directory.isEmpty()
        ? delegate
        : new AppliedEntryDumper(Path.of(directory, member + ".jsonl"), delegate);
  }

  @Override
  public void onApplied(AppliedEntry entry, long index, ByteString bytes, long startNanos) {
    write(index, entryJson(entry));
    delegate.onApplied(entry, index, bytes, startNanos);
  }

  @Override
  public void onAdvanced(long index) {
    write(index, "");
    delegate.onAdvanced(index);
  }

  @Override
  public void onRestored(long index) {
    write(index, ",\"restored\":true");
    delegate.onRestored(index);
  }

  private void write(long index, String fields) {
    try {
      Files.writeString(
          file,
          "{\"index\":" + index + fields + "}\n",
          StandardOpenOption.CREATE,
          StandardOpenOption.APPEND);
    } catch (IOException e) {
      throw new UncheckedIOException("can't write down what was applied", e);
    }
  }

  private static String entryJson(AppliedEntry entry) {
    BatchId id = entry.id();
    StringJoiner outcomes = new StringJoiner(",", ",\"outcomes\":[", "]");
    for (CommandResult commandResult : entry.results()) {
      outcomes.add(commandResult.accept(new ResultFormatter()));
    }
    StringJoiner revisions = new StringJoiner(",", ",\"revisions\":[", "]");
    for (RevisionBatch batch : entry.batches()) {
      revisions.add("{\"revision\":" + batch.revision() + eventsJson(batch.changes()) + "}");
    }
    return ",\"batch\":"
        + quoted(id.memberId() + "." + id.incarnation() + "." + id.sequence())
        + (entry.compactRevision() == 0 ? "" : ",\"compacted\":" + entry.compactRevision())
        + outcomes
        + revisions;
  }

  private static String eventsJson(List<Change> changes) {
    StringJoiner events = new StringJoiner(",", ",\"events\":[", "]");
    for (Change change : changes) {
      KeyValue kv = change.current();
      events.add(
          change.deletion()
              ? "{\"type\":\"DELETE\",\"key\":" + quoted(kv.getKey()) + "}"
              : "{\"type\":\"PUT\",\"key\":"
                  + quoted(kv.getKey())
                  + ",\"value\":"
                  + quoted(kv.getValue())
                  + ",\"createRevision\":"
                  + kv.getCreateRevision()
                  + ",\"version\":"
                  + kv.getVersion()
                  + ",\"lease\":"
                  // As in protobuf's JSON: ids use all 64 bits, which numbers of JSON may not have.
                  + quoted(Long.toString(kv.getLease()))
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
    public String success(CommandResult.Success success) {
      return quoted("OK");
    }

    @Override
    public String rejected(CommandResult.Rejected rejected) {
      return quoted(rejected.error().message());
    }
  }
}
