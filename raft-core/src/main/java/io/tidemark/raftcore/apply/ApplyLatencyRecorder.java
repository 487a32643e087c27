package io.tidemark.raftcore.apply;

import com.google.protobuf.ByteString;
import io.tidemark.clusterconfig.types.GoDuration;
import io.tidemark.raftcore.metrics.WriteMetrics;
import io.tidemark.statemachine.command.EntrySummary;
import java.time.Duration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Measures how long entries take to be applied, and logs the slow ones with etcd's message. The
 * clock is read around applying, never by it. Thread: apply, but for {@link #enableLogging}.
 */
public final class ApplyLatencyRecorder {
  private static final Logger LOG = LoggerFactory.getLogger(ApplyLatencyRecorder.class);

  private final WriteMetrics metrics;
  private final Duration slowThreshold;

  private volatile boolean loggingEnabled;

  /**
   * @param slowThreshold applying for longer than this is logged
   */
  public ApplyLatencyRecorder(WriteMetrics metrics, Duration slowThreshold) {
    this.metrics = metrics;
    this.slowThreshold = slowThreshold;
  }

  /** From now on slow ones are logged: until then everything in a new process is slow. */
  public void enableLogging() {
    loggingEnabled = true;
  }

  /** An entry was applied between these two times of {@link System#nanoTime}. */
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
