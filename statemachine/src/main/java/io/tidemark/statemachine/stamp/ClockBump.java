package io.tidemark.statemachine.stamp;

import com.google.protobuf.ByteString;
import io.tidemark.mvcc.ReadView;
import io.tidemark.mvcc.model.SystemTable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * Chooses the revision at which a restored or recovered cluster starts. Its data cannot tell which
 * revisions an earlier restore of the same data has used. The clock can: no cluster creates a
 * revision per microsecond, so one that started at {@link #revisionAt} stays behind the clock.
 *
 * <p>A restored store keeps its bump in the META table until the first entry that has a time, so
 * that all members use the same time. Only stores from feature level 2 on have that row.
 *
 * @param known the clock is used only if it is above this revision
 * @param fallback the revision to start at otherwise. It is no lower bound, because a cluster that
 *     starts ahead of the clock would share its revisions with the next restore. It equals a {@code
 *     known} above 0 if the user has chosen it. Otherwise, callers check the clock with {@link
 *     #requireClock}, and the fallback only keeps apply defined if that clock is then set back.
 */
public record ClockBump(long known, long fallback) {
  /** More revisions than a cluster creates between its last backup and its loss. */
  public static final long MARGIN = 1_000_000_000;

  /** The bump for data of which nothing is known but its own revision. */
  public static final ClockBump DEFAULT = new ClockBump(0, 0);

  /** The key of the row in the META table. */
  public static final ByteString KEY = ByteString.copyFromUtf8("clock_bump");

  private static final long EPOCH_MILLIS = Instant.parse("2026-01-01T00:00:00Z").toEpochMilli();

  /** Revisions stay below 2^53, so that they are exact in JavaScript and in metrics. */
  private static final long END_MILLIS = Instant.parse("2226-01-01T00:00:00Z").toEpochMilli();

  public ClockBump {
    if (known < 0 || fallback < known) {
      throw new IllegalArgumentException("invalid bump: " + known + ", " + fallback);
    }
  }

  /** Returns the microseconds since the start of 2026, or 0 for a time that cannot be right. */
  public static long revisionAt(long timeMillis) {
    return timeMillis < EPOCH_MILLIS || timeMillis >= END_MILLIS
        ? 0
        : (timeMillis - EPOCH_MILLIS) * 1000;
  }

  /** Returns the revision to which a store at {@code revision} skips, which is always higher. */
  public long target(long revision, long timeMillis) {
    long clock = revisionAt(timeMillis);
    return clock > Math.max(known, revision)
        ? clock
        : Math.max(fallback, Math.addExact(revision, MARGIN));
  }

  /** Returns whether the bump relies on the clock, because the user has chosen no amount. */
  public boolean needsClock() {
    return known == 0 || known < fallback;
  }

  /**
   * Refuses an automatic bump that could not use the clock. Every restore of the same data would
   * then start at the same revision.
   *
   * @param highest the highest revision that clients may have seen
   * @param remedy how to choose an amount instead
   * @throws IOException with a user-facing message
   */
  public static void requireClock(long highest, long timeMillis, String remedy) throws IOException {
    if (revisionAt(timeMillis) <= highest) {
      throw new IOException(
          ("cannot bump the revision automatically: the clock (%s) stands for revision %d, which is"
                  + " not above %d. Correct the clock if it is wrong. Otherwise %s, or more if"
                  + " this data has been restored or recovered before")
              .formatted(
                  Instant.ofEpochMilli(timeMillis), revisionAt(timeMillis), highest, remedy));
    }
  }

  /** Returns the bump that a store has yet to make, or null. Blocks on disk I/O. */
  public static @Nullable ClockBump load(ReadView view) {
    ByteString row = view.tableGet(SystemTable.META, KEY);
    if (row == null) {
      return null;
    }
    ByteBuffer in = row.asReadOnlyByteBuffer();
    return new ClockBump(in.getLong(), in.getLong());
  }

  /** Returns the value of the row. */
  public ByteString encode() {
    return ByteString.copyFrom(
        ByteBuffer.allocate(2 * Long.BYTES).putLong(known).putLong(fallback).flip());
  }
}
