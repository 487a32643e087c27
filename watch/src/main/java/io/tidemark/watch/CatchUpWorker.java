package io.tidemark.watch;

import io.tidemark.watch.runtime.WorkerLoop;

/** Reads the past for watchers that are behind, one stretch per turn. Thread: cursor. */
final class CatchUpWorker implements WorkerLoop.Worker {
  private final CatchUpQueue handoff;
  private final Runnable onDone;

  CatchUpWorker(CatchUpQueue handoff, Runnable onDone) {
    this.handoff = handoff;
    this.onDone = onDone;
  }

  @Override
  public int doWork() {
    CatchUpTask job = handoff.take();
    if (job == null) {
      return 0;
    }
    job.run();
    handoff.done(job);
    onDone.run();
    return 1;
  }

  @Override
  public long idleNanos() {
    return Long.MAX_VALUE;
  }
}
