package io.tidemark.mvcc.compaction;

/**
 * Observes the write batches of physical compaction. Called on the compaction thread without a
 * lock; an exception is a fault of the store.
 */
public interface CompactionListener {
  /** Observes nothing. */
  CompactionListener NONE = new CompactionListener() {};

  /**
   * A batch is about to be written.
   *
   * @param last whether it records the compaction as finished
   */
  default void beforeBatch(boolean last) {}

  /**
   * The batch was written; requests that wait for the compaction have not been notified yet.
   *
   * @param last whether it recorded the compaction as finished
   */
  default void afterBatch(boolean last) {}
}
