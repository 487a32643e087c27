package io.tidemark.watch.history;

import io.tidemark.mvcc.ReadView;
import io.tidemark.mvcc.history.EventFilter;
import io.tidemark.mvcc.history.RevisionFragment;
import io.tidemark.mvcc.model.RevisionBatch;
import org.jspecify.annotations.Nullable;

/**
 * The watch module's interface to the revision history. {@link MvccWatchHistory} implements it over
 * a {@link HistorySource}.
 *
 * <p>Thread-safe. {@link #openSnapshot()} and the methods of a snapshot may block on disk I/O.
 */
public interface WatchHistory {
  /** Returns the latest readable revision. */
  long revision();

  long compactRevision();

  Snapshot openSnapshot();

  /** Keeps what a view of the store can read, for a bounded time. Does not block. */
  Pin pin(ReadView view);

  /** History that stays readable until it is closed or expires. Thread-safe; never blocks. */
  interface Pin extends AutoCloseable {
    long compactRevision();

    boolean isExpired();

    /** Opens a snapshot, or returns null if the pin has expired. */
    @Nullable Snapshot open();

    @Override
    void close();
  }

  /** A consistent view of the history. Not thread-safe. */
  interface Snapshot extends AutoCloseable {
    long revision();

    long compactRevision();

    /**
     * Iterates over the matching changes from {@code revision} on, which must not be below the
     * compact revision.
     *
     * @param maxRevisionBytes the heap limit for one revision, including its encoded events
     */
    BatchIterator readFrom(long revision, EventFilter filter, long maxRevisionBytes);

    /**
     * Reads the matching changes of {@code revision} from sub-revision {@code fromSub} on: as many
     * as fit into {@code maxBytes} of heap, but at least one.
     */
    RevisionFragment readFragment(long revision, int fromSub, EventFilter filter, long maxBytes);

    @Override
    void close();
  }

  /**
   * Iterates over revisions in ascending order. Each batch holds all matching changes of its
   * revision and may be empty. A revision whose matches exceed the memory limit is returned as
   * {@link RevisionBatch#NOT_LOADED}. Revisions with no change in the filter's key range may be
   * skipped.
   */
  interface BatchIterator extends AutoCloseable {
    /** Returns the next revision, or null after the snapshot's last revision. */
    @Nullable RevisionBatch next();

    @Override
    void close();
  }
}
