package io.tidemark.server.service.concurrency;

import io.tidemark.server.request.Authorizer;
import io.tidemark.server.request.BackendQuota;
import io.tidemark.server.request.LeaderLossMonitor;
import io.tidemark.server.request.ReadExecutors;
import io.tidemark.server.request.ReadHandler;
import io.tidemark.server.request.Replica;
import io.tidemark.server.request.RequireLeaderCheck;
import io.tidemark.server.request.ResponseHeaders;
import io.tidemark.server.rpc.MethodRegistry;
import io.tidemark.server.service.lease.LeaseGrantFactory;
import io.tidemark.statemachine.request.AdmissionValidator;

/** Builds the lock and the election service of a member. */
public final class ConcurrencyServices implements AutoCloseable {
  private final LockService lock;
  private final ElectionService election;
  private final WaiterRegistry waiters = new WaiterRegistry();

  /** The parts of a member that stand in for a client's calls. */
  public record Dependencies(
      Authorizer authorizer,
      BackendQuota quota,
      AdmissionValidator validator,
      Replica replica,
      ReadHandler readHandler,
      ReadExecutors readExecutors,
      LeaseGrantFactory grants) {}

  public ConcurrencyServices(
      Dependencies dependencies,
      LeaderLossMonitor leaderLossMonitor,
      ResponseHeaders responseHeaders) {
    LocalKvClient client =
        new LocalKvClient(
            dependencies, new WaiterExecutor(dependencies.readExecutors.reservedScans()), null);
    RequireLeaderCheck requireLeader = dependencies.authorizer.requireLeader();
    this.lock = new LockService(requireLeader, client, responseHeaders, waiters);
    this.election =
        new ElectionService(requireLeader, leaderLossMonitor, client, responseHeaders, waiters);
  }

  public void register(MethodRegistry methodRegistry) {
    lock.register(methodRegistry);
    election.register(methodRegistry);
  }

  /** Ends the calls that wait for their turn. To be closed before the replica. */
  @Override
  public void close() {
    waiters.close();
  }
}
