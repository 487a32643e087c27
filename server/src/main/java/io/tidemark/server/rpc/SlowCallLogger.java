package io.tidemark.server.rpc;

import com.codahale.metrics.Counter;
import com.codahale.metrics.MetricRegistry;
import com.google.protobuf.MessageLite;
import io.grpc.Grpc;
import io.grpc.Status;
import io.tidemark.clusterconfig.types.GoDuration;
import io.tidemark.statemachine.request.RequestSummary;
import java.time.Duration;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.spi.LoggingEventBuilder;

/**
 * Logs slow calls and reads with etcd's messages, adding the stage that took longest. Values and
 * passwords are never logged. Thread-safe.
 */
public final class SlowCallLogger {

  private static final Logger LOG = LoggerFactory.getLogger(SlowCallLogger.class);

  /**
   * RPCs that may wait indefinitely for another client to release a lock or resign, and so are
   * never logged as slow.
   */
  private static final Set<String> BLOCKING_METHODS =
      Set.of("v3lockpb.Lock/Lock", "v3electionpb.Election/Campaign");

  private final long callThresholdNanos;
  private final long readThresholdNanos;
  private final Counter slowApplies;
  private final RequestMetrics requestMetrics;

  /**
   * Creates the logger.
   *
   * @param callThreshold unary calls that take longer than this are logged
   * @param readThreshold store reads that take longer than this are logged; excludes the call's
   *     other stages
   * @param registry receives the metrics of all timed calls, slow or not
   */
  public SlowCallLogger(Duration callThreshold, Duration readThreshold, MetricRegistry registry) {
    this.callThresholdNanos = callThreshold.toNanos();
    this.readThresholdNanos = readThreshold.toNanos();
    // As in etcd, slow reads and slow applies of Raft entries share one counter.
    this.slowApplies = registry.counter("etcd_server_slow_apply_total");
    this.requestMetrics = new RequestMetrics(registry);
  }

  /**
   * Returns false for methods that are expected to block, such as Lock, whose duration is neither
   * recorded nor logged.
   */
  static boolean isTimed(String method) {
    return !BLOCKING_METHODS.contains(method);
  }

  /** Records a completed call and logs it if it was slow. */
  void onCallCompleted(
      Responder call,
      MessageLite request,
      boolean readOnlyTxn,
      Status status,
      long responseBytes,
      long elapsedNanos,
      CallStage longestStage,
      long longestStageNanos) {
    String method = call.method().getFullMethodName();
    requestMetrics.record(method, readOnlyTxn, status, elapsedNanos);
    if (elapsedNanos <= callThresholdNanos) {
      return;
    }
    warning(request)
        .addKeyValue("time spent", GoDuration.formatMillis(elapsedNanos))
        .addKeyValue("expected-duration", GoDuration.formatMillis(callThresholdNanos))
        .addKeyValue("longest stage", longestStage)
        .addKeyValue("time of that stage", GoDuration.formatMillis(longestStageNanos))
        .addKeyValue("remote", call.attributes().get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR))
        .addKeyValue("response type", "/" + method)
        .addKeyValue("response size", responseBytes)
        .addKeyValue("status", status.getCode())
        .log("request stats");
  }

  /** Counts and logs a store read if it was slow. */
  void onRead(long nanos, MessageLite request, long responseBytes) {
    if (nanos <= readThresholdNanos) {
      return;
    }
    slowApplies.inc();

    warning(request)
        .addKeyValue("took", GoDuration.formatMillis(nanos))
        .addKeyValue("expected-duration", GoDuration.formatMillis(readThresholdNanos))
        .addKeyValue("prefix", "read-only range ")
        .addKeyValue("response", "size:" + responseBytes)
        .log("apply request took too long");
  }

  private LoggingEventBuilder warning(MessageLite request) {
    LoggingEventBuilder event = LOG.atWarn();
    String summary = RequestSummary.of(request);
    return summary.isEmpty() ? event : event.addKeyValue("request", summary);
  }
}
