package io.tidemark.tools.chaos.report;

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

/** Computes failover, recovery and write outage times for each fault kind. */
final class FaultStatistics {
  private FaultStatistics() {}

  /**
   * The statistics of one fault kind.
   *
   * @param detect the time until another member became leader
   * @param recover the time from healing until all members were ready
   * @param outage the longest interval without an acknowledged write between injection and recovery
   */
  record Row(FaultKind kind, int count, MedianMax detect, MedianMax recover, MedianMax outage) {}

  /** The median and maximum in milliseconds, or -1 if there are no samples. */
  record MedianMax(long median, long worst) {}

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
                    medianMax(faults.stream().mapToLong(FaultRecord::failoverMillis).toArray()),
                    medianMax(faults.stream().mapToLong(FaultRecord::recoveryMillis).toArray()),
                    medianMax(faults.stream().mapToLong(f -> outage(f, acknowledged)).toArray()))));
    return rows;
  }

  private static MedianMax medianMax(long[] millis) {
    long[] samples = Arrays.stream(millis).filter(m -> m >= 0).sorted().toArray();
    return samples.length == 0
        ? new MedianMax(-1, -1)
        : new MedianMax(samples[samples.length / 2], samples[samples.length - 1]);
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
