package io.tidemark.statemachine.stamp;

/**
 * Finds the place in a history at which a given time had come. Reads of the past and restores from
 * an archive both use this rule.
 *
 * <p>That place is before the first change with a later time. After a clock was wrong, the times
 * can pass the given one more than once. The place next to the change with the nearest time then
 * wins, and the first one in a close call. A time in the future is never near. A clock that was
 * ahead or behind for a while therefore does not affect the times before and after that.
 *
 * <p>Not thread-safe.
 */
public final class TimeSearch {
  /** The result if no change is later than the time. */
  public static final long END = Long.MAX_VALUE;

  private final long timeMillis;
  private final long nowMillis;
  private long previousMillis = Long.MIN_VALUE / 2; // before every time, without an overflow
  private long position = END;

  /** Only a place whose distance from the time is at most this replaces the current one. */
  private long maxDistance = Long.MAX_VALUE;

  /**
   * Starts a search.
   *
   * @param nowMillis the present, in milliseconds since the epoch like all times
   */
  public TimeSearch(long timeMillis, long nowMillis) {
    this.timeMillis = timeMillis;
    this.nowMillis = nowMillis;
  }

  /**
   * Adds the next change. Changes that are not next to a place can be left out.
   *
   * @param changePosition identifies the change, as a revision or a log index does
   * @return whether further changes can alter the result
   */
  public boolean add(long changePosition, long changeMillis) {
    if (previousMillis <= timeMillis && timeMillis < changeMillis) {
      boolean isFuture = changeMillis > nowMillis;
      long distance =
          Math.min(
              timeMillis - previousMillis, isFuture ? Long.MAX_VALUE : changeMillis - timeMillis);
      if (distance <= maxDistance) {
        position = changePosition;
        maxDistance = isFuture ? distance : distance - LogDigest.CLOCK_TOLERANCE_MILLIS - 1;
      }
    }
    previousMillis = changeMillis;
    return maxDistance >= 0;
  }

  /**
   * Returns the position of the first change that had not been made at the time, or {@link #END}.
   */
  public long result() {
    return previousMillis <= timeMillis && timeMillis - previousMillis <= maxDistance
        ? END
        : position;
  }
}
