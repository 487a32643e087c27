package io.tidemark.server.concurrency;

import io.tidemark.server.access.Gate;
import io.tidemark.server.access.Guard;
import io.tidemark.server.access.Headers;
import io.tidemark.server.access.LeaderLoss;
import io.tidemark.server.access.Quota;
import io.tidemark.server.access.ReadLanes;
import io.tidemark.server.access.Reads;
import io.tidemark.server.access.Replica;
import io.tidemark.server.lease.LeaseGrants;
import io.tidemark.server.rpc.Methods;
import io.tidemark.statemachine.request.AdmissionValidator;

/** Builds the lock and the election service of a member. */
public final class ConcurrencyServices implements AutoCloseable {
  private final LockService lock;
  private final ElectionService election;
  private final OpenCalls open = new OpenCalls();

  /** The parts of a member that stand in for a client's calls. */
  public record Access(
      Guard guard,
      Quota quota,
      AdmissionValidator checks,
      Replica replica,
      Reads reads,
      ReadLanes lanes,
      LeaseGrants grants) {}

  public ConcurrencyServices(Access access, LeaderLoss leaderLoss, Headers headers) {
    Steps steps = new Steps(access, new WokenCalls(access.lanes.reserved()), null);
    Gate gate = access.guard.gate();
    this.lock = new LockService(gate, steps, headers, open);
    this.election = new ElectionService(gate, leaderLoss, steps, headers, open);
  }

  public void register(Methods methods) {
    lock.register(methods);
    election.register(methods);
  }

  /** Ends the calls that wait for their turn. To be closed before the replica. */
  @Override
  public void close() {
    open.close();
  }
}
