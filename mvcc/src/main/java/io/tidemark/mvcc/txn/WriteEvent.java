package io.tidemark.mvcc.txn;

import com.google.protobuf.ByteString;
import io.tidemark.api.mvccpb.KeyValue;
import io.tidemark.mvcc.model.Change;
import io.tidemark.mvcc.schema.RevisionRow;
import io.tidemark.mvcc.schema.RevisionRow.Ref;
import io.tidemark.mvcc.schema.VersionedValue;
import org.jspecify.annotations.Nullable;

/**
 * One put or delete made by a command.
 *
 * @param previous the version visible at the previous revision, or null
 * @param supersedes whether this is the key's first change in its revision and {@code previous}
 *     exists
 * @param replaced the key's previous change if that is a put of the same revision, or null
 */
public record WriteEvent(
    ByteString key,
    VersionedValue version,
    @Nullable VersionedValue previous,
    boolean supersedes,
    @Nullable VersionedValue replaced) {

  /** The heap overhead of a deletion until its batch is written, excluding key and value. */
  private static final int DELETION_OVERHEAD_BYTES = 768;

  /**
   * Estimates the memory that this event takes beyond what its request holds: the superseded value,
   * and for a deletion also the key and the bookkeeping. Every member computes the same number.
   */
  public long supersededBytes() {
    return (supersedes && previous != null ? previous.valueBytes() : 0)
        + (version.tombstone() ? DELETION_OVERHEAD_BYTES + 2L * key.size() : 0);
  }

  /** Returns 1 if this event creates its key, -1 if it deletes it, and otherwise 0. */
  int keyCountDelta() {
    return (version.tombstone() ? 0 : 1) - (supersedes || replaced != null ? 1 : 0);
  }

  RevisionRow toRow() {
    return new RevisionRow(version, key, Ref.to(previous), supersedes, Ref.to(replaced));
  }

  Change toChange() {
    VersionedValue visible = visiblePrevious();
    KeyValue prevKv = visible == null || !visible.isValueLoaded() ? null : visible.toKeyValue(key);
    return new Change(version.tombstone(), version.toKeyValue(key), prevKv);
  }

  /**
   * Returns whether the event can be built without reading the store: it has no {@code prev_kv}, or
   * that value is in memory.
   */
  boolean isLoaded() {
    VersionedValue visible = visiblePrevious();
    return visible == null || visible.isValueLoaded();
  }

  private @Nullable VersionedValue visiblePrevious() {
    return version.createRevision() == version.modRevision() ? null : previous;
  }
}
