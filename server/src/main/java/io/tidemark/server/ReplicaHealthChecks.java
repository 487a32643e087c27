package io.tidemark.server;

import com.google.protobuf.ByteString;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.AlarmType;
import io.tidemark.common.flow.Flow;
import io.tidemark.common.flow.Limit;
import io.tidemark.common.flow.Priority;
import io.tidemark.member.monitor.StatusReporter;
import io.tidemark.mvcc.ReadView;
import io.tidemark.server.http.monitoring.HealthChecks;
import io.tidemark.server.request.ServiceContext;
import io.tidemark.server.rpc.ReadinessGate;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.RejectedExecutionException;

/** Implements the health checks by performing real reads on the local replica. */
record ReplicaHealthChecks(
    ServiceContext context, StatusReporter statusReporter, ReadinessGate readiness)
    implements HealthChecks {
  private static final ByteString PROBE_KEY = ByteString.copyFromUtf8("health");

  @Override
  public boolean hasLeader() {
    return statusReporter.hadLeaderRecently();
  }

  @Override
  public List<String> alarms() {
    return context.store().alarms().all().stream()
        .map(alarm ->
            alarm.getAlarm() == AlarmType.UNRECOGNIZED ? "UNKNOWN" : alarm.getAlarm().name())
        .toList();
  }

  @Override
  public boolean isApplyStalled() {
    return context.store().watchdog().isStalled();
  }

  @Override
  public boolean isOrdinaryLearner() {
    return !statusReporter.isVoterOrReadReplica();
  }

  @Override
  public CompletionStage<String> serializableRead() {
    try {
      return CompletableFuture.supplyAsync(this::read, context.readExecutors().healthProbes());
    } catch (RejectedExecutionException full) {
      Flow.shared(Priority.NORMAL).client().recordRejection(Limit.PENDING_WORK);
      return CompletableFuture.completedFuture(EtcdError.TOO_MANY_REQUESTS.message());
    }
  }

  @Override
  public CompletionStage<String> linearizableRead() {
    if (hasLeader() && !readiness.isOpen()) {
      return CompletableFuture.completedFuture(ReadinessGate.NOT_READY);
    }
    // ReadIndex succeeds on a leader whose disk has stalled, whereas in etcd it blocks and the
    // probe fails. To match etcd, also wait for the Raft log fsync in progress.
    return context
        .authorizer()
        .readBarrier()
        .thenCombine(
            statusReporter.logFlushed(),
            (failure, flushed) -> flushed ? failure : Optional.of(EtcdError.TIMEOUT))
        .thenCompose(failure ->
            failure.isPresent()
                ? CompletableFuture.completedFuture(failure.get().message())
                : readOnceReady());
  }

  private CompletionStage<String> readOnceReady() {
    return readiness
        .awaitOpen()
        .thenCompose(open ->
            open
                ? readUnlessLoading()
                : CompletableFuture.completedFuture(EtcdError.TIMEOUT.message()));
  }

  private CompletionStage<String> readUnlessLoading() {
    return context.store().completeRevision() == 0
        ? CompletableFuture.completedFuture(EtcdError.STANDBY_LOADING.message())
        : serializableRead();
  }

  private String read() {
    try (ReadView view = context.store().view()) {
      view.get(PROBE_KEY, 0);
      return "";
    } catch (RuntimeException e) {
      return String.valueOf(e.getMessage());
    }
  }
}
