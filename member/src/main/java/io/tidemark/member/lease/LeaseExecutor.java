package io.tidemark.member.lease;

/**
 * The single thread to which a {@link Lessor} is confined. Tasks may be submitted from any thread
 * and are dropped after shutdown.
 */
public interface LeaseExecutor {
  /** Runs a task in submission order. */
  void execute(Runnable task);

  /** Runs a task after a delay of {@code nanos} nanoseconds. */
  void schedule(Runnable task, long nanos);
}
