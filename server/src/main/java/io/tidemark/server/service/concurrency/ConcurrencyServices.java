package io.tidemark.server.service.concurrency;

import io.tidemark.member.propose.Proposals;
import io.tidemark.server.request.Authorizer;
import io.tidemark.server.request.BackendQuota;
import io.tidemark.server.request.LeaderLossMonitor;
import io.tidemark.server.request.ReadExecutors;
import io.tidemark.server.request.ReadHandler;
import io.tidemark.server.request.ResponseHeaders;
import io.tidemark.server.rpc.MethodRegistry;
import io.tidemark.server.service.lease.LeaseGrantFactory;
import io.tidemark.statemachine.request.AdmissionValidator;
import io.tidemark.watch.WatchableStore;

/** Creates and owns a member's Lock and Election services. */
public final class ConcurrencyServices implements AutoCloseable {
  private final LockService lock;
  private final ElectionService election;
  private final WaiterRegistry waiters = new WaiterRegistry();

  /** The member components that these services use to issue requests on a client's behalf. */
  public record Dependencies(
      Authorizer authorizer,
      BackendQuota quota,
      AdmissionValidator validator,
      Proposals proposals,
      WatchableStore watchableStore,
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
    this.lock = new LockService(client, responseHeaders, waiters);
    this.election = new ElectionService(leaderLossMonitor, client, responseHeaders, waiters);
  }

  public void register(MethodRegistry methodRegistry) {
    lock.register(methodRegistry);
    election.register(methodRegistry);
  }

  /** Fails all waiting Lock and Campaign calls. Must be called before the replica is closed. */
  @Override
  public void close() {
    waiters.close();
  }
}
