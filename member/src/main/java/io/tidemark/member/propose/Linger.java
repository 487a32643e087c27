package io.tidemark.member.propose;

/**
 * How long a busy member gathers writes after an entry: a few times as long as it has recently
 * taken to apply one of its entries and to respond. An entry has a high fixed cost, so a member
 * that is short of CPU time, or whose code is not compiled yet, gets more done with fewer entries.
 * Neither the network nor the log's fsync is part of that time.
 *
 * <p>It follows the median, so a single pause or a large transaction hardly moves it. Belongs to
 * the {@link Proposer}.
 */
final class Linger {
  static final long MIN_NANOS = 2_000_000;
  static final long MAX_NANOS = 100_000_000;

  /** The member's own entries then take up a quarter of its time, which leaves room for others'. */
  static final int FACTOR = 4;

  /** Each entry moves the estimate by at most an eighth. */
  private static final int STEPS = 8;

  private long nanos = MIN_NANOS;

  long nanos() {
    return nanos;
  }

  /** Records the time from the start of an entry's apply until its callers had their results. */
  void record(long localNanos) {
    long step = Math.clamp(FACTOR * localNanos - nanos, -nanos / STEPS, nanos / STEPS);
    nanos = Math.clamp(nanos + step, MIN_NANOS, MAX_NANOS);
  }
}
