package io.tidemark.mvcc;

import io.tidemark.mvcc.compaction.HistoryCompactor;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Keeps physical compaction from passing the compact revision that the store had when the hold was
 * taken. The response of a write that is proposed afterwards can then be read from the history,
 * even if a compaction follows the write at once. It must be closed without waiting for a client.
 * Thread-safe; never blocks.
 */
public final class CompactionHold implements AutoCloseable {
  final HistoryCompactor compactor;
  final long revision;
  private final AtomicBoolean closed = new AtomicBoolean();

  CompactionHold(HistoryCompactor compactor) {
    this.compactor = compactor;
    this.revision = compactor.hold();
  }

  boolean isClosed() {
    return closed.get();
  }

  @Override
  public void close() {
    if (!closed.getAndSet(true)) {
      compactor.release(revision);
    }
  }
}
