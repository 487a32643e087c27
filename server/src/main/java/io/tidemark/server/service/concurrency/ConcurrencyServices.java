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
  private final WaiterRegistry open = new WaiterRegistry();

  /** The parts of a member that stand in for a client's calls. */
  public record Dependencies(
      Authorizer guard,
      BackendQuota quota,
      AdmissionValidator checks,
      Replica replica,
      ReadHandler reads,
      ReadExecutors lanes,
      LeaseGrantFactory grants) {}

  public ConcurrencyServices(
      Dependencies access, LeaderLossMonitor leaderLoss, ResponseHeaders headers) {
    LocalKvClient steps =
        new LocalKvClient(access, new WaiterExecutor(access.lanes.reserved()), null);
    RequireLeaderCheck gate = access.guard.gate();
    this.lock = new LockService(gate, steps, headers, open);
    this.election = new ElectionService(gate, leaderLoss, steps, headers, open);
  }

  public void register(MethodRegistry methods) {
    lock.register(methods);
    election.register(methods);
  }

  /** Ends the calls that wait for their turn. To be closed before the replica. */
  @Override
  public void close() {
    open.close();
  }
}
