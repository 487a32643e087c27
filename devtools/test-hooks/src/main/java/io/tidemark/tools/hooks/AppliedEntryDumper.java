package io.tidemark.tools.hooks;

import com.google.gson.stream.JsonWriter;
import com.google.protobuf.ByteString;
import io.tidemark.api.mvccpb.KeyValue;
import io.tidemark.common.io.JsonText;
import io.tidemark.member.apply.ApplyListener;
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

/**
 * Records every applied entry as a line of JSON for external checkers, before its proposer responds
 * to a client. The format is described in {@code docs/internals/fault-injection.md}. Entries
 * replayed after a crash are recorded again. It adds one file write per entry to the apply thread.
 */
final class AppliedEntryDumper implements ApplyListener {
  private final Path file;

  AppliedEntryDumper(Path file) {
    this.file = file;
  }

  @Override
  public void onApplied(
      AppliedEntry entry, long index, ByteString bytes, long startNanos, long endNanos) {
    write(index, json -> writeEntry(json, entry));
  }

  @Override
  public void onAdvanced(long index) {
    write(index, json -> {});
  }

  @Override
  public void onRestored(long index) {
    write(index, json -> json.name("restored").value(true));
  }

  private void write(long index, JsonText.Content fields) {
    try {
      Files.writeString(
          file,
          JsonText.object(json -> fields.writeTo(json.name("index").value(index))) + "\n",
          StandardOpenOption.CREATE,
          StandardOpenOption.APPEND);
    } catch (IOException e) {
      throw new UncheckedIOException("failed to write the applied entry dump", e);
    }
  }

  private static void writeEntry(JsonWriter json, AppliedEntry entry) throws IOException {
    BatchId id = entry.id();
    json.name("batch").value(id.memberId() + "." + id.incarnation() + "." + id.sequence());
    if (entry.compactRevision() != 0) {
      json.name("compacted").value(entry.compactRevision());
    }
    json.name("outcomes").beginArray();
    for (CommandResult result : entry.results()) {
      json.value(
          result instanceof CommandResult.Rejected rejected ? rejected.error().message() : "OK");
    }
    json.endArray().name("revisions").beginArray();
    for (RevisionBatch batch : entry.batches()) {
      json.beginObject().name("revision").value(batch.revision()).name("events").beginArray();
      for (Change change : batch.changes()) {
        writeEvent(json, change);
      }
      json.endArray().endObject();
    }
    json.endArray();
  }

  private static void writeEvent(JsonWriter json, Change change) throws IOException {
    KeyValue kv = change.current();
    json.beginObject().name("type").value(change.deletion() ? "DELETE" : "PUT");
    json.name("key").value(JsonText.base64(kv.getKey()));
    if (!change.deletion()) {
      json.name("value").value(JsonText.base64(kv.getValue()));
      json.name("createRevision").value(kv.getCreateRevision());
      json.name("version").value(kv.getVersion());
      // A string, as in protobuf's JSON mapping: a JSON number may not hold all 64 bits.
      json.name("lease").value(Long.toString(kv.getLease()));
    }
    json.endObject();
  }
}
