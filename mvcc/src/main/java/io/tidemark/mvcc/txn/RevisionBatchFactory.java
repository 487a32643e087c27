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
  private static final int BATCH_BYTES = 64;
  private static final int CHANGE_BYTES = 96;
  private static final int PAIR_BYTES = 64;

  /** More than these are read from the store by who wants them. */
  private static final int CHANGES_MAX = 16_384;

  private RevisionBatchFactory() {}

  public static RevisionBatch batch(long revision, List<WriteEvent> events) {
    List<Change> changes = new ArrayList<>(Math.min(events.size(), CHANGES_MAX));
    for (WriteEvent event : events) {
      if (events.size() > CHANGES_MAX || !event.isHeld()) {
        return RevisionBatch.notHeld(revision, KeyRange.around(events, WriteEvent::key));
      }
      changes.add(event.toChange());
    }
    return batch(revision, changes, 0);
  }

  /**
   * @param readBytes what had to be read for the changes; counts when it is more than they hold
   */
  public static RevisionBatch batch(long revision, List<Change> changes, long readBytes) {
    long bytes = BATCH_BYTES;
    for (Change change : changes) {
      bytes += CHANGE_BYTES + bytes(change.current()) + bytes(change.previous());
    }
    return new RevisionBatch(revision, changes, Math.max(bytes, readBytes));
  }

  private static long bytes(@Nullable KeyValue pair) {
    return pair == null ? 0 : PAIR_BYTES + pair.getKey().size() + pair.getValue().size();
  }
}
