package io.tidemark.tools.chaos.report;

import io.tidemark.tools.chaos.checker.RunRecording;
import io.tidemark.tools.chaos.history.KvOperation;
import io.tidemark.tools.chaos.history.KvResult;
import io.tidemark.tools.chaos.recording.WatchRecording;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;

/** Aggregates a recording into time buckets, indexed from 0. Empty buckets have the value 0. */
final class RunTimeline {
  /** The approximate maximum number of buckets. Each is at least half a second wide. */
  private static final int MAX_BUCKETS = 600;

  private static final long MIN_BUCKET_NANOS = 500_000_000;

  private final RunRecording runRecording;
  private final long bucketNanos;
  private final int bucketCount;

  RunTimeline(RunRecording runRecording) {
    this.runRecording = runRecording;
    long length = Math.max(1, runRecording.endNanos() - runRecording.startNanos());
    this.bucketNanos = Math.max(MIN_BUCKET_NANOS, length / MAX_BUCKETS);
    this.bucketCount = (int) (length / bucketNanos) + 1;
  }

  double lengthSeconds() {
    return bucketCount * bucketSeconds();
  }

  /** Returns the time in the middle of each bucket, in seconds. */
  double[] bucketMidpoints() {
    return IntStream.range(0, bucketCount).mapToDouble(i -> (i + 0.5) * bucketSeconds()).toArray();
  }

  double bucketSeconds() {
    return bucketNanos / 1e9;
  }

  /** Returns the bucket that contains a time, clamped to the valid range. */
  int bucketOf(long nanos) {
    long index = (nanos - runRecording.startNanos()) / bucketNanos;
    return (int) Math.max(0, Math.min(bucketCount - 1, index));
  }

  /** Returns a time in seconds since the start of the run, clamped to the run. */
  double seconds(long nanos) {
    return Math.max(0, Math.min(lengthSeconds(), (nanos - runRecording.startNanos()) / 1e9));
  }

  /** Returns, per bucket, the operations per second that completed with the given outcome. */
  double[] rate(Kind kind) {
    double[] rate = new double[bucketCount];
    for (KvOperation kvOperation : runRecording.operations()) {
      if (Kind.of(kvOperation.result()) == kind) {
        rate[bucketOf(kvOperation.endNanos())] += 1 / bucketSeconds();
      }
    }
    return rate;
  }

  /** The outcome of an operation. */
  enum Kind {
    CHANGED,
    READ,
    UNKNOWN,
    REJECTED;

    static Kind of(KvResult kvResult) {
      return kvResult.accept(
          new KvResult.Visitor<>() {
            @Override
            public Kind success(KvResult.Success success) {
              return success.changed() ? CHANGED : READ;
            }

            @Override
            public Kind rejected(KvResult.Rejected rejected) {
              return REJECTED;
            }

            @Override
            public Kind unknown(KvResult.Unknown unknown) {
              return UNKNOWN;
            }
          });
    }
  }

  /** Returns, per bucket, the given latency quantile in milliseconds. */
  double[] latency(double quantile) {
    List<List<Double>> all = new ArrayList<>();
    for (int i = 0; i < bucketCount; i++) {
      all.add(new ArrayList<>());
    }
    for (KvOperation kvOperation : runRecording.operations()) {
      all.get(bucketOf(kvOperation.endNanos()))
          .add((kvOperation.endNanos() - kvOperation.startNanos()) / 1e6);
    }
    double[] latency = new double[bucketCount];
    for (int i = 0; i < bucketCount; i++) {
      double[] sorted = all.get(i).stream().mapToDouble(Double::doubleValue).sorted().toArray();
      latency[i] = sorted.length == 0 ? 0 : sorted[(int) (quantile * (sorted.length - 1))];
    }
    return latency;
  }

  /**
   * Returns, per bucket, the maximum delay in milliseconds from a write's acknowledgement until the
   * member delivered its event.
   */
  double[] watchLag(int member) {
    Map<Long, Long> acknowledged = new HashMap<>();
    for (KvOperation kvOperation : runRecording.operations()) {
      kvOperation
          .result()
          .success()
          .filter(KvResult.Success::changed)
          .ifPresent(success -> acknowledged.put(success.revision(), kvOperation.endNanos()));
    }
    double[] lag = new double[bucketCount];
    for (WatchRecording watchRecording : runRecording.watchRecordings()) {
      if (watchRecording.member() == member
          && watchRecording.purpose() == WatchRecording.Purpose.EVENT_LOG) {
        for (WatchRecording.TimedResponse timedResponse : watchRecording.timedResponses()) {
          int bucket = bucketOf(timedResponse.nanos());
          timedResponse.response().getEventsList().stream()
              .map(event -> acknowledged.get(event.getKv().getModRevision()))
              .filter(ackNanos -> ackNanos != null)
              .mapToDouble(ackNanos -> (timedResponse.nanos() - ackNanos) / 1e6)
              .forEach(millis -> lag[bucket] = Math.max(lag[bucket], millis));
        }
      }
    }
    return lag;
  }
}
