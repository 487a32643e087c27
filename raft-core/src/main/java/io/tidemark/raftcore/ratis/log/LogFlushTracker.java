package io.tidemark.raftcore.ratis.log;

import io.tidemark.raftcore.failpoint.Failpoint;
import java.util.concurrent.CompletableFuture;

/** The flush of the Raft log that is in progress. Written by the log worker, read by any thread. */
public final class LogFlushTracker {
  private volatile CompletableFuture<Void> current = CompletableFuture.completedFuture(null);

  /** The log worker is about to write its buffered entries and fsync them. */
  public void onFlushStarted() {
    current = new CompletableFuture<>();
    Failpoint.BEFORE_SAVE.hit();
  }

  /** The entries are fsynced, and not yet acknowledged. */
  public void onFlushFinished() {
    Failpoint.AFTER_SAVE.hit();
    current.complete(null);
  }

  /** Completes on the log worker when the flush in progress ends; at once if there is none. */
  public CompletableFuture<Void> completion() {
    return current.copy();
  }
}
