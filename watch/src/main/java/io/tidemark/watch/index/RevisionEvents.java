package io.tidemark.watch.index;

import com.google.protobuf.ByteString;
import io.tidemark.api.mvccpb.KeyValue;
import io.tidemark.mvcc.model.Change;
import io.tidemark.mvcc.model.RevisionBatch;
import io.tidemark.watch.model.EncodedEvent;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The events of one revision, each encoded lazily and at most once with and once without {@code
 * prev_kv}. Thread-safe: an event is encoded under the lock of this object, and may be read without
 * it because {@link EncodedEvent} is immutable.
 */
public final class RevisionEvents {
  private final long revision;
  private final List<Change> changes;
  private final @Nullable EncodedEvent[] withoutPrevKv;
  private final @Nullable EncodedEvent[] withPrevKv;
  private volatile @Nullable RevisionEvents keysOnly;

  public RevisionEvents(RevisionBatch batch) {
    this(batch.revision(), batch.changes());
  }

  private RevisionEvents(long revision, List<Change> changes) {
    this.revision = revision;
    this.changes = changes;
    this.withoutPrevKv = new @Nullable EncodedEvent[changes.size()];
    this.withPrevKv = new @Nullable EncodedEvent[changes.size()];
  }

  long revision() {
    return revision;
  }

  int size() {
    return changes.size();
  }

  ByteString key(int index) {
    return changes.get(index).current().getKey();
  }

  boolean isDeletion(int index) {
    return changes.get(index).deletion();
  }

  EncodedEvent withoutPrevKv(int index) {
    EncodedEvent event = withoutPrevKv[index];
    return event != null ? event : encode(index, false);
  }

  EncodedEvent withPrevKv(int index) {
    Change change = changes.get(index);
    if (change.previous() == null) {
      return withoutPrevKv(index);
    }
    EncodedEvent event = withPrevKv[index];
    return event != null ? event : encode(index, true);
  }

  /** Returns the same events without values, which all keys-only watchers share. */
  RevisionEvents keysOnly() {
    RevisionEvents existing = keysOnly;
    return existing != null ? existing : createKeysOnly();
  }

  private synchronized RevisionEvents createKeysOnly() {
    RevisionEvents events = keysOnly;
    if (events == null) {
      events =
          new RevisionEvents(
              revision, changes.stream().map(RevisionEvents::withoutValues).toList());
      keysOnly = events;
    }
    return events;
  }

  private static Change withoutValues(Change change) {
    KeyValue previous = change.previous();
    return new Change(
        change.deletion(),
        change.current().toBuilder().clearValue().build(),
        previous == null ? null : previous.toBuilder().clearValue().build());
  }

  private synchronized EncodedEvent encode(int index, boolean prevKv) {
    @Nullable EncodedEvent[] events = prevKv ? withPrevKv : withoutPrevKv;
    EncodedEvent event = events[index];
    if (event == null) {
      Change change = changes.get(index);
      event =
          prevKv
              ? EncodedEvent.withPrevKv(change, revision)
              : EncodedEvent.withoutPrevKv(change, revision);
      events[index] = event;
    }
    return event;
  }
}
