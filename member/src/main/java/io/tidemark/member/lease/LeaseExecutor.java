package io.tidemark.member.lease;

import java.util.concurrent.Executor;

/**
 * The single thread to which a {@link Lessor} is confined. Tasks may be submitted from any thread
 * and are dropped after shutdown.
 */
interface LeaseExecutor extends Executor {
  /** Arranges for a call of {@link Lessor#tick} within {@link Lessor#TICK_MILLIS}. */
  void requestTick();

  /** Runs a task after a delay of {@code nanos} nanoseconds. */
  void schedule(Runnable task, long nanos);
}
