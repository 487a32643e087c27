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
 * Records every applied entry as a line of JSON for external checkers, before any other listener
 * sees the entry. The format is described in {@code docs/fault-injection.md}. Entries replayed
 * after a crash are recorded again.
 *
 * <p>For tests only: it adds one file write per entry to the apply thread.
 */
public final class AppliedEntryDumper implements ApplyListener {
  /**
   * System property that enables the dump and names the directory in which each member writes its
   * file.
   */
  public static final String PROPERTY = "tidemark.applied.dump";

  private final Path file;
  private final ApplyListener delegate;

  private AppliedEntryDumper(Path file, ApplyListener delegate) {
    this.file = file;
    this.delegate = delegate;
  }

  /**
   * Returns {@code delegate} wrapped in a dumper if {@link #PROPERTY} is set, otherwise {@code
   * delegate} itself.
   */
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
      throw new UncheckedIOException("failed to write the applied entry dump", e);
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
                  // Quoted as in protobuf's JSON mapping: a JSON number may not hold all 64 bits.
                  + quoted(Long.toString(kv.getLease()))
                  + "}");
    }
    return events.toString();
  }

  private static String quoted(ByteString bytes) {
    return quoted(Base64.getEncoder().encodeToString(bytes.toByteArray()));
  }

  /** Quotes without escaping, which numbers, Base64 and the error messages do not need. */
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
