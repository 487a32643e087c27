package io.tidemark.member.lease;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.netty.util.collection.LongObjectHashMap;
import io.netty.util.collection.LongObjectMap;
import io.tidemark.statemachine.lease.Lease;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Knows when leases expire and when they need a checkpoint, for one term of a leader. Times are in
 * milliseconds since it was promoted. Thread-safe.
 *
 * <p>A lease that the leader has granted or renewed has its TTL from then on. An <i>inherited</i>
 * one has its TTL or its checkpoint from the promotion on, and one election timeout, as in etcd.
 *
 * <p>A checkpoint counts down while a lease is not renewed, across leaders. It starts above the
 * TTL, so that it has no effect on a client that is merely late.
 */
final class LeaseDeadlines {
  /** As in etcd. */
  static final long CHECKPOINT_INTERVAL_MILLIS = TimeUnit.MINUTES.toMillis(5);

  private static final long MIN_CHECKPOINT_INTERVAL_MILLIS = 500;
  private static final long MAX_CHECKPOINTS_PER_MILLI = 10;

  /** A checkpoint has an effect after this time without a renewal, or after half of the TTL. */
  private static final long MAX_GRACE_MILLIS = TimeUnit.MINUTES.toMillis(1);

  private final LongSupplier nanoClock;
  private final long promotedNanos;
  private final long electionMillis;
  private final long inheritedInterval;

  /** Clients choose IDs, and must not be able to make them collide in the maps. */
  private final long keyFactor = ThreadLocalRandom.current().nextLong() | 1;

  @GuardedBy("this")
  private final LongObjectMap<Long> renewedAt = new LongObjectHashMap<>(8, 0.75f);

  /** The checkpoints with which leases were inherited, once the table has later ones. */
  @GuardedBy("this")
  private final LongObjectMap<Long> inheritedCheckpoints = new LongObjectHashMap<>(8, 0.75f);

  /** The table may have later grants, which have yet to be started here. */
  @GuardedBy("this")
  private long startedIndex;

  /**
   * Starts a term.
   *
   * @param previousTermMillis if leaders last less than the checkpoint interval, inherited leases
   *     get their checkpoints sooner
   * @param earlierTermMillis the term before that; a single short one, as after a split vote, does
   *     not justify checkpoints at any cost
   */
  LeaseDeadlines(
      LongSupplier nanoClock,
      long electionMillis,
      long previousTermMillis,
      long earlierTermMillis,
      int leases,
      long appliedIndex) {
    this.nanoClock = nanoClock;
    this.promotedNanos = nanoClock.getAsLong();
    this.electionMillis = electionMillis;
    this.startedIndex = appliedIndex;
    long affordable = Math.max(MIN_CHECKPOINT_INTERVAL_MILLIS, leases / MAX_CHECKPOINTS_PER_MILLI);
    long least = Math.max(1, Math.min(affordable, earlierTermMillis / 4));
    this.inheritedInterval =
        Math.min(Math.max(least, previousTermMillis / 4), CHECKPOINT_INTERVAL_MILLIS);
  }

  long now() {
    return TimeUnit.NANOSECONDS.toMillis(nanoClock.getAsLong() - promotedNanos);
  }

  /** Starts the TTL of a lease again. */
  synchronized void renew(long id) {
    renewedAt.put(id * keyFactor, Long.valueOf(now()));
    inheritedCheckpoints.remove(id * keyFactor);
  }

  synchronized void remove(long id) {
    renewedAt.remove(id * keyFactor);
    inheritedCheckpoints.remove(id * keyFactor);
  }

  /** Notes that {@link #renew} has been called for all grants up to an index. */
  synchronized void onStarted(long index) {
    startedIndex = Math.max(startedIndex, index);
  }

  /** Returns the time until which the lease has been promised. */
  long deadline(long id, Lease lease) {
    return deadline(id, lease, 0);
  }

  /**
   * Returns the time at which the lease ends, if it is allowed an additional margin. What an
   * inherited lease gains shrinks with its checkpoint, so that it ends in however short a term.
   */
  synchronized long deadline(long id, Lease lease, long marginMillis) {
    long start = renewedAt(id, lease);
    if (start >= 0) {
      return start + lease.ttlMillis() + marginMillis;
    }
    long checkpoint = inheritedCheckpoint(id, lease);
    long extension = electionMillis + marginMillis;
    return checkpoint < lease.ttlMillis()
        ? checkpoint + Math.min(extension, checkpoint)
        : lease.ttlMillis() + extension;
  }

  /** Returns the time from which the lease needs checkpoints, unless it is renewed. */
  synchronized long firstCheckpointAt(long id, Lease lease) {
    long start = renewedAt(id, lease);
    return start >= 0 ? start + CHECKPOINT_INTERVAL_MILLIS : inheritedInterval;
  }

  /** Returns the time of the checkpoint after one that is taken now. */
  synchronized long nextCheckpointAt(long id, Lease lease) {
    long now = now();
    long interval = Math.max(inheritedInterval, renewedAt(id, lease) < 0 ? now / 2 : now);
    return now + Math.min(interval, CHECKPOINT_INTERVAL_MILLIS);
  }

  /** Returns the checkpoint that the lease should have now. */
  synchronized long takeCheckpoint(long id, Lease lease) {
    long start = renewedAt(id, lease);
    long initial = start >= 0 ? initialCheckpoint(lease) : inheritedCheckpoint(id, lease);
    if (start < 0) {
      inheritedCheckpoints.put(id * keyFactor, Long.valueOf(initial));
    }
    return Math.max(1, initial - (now() - Math.max(0, start)));
  }

  /** Returns -1 for an inherited lease. */
  @GuardedBy("this")
  private long renewedAt(long id, Lease lease) {
    if (lease.grantIndex() > startedIndex) {
      return now();
    }
    Long start = renewedAt.get(id * keyFactor);
    return start == null ? -1 : start;
  }

  @GuardedBy("this")
  private long inheritedCheckpoint(long id, Lease lease) {
    Long saved = inheritedCheckpoints.get(id * keyFactor);
    long checkpoint = saved == null ? lease.checkpointMillis() : saved;
    return checkpoint == Lease.NO_CHECKPOINT ? initialCheckpoint(lease) : checkpoint;
  }

  private static long initialCheckpoint(Lease lease) {
    return lease.ttlMillis() + Math.min(lease.ttlMillis() / 2, MAX_GRACE_MILLIS);
  }
}
