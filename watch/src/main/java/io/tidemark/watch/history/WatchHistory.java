package io.tidemark.watch.history;

import io.tidemark.mvcc.history.EventFilter;
import io.tidemark.mvcc.history.RevisionFragment;
import io.tidemark.mvcc.model.RevisionBatch;
import org.jspecify.annotations.Nullable;

/**
 * What the watch machinery needs to know of the past; the port behind which {@link HistorySource}
 * stands.
 *
 * <p>Thread: any; {@link #openSnapshot()} and everything below it may block on the disk.
 */
public interface WatchHistory {
  /** The newest readable revision. */
  long revision();

  long compactRevision();

  Snapshot openSnapshot();

  /** One consistent state. Used by one thread. */
  interface Snapshot extends AutoCloseable {
    long revision();

    long compactRevision();

    /**
     * The revisions from {@code revision} on, which is not below the compact revision, with their
     * wanted changes.
     */
    BatchIterator readFrom(long revision, EventFilter filter);

    /**
     * Reads the matching changes of {@code revision} from the sub-revision {@code fromSub} on: as
     * many as take {@code maxBytes} of heap, but at least one.
     */
    RevisionFragment readFragment(long revision, int fromSub, EventFilter filter, long maxBytes);

    @Override
    void close();
  }

  /**
   * Ascending revisions, each with all that is wanted of it, be it nothing. One of which too much
   * is wanted comes as {@link RevisionBatch#NOT_LOADED}. Those that changed nothing in the
   * interest's span may be missing.
   */
  interface BatchIterator extends AutoCloseable {
    /** The next revision, or null after the snapshot's last. */
    @Nullable RevisionBatch next();

    @Override
    void close();
  }
}
