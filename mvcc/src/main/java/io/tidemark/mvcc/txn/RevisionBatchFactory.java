package io.tidemark.mvcc.txn;

import io.tidemark.api.mvccpb.KeyValue;
import io.tidemark.mvcc.model.Change;
import io.tidemark.mvcc.model.KeyRange;
import io.tidemark.mvcc.model.RevisionBatch;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Puts changes together to a batch and accounts for their memory. */
public final class RevisionBatchFactory {
  private static final int BATCH_OVERHEAD_BYTES = 64;
  private static final int CHANGE_OVERHEAD_BYTES = 96;
  private static final int KEY_VALUE_OVERHEAD_BYTES = 64;

  /** More than these are read from the store by who wants them. */
  private static final int MAX_CHANGES = 16_384;

  private RevisionBatchFactory() {}

  /**
   * @param deferredSpan encloses the keys of the revision's deferred deletions; null if it has none
   */
  public static RevisionBatch create(
      long revision, List<WriteEvent> events, @Nullable KeyRange deferredSpan) {
    if (deferredSpan != null) {
      KeyRange span =
          events.isEmpty()
              ? deferredSpan
              : deferredSpan.span(KeyRange.enclosing(events, WriteEvent::key));
      return RevisionBatch.notLoaded(revision, span);
    }
    List<Change> changes = new ArrayList<>(Math.min(events.size(), MAX_CHANGES));
    for (WriteEvent event : events) {
      if (events.size() > MAX_CHANGES || !event.isLoaded()) {
        return RevisionBatch.notLoaded(revision, KeyRange.enclosing(events, WriteEvent::key));
      }
      changes.add(event.toChange());
    }
    return create(revision, changes, 0);
  }

  /**
   * @param readBytes what had to be read for the changes; counts when it is more than they hold
   */
  public static RevisionBatch create(long revision, List<Change> changes, long readBytes) {
    long bytes = BATCH_OVERHEAD_BYTES;
    for (Change change : changes) {
      bytes +=
          CHANGE_OVERHEAD_BYTES
              + estimateBytes(change.current())
              + estimateBytes(change.previous());
    }
    return new RevisionBatch(revision, changes, Math.max(bytes, readBytes));
  }

  private static long estimateBytes(@Nullable KeyValue kv) {
    return kv == null ? 0 : KEY_VALUE_OVERHEAD_BYTES + kv.getKey().size() + kv.getValue().size();
  }
}
