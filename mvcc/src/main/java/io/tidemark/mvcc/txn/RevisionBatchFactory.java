package io.tidemark.mvcc.txn;

import io.tidemark.api.mvccpb.KeyValue;
import io.tidemark.mvcc.model.Change;
import io.tidemark.mvcc.model.KeyRange;
import io.tidemark.mvcc.model.RevisionBatch;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Builds {@link RevisionBatch}es and estimates their memory use. */
public final class RevisionBatchFactory {
  private static final int BATCH_OVERHEAD_BYTES = 64;
  private static final int CHANGE_OVERHEAD_BYTES = 96;
  private static final int KEY_VALUE_OVERHEAD_BYTES = 64;

  /**
   * A revision with more changes is passed on without them, to bound memory; its consumers read
   * them from the store.
   */
  private static final int MAX_CHANGES = 16_384;

  private RevisionBatchFactory() {}

  /**
   * Builds the batch of a newly written revision.
   *
   * @param deferredSpan encloses the keys that the revision deletes through {@link
   *     DeferredDeletion}s, which are not in {@code events}; null if it has none
   * @param needsPrevKv whether the changes are useless without all previous key-values
   */
  public static RevisionBatch create(
      long revision,
      List<WriteEvent> events,
      @Nullable KeyRange deferredSpan,
      boolean needsPrevKv) {
    if (deferredSpan != null) {
      KeyRange span =
          events.isEmpty()
              ? deferredSpan
              : deferredSpan.span(KeyRange.enclosing(events, WriteEvent::key));
      return RevisionBatch.notLoaded(revision, span);
    }
    List<Change> changes = new ArrayList<>(Math.min(events.size(), MAX_CHANGES));
    boolean lacksPrevKv = false;
    for (WriteEvent event : events) {
      lacksPrevKv |= !event.isLoaded();
      if (events.size() > MAX_CHANGES || (lacksPrevKv && needsPrevKv)) {
        return RevisionBatch.notLoaded(revision, KeyRange.enclosing(events, WriteEvent::key));
      }
      changes.add(event.toChange());
    }
    return new RevisionBatch(revision, changes, estimateBytes(changes), KeyRange.ALL, lacksPrevKv);
  }

  /**
   * Builds a batch that holds {@code changes}, and estimates its memory use.
   *
   * @param readBytes the bytes read to find the changes; used as the batch's size if it exceeds the
   *     estimate
   */
  public static RevisionBatch create(long revision, List<Change> changes, long readBytes) {
    return new RevisionBatch(revision, changes, Math.max(estimateBytes(changes), readBytes));
  }

  private static long estimateBytes(List<Change> changes) {
    long bytes = BATCH_OVERHEAD_BYTES;
    for (Change change : changes) {
      bytes +=
          CHANGE_OVERHEAD_BYTES
              + estimateBytes(change.current())
              + estimateBytes(change.previous());
    }
    return bytes;
  }

  private static long estimateBytes(@Nullable KeyValue kv) {
    return kv == null ? 0 : KEY_VALUE_OVERHEAD_BYTES + kv.getKey().size() + kv.getValue().size();
  }
}
