package io.tidemark.mvcc.compaction;

/**
 * Observes the write batches of physical compaction. Called on the compaction thread with no lock
 * held. An exception thrown by the listener fails the store.
 */
public interface CompactionListener {
  /** A listener that does nothing. */
  CompactionListener NONE = new CompactionListener() {};

  /**
   * Called before a batch is written.
   *
   * @param last whether the batch records the compaction as finished
   */
  default void beforeBatch(boolean last) {}

  /**
   * Called after a batch is written, before requests that wait for the compaction are notified.
   *
   * @param last whether the batch recorded the compaction as finished
   */
  default void afterBatch(boolean last) {}
}
