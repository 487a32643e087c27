package io.tidemark.raftcore.propose;

import io.tidemark.api.flow.Flow;
import java.util.HashMap;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * Detects whether some client proposes far fewer bytes than another. Only such a client gains from
 * few bytes in flight. For a single client or equal ones, large batches are better, because they
 * share the cost of an entry. Each priority of a client counts as a client of its own.
 *
 * <p>Guarded by the proposer's lock.
 */
final class LightClientDetector {
  /** A client is light if another proposes more than this multiple of its bytes. */
  private static final int LIGHT_RATIO = 16;

  private static final long PERIOD_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

  /** How long a light client is expected to propose again. */
  private static final long MEMORY_NANOS = TimeUnit.SECONDS.toNanos(10);

  private final Map<Flow, long[]> bytesInPeriod = new HashMap<>();
  private long periodStartNanos;
  private long lastSeenNanos;
  private boolean present;

  /**
   * Records a command. The member's own commands are not recorded, since no client waits for them.
   */
  void record(Flow flow, long bytes, long nowNanos) {
    if (nowNanos - periodStartNanos >= PERIOD_NANOS || bytesInPeriod.isEmpty()) {
      LongSummaryStatistics totals =
          bytesInPeriod.values().stream().mapToLong(total -> total[0]).summaryStatistics();
      if (totals.getCount() > 1 && totals.getMin() * LIGHT_RATIO < totals.getMax()) {
        present = true;
        lastSeenNanos = periodStartNanos;
      }
      present &= nowNanos - lastSeenNanos < MEMORY_NANOS;
      bytesInPeriod.clear();
      periodStartNanos = nowNanos;
    }
    if (!flow.equals(Flow.INTERNAL)) {
      bytesInPeriod.computeIfAbsent(flow, absent -> new long[1])[0] += bytes;
    }
  }

  boolean isPresent() {
    return present;
  }
}
