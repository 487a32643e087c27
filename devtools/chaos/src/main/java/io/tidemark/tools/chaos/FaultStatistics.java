package io.tidemark.tools.chaos;

import io.tidemark.tools.chaos.checker.RunRecording;
import io.tidemark.tools.chaos.history.KvOperation;
import io.tidemark.tools.chaos.history.KvResult;
import io.tidemark.tools.chaos.nemesis.FaultKind;
import io.tidemark.tools.chaos.nemesis.FaultRecord;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/** Computes failover, recovery and write outage times for each fault kind. */
final class FaultStatistics {
  private FaultStatistics() {}

  /**
   * The statistics of one fault kind. Each is null if there are no samples.
   *
   * @param failoverMillis the time until another member became leader
   * @param recoveryMillis the time from healing until all members were ready
   * @param writeOutageMillis the longest interval without an acknowledged write between injection
   *     and recovery
   */
  record Row(
      FaultKind kind,
      int count,
      @Nullable MinMedianMax failoverMillis,
      @Nullable MinMedianMax recoveryMillis,
      @Nullable MinMedianMax writeOutageMillis) {}

  static List<Row> of(RunRecording runRecording) {
    long[] acknowledged =
        runRecording.operations().stream()
            .filter(o -> o.result().success().filter(KvResult.Success::changed).isPresent())
            .mapToLong(KvOperation::endNanos)
            .sorted()
            .toArray();
    Map<FaultKind, List<FaultRecord>> byKind = new EnumMap<>(FaultKind.class);
    runRecording
        .faults()
        .forEach(f -> byKind.computeIfAbsent(f.scheduled().kind(), k -> new ArrayList<>()).add(f));
    List<Row> rows = new ArrayList<>();
    byKind.forEach(
        (kind, faults) ->
            rows.add(
                new Row(
                    kind,
                    faults.size(),
                    summarize(faults, FaultRecord::failoverMillis),
                    summarize(faults, FaultRecord::recoveryMillis),
                    summarize(faults, f -> outage(f, acknowledged)))));
    return rows;
  }

  /** Summarizes the values that are not negative. */
  private static @Nullable MinMedianMax summarize(
      List<FaultRecord> faults, ToLongFunction<FaultRecord> millis) {
    List<Double> samples =
        faults.stream().mapToLong(millis).filter(m -> m >= 0).asDoubleStream().boxed().toList();
    return samples.isEmpty() ? null : MinMedianMax.of(samples);
  }

  private static long outage(FaultRecord fault, long[] acknowledged) {
    long end = Math.max(fault.readyNanos(), fault.healedNanos());
    long last = fault.startNanos();
    long worst = 0;
    int from = Arrays.binarySearch(acknowledged, fault.startNanos());
    for (int i = from < 0 ? -from - 1 : from; i < acknowledged.length; i++) {
      worst = Math.max(worst, Math.min(acknowledged[i], end) - last);
      last = acknowledged[i];
      if (last >= end) {
        break;
      }
    }
    return worst / 1_000_000;
  }
}
