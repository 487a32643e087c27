package io.tidemark.statemachine.stamp;

import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Finds the places in a history at which a given time may have come. Reads of the past and restores
 * from an archive both use this rule.
 *
 * <p>The changes form runs that are alternately at or before the time, and after it. The start of
 * each later run is a candidate, as is the end of the history after an earlier run. There are
 * several only if a clock went back, and the time is then ambiguous. So that one clock that is
 * briefly wrong by a year does not make that whole year ambiguous, two kinds of times do not count:
 * those far in the future, and those of an {@linkplain #isOutlier outlier}.
 *
 * <p>Takes constant memory. Not thread-safe.
 *
 * @param <P> identifies the place before a change
 */
public final class TimeSearch<P> {
  private static final int MAX_CANDIDATES = 8;
  private static final int OUTLIER_FACTOR = 10;

  /** The clock that tells the present may itself be behind. */
  private static final long FUTURE_MARGIN_MILLIS = 3_600_000;

  private final long timeMillis;
  private final long nowMillis;
  private final List<P> candidates = new ArrayList<>();
  private boolean isTruncated;

  private long previousMillis = Long.MIN_VALUE / 2; // before every time, without an overflow
  private long beforeRunMillis;

  /** How near the current run comes to the time; 0 if it cannot be an outlier. */
  private long runDistance;

  /** The place after the last earlier run, until it is known whether it is a candidate. */
  private @Nullable P pending;

  /**
   * Starts a search.
   *
   * @param nowMillis the present, in milliseconds since the epoch like all times
   */
  public TimeSearch(long timeMillis, long nowMillis) {
    this.timeMillis = timeMillis;
    this.nowMillis = nowMillis;
  }

  /** Adds the next change. Of ordered changes within a run, the first and the last suffice. */
  public void add(P position, long changeMillis) {
    boolean wasLater = previousMillis > timeMillis;
    long millis = LogDigest.timeAfter(previousMillis, changeMillis);
    boolean isLater = millis > timeMillis;
    if (!wasLater && (!isLater || pending == null)) {
      pending = isLater ? position : null;
    }
    if (millis > nowMillis + FUTURE_MARGIN_MILLIS) {
      return;
    }
    if (isLater != wasLater) {
      boolean isOutlier = isOutlier(millis);
      if (isOutlier) {
        pending = null;
      } else if (wasLater) {
        acceptPending();
      }
      // After an outlier, the run before it goes on.
      runDistance = isOutlier ? 0 : Long.MAX_VALUE;
      beforeRunMillis = previousMillis;
    }
    runDistance = Math.min(runDistance, Math.abs(millis - timeMillis));
    previousMillis = millis;
  }

  /**
   * Returns whether the clock jumped away for the current run and returned: the times on both sides
   * of the run are nearer to the given time than it is, and much nearer to each other.
   */
  private boolean isOutlier(long afterRunMillis) {
    return runDistance > Math.abs(beforeRunMillis - timeMillis)
        && runDistance / OUTLIER_FACTOR
            > Math.abs(afterRunMillis - beforeRunMillis) + LogDigest.CLOCK_TOLERANCE_MILLIS;
  }

  private void acceptPending() {
    P position = pending;
    if (position != null) {
      if (candidates.size() == MAX_CANDIDATES) {
        candidates.remove(MAX_CANDIDATES - 1);
        isTruncated = true;
      }
      candidates.add(position);
      pending = null;
    }
  }

  /**
   * Ends the search, and returns at least one candidate. Of many, it returns the first few and the
   * last.
   *
   * @param end the place after the last change
   */
  public List<P> finish(P end) {
    if (previousMillis <= timeMillis) {
      if (isOutlier(nowMillis)) {
        pending = null;
      } else if (pending == null) {
        pending = end;
      }
    }
    acceptPending();
    return List.copyOf(candidates);
  }

  /** Returns the error message for a finished search with several candidates. */
  public String describeAmbiguity(Function<P, String> describe) {
    return "the time %s is ambiguous, because a clock went back or the members' clocks differ; it can mean %s%s; give a revision instead, with --rev for get, or --to-revision for revert and backup restore"
        .formatted(
            Instant.ofEpochMilli(timeMillis),
            candidates.stream().map(describe).distinct().collect(Collectors.joining(" or ")),
            isTruncated ? ", or others between the last two" : "");
  }
}
