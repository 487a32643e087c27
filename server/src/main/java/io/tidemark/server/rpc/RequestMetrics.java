package io.tidemark.server.rpc;

import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.AuthGrpc;
import io.tidemark.raftcore.metrics.BucketHistogram;
import io.tidemark.raftcore.metrics.OperationHistograms;
import io.tidemark.server.metrics.Scrape;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;

/**
 * Records etcd's metrics for unary requests, by request type, on the member that received the
 * request. Thread-safe.
 */
public final class RequestMetrics {
  private static final String AUTH_METHOD_PREFIX = "etcdserverpb.Auth/";
  private static final String PROMOTE_METHOD = "etcdserverpb.Cluster/MemberPromote";
  private static final Map<String, String> TYPE_BY_METHOD = types();

  private final OperationHistograms operationHistograms =
      new OperationHistograms(() -> BucketHistogram.exponential(0.001, 2, 14));
  private final LongAdder promotions = new LongAdder();

  /** Keyed by etcd error message or gRPC code, so the cardinality is bounded. */
  private final Map<String, Long> failedPromotions = new ConcurrentHashMap<>();

  RequestMetrics() {}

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
      promotions.increment();
    } else if (method.equals(PROMOTE_METHOD)) {
      failedPromotions.merge(reason(status), 1L, Long::sum);
    }
  }

  private static String reason(Status status) {
    return Arrays.stream(EtcdError.values())
        .map(EtcdError::message)
        .filter(message -> message.equals(status.getDescription()))
        .findAny()
        .orElse(status.getCode().name());
  }

  /** Adds the current samples to {@code out}. */
  public void addTo(Scrape out) {
    out.add("etcd_server_request_duration_seconds", "type", operationHistograms);
    out.add("etcd_server_learner_promote_successes", (double) promotions.sum());
    failedPromotions.forEach(
        (reason, count) ->
            out.add("etcd_server_learner_promote_failures", (double) count, "Reason", reason));
  }
}
