package io.tidemark.server.rpc;

import com.codahale.metrics.Counter;
import com.codahale.metrics.MetricRegistry;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.AuthGrpc;
import io.tidemark.common.metrics.BucketHistogram;
import io.tidemark.common.metrics.LabeledMetric;
import io.tidemark.common.metrics.OperationHistograms;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Records etcd's metrics for unary requests, by request type, on the member that received the
 * request. Thread-safe.
 */
final class RequestMetrics {
  private static final String AUTH_METHOD_PREFIX = "etcdserverpb.Auth/";
  private static final String PROMOTE_METHOD = "etcdserverpb.Cluster/MemberPromote";
  private static final Map<String, String> TYPE_BY_METHOD = types();

  private final OperationHistograms operationHistograms;
  private final Counter promotions;

  /** Labeled with an etcd error message or a gRPC code, so the cardinality is bounded. */
  private final LabeledMetric<Counter> failedPromotions;

  RequestMetrics(MetricRegistry registry) {
    LabeledMetric<BucketHistogram> seconds =
        LabeledMetric.getOrRegister(
            registry,
            "etcd_server_request_duration_seconds",
            () -> BucketHistogram.exponential(0.001, 2, 14),
            "type",
            "success");
    operationHistograms = new OperationHistograms(seconds::labels);
    promotions = registry.counter("etcd_server_learner_promote_successes");
    failedPromotions =
        LabeledMetric.counters(registry, "etcd_server_learner_promote_failures", "Reason");
  }

  private static Map<String, String> types() {
    Map<String, String> types = new HashMap<>();
    List.of("Range", "Put", "DeleteRange", "Txn")
        .forEach(name -> types.put("etcdserverpb.KV/" + name, name));
    types.put("etcdserverpb.KV/Compact", "Compaction");
    types.put("etcdserverpb.Lease/LeaseGrant", "LeaseGrant");
    types.put("etcdserverpb.Lease/LeaseRevoke", "LeaseRevoke");
    types.put("etcdserverpb.Maintenance/Alarm", "Alarm");
    for (MethodDescriptor<?, ?> method : AuthGrpc.getServiceDescriptor().getMethods()) {
      String name = method.getFullMethodName().substring(AUTH_METHOD_PREFIX.length());
      types.put(method.getFullMethodName(), name.startsWith("Auth") ? name : "Auth" + name);
    }
    return Map.copyOf(types);
  }

  void record(String method, boolean readOnlyTxn, Status status, long nanos) {
    String type = readOnlyTxn ? "ReadonlyTxn" : TYPE_BY_METHOD.get(method);
    if (type != null) {
      operationHistograms.observe(type, status.isOk(), nanos);
    } else if (method.equals(PROMOTE_METHOD) && status.isOk()) {
      promotions.inc();
    } else if (method.equals(PROMOTE_METHOD)) {
      failedPromotions.labels(reason(status)).inc();
    }
  }

  private static String reason(Status status) {
    return Arrays.stream(EtcdError.values())
        .map(EtcdError::message)
        .filter(message -> message.equals(status.getDescription()))
        .findAny()
        .orElse(status.getCode().name());
  }
}
