package io.tidemark.member.lease;

import java.util.function.LongSupplier;

/**
 * This member's estimate of the lease clock, the cluster-wide time in milliseconds against which
 * TTLs are measured. It is the last time recorded in the log plus the real time elapsed since that
 * entry was applied.
 *
 * <p>A new leader resumes from the last logged time, so the time between the old leader's last
 * entry and the new leader's start is not counted. A failover may therefore extend a lease but
 * never shortens one. On the leader, applied entries do not reset the clock, because each reset
 * would subtract that entry's commit latency. Thread-safe.
 */
public final class LeaseClock {
  private final LongSupplier nanoTime;
  private volatile Anchor anchor;
  private boolean isLeader;

  /** Creates a clock that currently reads {@code loggedMillis}. */
  public LeaseClock(LongSupplier nanoTime, long loggedMillis) {
    this.nanoTime = nanoTime;
    this.anchor = new Anchor(loggedMillis, nanoTime.getAsLong());
  }

  /** Returns the time against which lease TTLs are measured, in milliseconds. */
  public long now() {
    Anchor from = anchor;
    return from.clock + (nanoTime.getAsLong() - from.nanos) / 1_000_000;
  }

  /**
   * Returns the reading of the underlying monotonic clock, in nanoseconds from an arbitrary origin.
   */
  long nanos() {
    return nanoTime.getAsLong();
  }

  /**
   * Sets the clock to a time from an applied entry, unless this member is the leader. Called on the
   * apply thread.
   */
  public synchronized void onLoggedTime(long loggedMillis) {
    if (!isLeader) {
      anchor = new Anchor(loggedMillis, nanoTime.getAsLong());
    }
  }

  /**
   * Restarts the clock at {@code loggedMillis} on a new leader; applied entries then no longer
   * reset it. Called once all entries of earlier terms have been applied.
   */
  synchronized void promote(long loggedMillis) {
    isLeader = true;
    anchor = new Anchor(loggedMillis, nanoTime.getAsLong());
  }

  /** Lets applied entries reset the clock again, because this member is no longer the leader. */
  synchronized void demote() {
    isLeader = false;
  }

  private record Anchor(long clock, long nanos) {}
}
