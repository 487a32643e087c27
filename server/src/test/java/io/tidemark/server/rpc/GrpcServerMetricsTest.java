package io.tidemark.server.rpc;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.codahale.metrics.MetricRegistry;
import io.grpc.Metadata;
import io.grpc.Status;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.WatchGrpc;
import io.tidemark.common.metrics.LabeledMetric;
import org.junit.jupiter.api.Test;

final class GrpcServerMetricsTest {
  private final MetricRegistry registry = new MetricRegistry();
  private final GrpcServerMetrics metrics = new GrpcServerMetrics(registry, false);

  private long handled(String code) {
    return LabeledMetric.counters(registry, "grpc_server_handled_total")
        .labels("etcdserverpb.Watch", "Watch", "bidi_stream", code)
        .getCount();
  }

  private void end(Status status) {
    metrics
        .newServerStreamTracer(WatchGrpc.getWatchMethod().getFullMethodName(), new Metadata())
        .streamClosed(status);
  }

  /** Matches etcd, whose alerting rules ignore Canceled but count Unavailable as a failure. */
  @Test
  void countsClientDisconnectAsCanceled() {
    metrics.register(WatchGrpc.getWatchMethod());
    end(Status.UNAVAILABLE.withDescription("connection terminated for unknown reason"));
    end(Status.CANCELLED);
    assertEquals(2, handled("Canceled"));
    assertEquals(0, handled("Unavailable"));
    end(Status.UNAVAILABLE.withDescription(EtcdError.NO_LEADER.message()));
    assertEquals(1, handled("Unavailable"));
  }
}
