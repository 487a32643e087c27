package io.tidemark.raftcore.ratis;

import io.tidemark.raftcore.faultpoint.FaultPoint;
import java.util.concurrent.CompletableFuture;

/** The flush of the Raft log that is in progress. Written by the log worker, read by any thread. */
final class LogFlush {
  private volatile CompletableFuture<Void> current = CompletableFuture.completedFuture(null);

  /** The log worker is about to write its buffered entries and fsync them. */
  void started() {
    current = new CompletableFuture<>();
    FaultPoint.BEFORE_SAVE.hit();
  }

  /** The entries are fsynced, and not yet acknowledged. */
  void finished() {
    FaultPoint.AFTER_SAVE.hit();
    current.complete(null);
  }

  /** Completes on the log worker when the flush in progress ends; at once if there is none. */
  CompletableFuture<Void> completion() {
    return current.copy();
  }
}
