package io.tidemark.raftcore.ratis.log;

import io.tidemark.common.failpoint.Failpoint;
import java.util.concurrent.CompletableFuture;

/**
 * Tracks the Raft log flush (write and fsync) that is in progress. Updated by the log worker;
 * readable from any thread.
 */
public final class LogFlushTracker {
  private volatile CompletableFuture<Void> current = CompletableFuture.completedFuture(null);

  /** Called before the log worker writes its buffered entries and fsyncs them. */
  public void onFlushStarted() {
    current = new CompletableFuture<>();
    Failpoint.BEFORE_SAVE.hit();
  }

  /** Called after the entries are fsynced and before they are acknowledged. */
  public void onFlushFinished() {
    Failpoint.AFTER_SAVE.hit();
    current.complete(null);
  }

  /**
   * Returns a future that completes on the log worker when the current flush ends. It is already
   * complete if no flush is in progress.
   */
  public CompletableFuture<Void> completion() {
    return current.copy();
  }
}
