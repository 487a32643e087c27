package io.tidemark.server.rpc;

import com.codahale.metrics.MetricRegistry;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * The components through which {@link MethodRegistry} passes every call.
 *
 * @param readiness holds back all calls until it opens
 * @param filter checked before a call reaches its handler
 * @param slowCallLogger receives the duration of each unary call
 * @param auditor null without an audit log
 */
public record CallInterceptors(
    ReadinessGate readiness,
    CallFilter filter,
    CallClassifier classifier,
    GrpcServerMetrics grpcMetrics,
    SlowCallLogger slowCallLogger,
    CallTracer tracer,
    @Nullable CallAuditor auditor) {
  /** Returns interceptors that export no metrics, and neither log, trace nor audit a call. */
  public static CallInterceptors unobserved(
      ReadinessGate readiness, CallFilter filter, CallClassifier classifier) {
    MetricRegistry unexported = new MetricRegistry();
    Duration never = Duration.ofNanos(Long.MAX_VALUE);
    return new CallInterceptors(
        readiness,
        filter,
        classifier,
        new GrpcServerMetrics(unexported, false),
        new SlowCallLogger(never, never, unexported),
        CallTracer.DISABLED,
        null);
  }
}
