package io.tidemark.member.apply;

import com.google.protobuf.ByteString;
import io.tidemark.clusterconfig.types.GoDuration;
import io.tidemark.member.propose.WriteMetrics;
import io.tidemark.statemachine.command.EntrySummary;
import java.time.Duration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Records apply latency and logs slow entries with etcd's message. The clock is read outside the
 * state machine, never inside it. Confined to the apply thread, except for {@link #enableLogging}.
 */
public final class ApplyLatencyRecorder {
  private static final Logger LOG = LoggerFactory.getLogger(ApplyLatencyRecorder.class);

  private final WriteMetrics metrics;
  private final Duration slowThreshold;

  private volatile boolean loggingEnabled;

  /**
   * Creates a recorder.
   *
   * @param slowThreshold entries that take longer than this to apply are logged
   */
  public ApplyLatencyRecorder(WriteMetrics metrics, Duration slowThreshold) {
    this.metrics = metrics;
    this.slowThreshold = slowThreshold;
  }

  /** Enables logging of slow entries. It is off during startup, when every entry is slow. */
  public void enableLogging() {
    loggingEnabled = true;
  }

  /** Records that an entry was applied between two {@link System#nanoTime} readings. */
  public void record(ByteString entry, long index, long startNanos, long endNanos) {
    long nanos = endNanos - startNanos;
    metrics.recordApplied(nanos);
    if (nanos <= slowThreshold.toNanos()) {
      return;
    }
    metrics.recordSlowApply();
    if (loggingEnabled) {
      LOG.atWarn()
          .addKeyValue("took", GoDuration.formatMillis(nanos))
          .addKeyValue("expected-duration", GoDuration.formatMillis(slowThreshold.toNanos()))
          .addKeyValue("index", index)
          .addKeyValue("request", EntrySummary.of(entry))
          .log("apply request took too long");
    }
  }
}
