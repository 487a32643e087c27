package io.tidemark.server.service.concurrency;

import io.tidemark.server.request.LeaderLossMonitor;
import io.tidemark.server.request.ServiceContext;
import io.tidemark.server.rpc.MethodRegistry;
import io.tidemark.server.rpc.Responder;
import io.tidemark.server.service.lease.LeaseGrantFactory;
import io.tidemark.watch.WatchableStore;
import java.util.concurrent.Executor;
import java.util.function.Function;

/** Creates and owns a member's Lock and Election services. */
public final class ConcurrencyServices implements AutoCloseable {
  private final LockService lock;
  private final ElectionService election;
  private final WaiterRegistry waiters = new WaiterRegistry();

  public ConcurrencyServices(
      ServiceContext context,
      LeaderLossMonitor leaderLossMonitor,
      WatchableStore watchableStore,
      LeaseGrantFactory grants) {
    Executor executor = context.readExecutors().scans();
    Function<Responder, LocalKvClient> clients =
        call -> new LocalKvClient(context, watchableStore, grants, executor, call);
    this.lock = new LockService(clients, waiters);
    this.election = new ElectionService(clients, waiters, leaderLossMonitor);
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
