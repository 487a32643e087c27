package io.tidemark.it.differential;

import io.tidemark.api.etcdserverpb.LeaseGrantRequest;
import io.tidemark.api.etcdserverpb.LeaseKeepAliveRequest;
import io.tidemark.api.etcdserverpb.LeaseLeasesRequest;
import io.tidemark.api.etcdserverpb.LeaseRevokeRequest;
import io.tidemark.api.etcdserverpb.LeaseTimeToLiveRequest;

/**
 * Generates random lease requests. The leases outlive the run, and their TTLs are far apart, so
 * that their order by remaining TTL does not depend on the speed of a cluster.
 */
final class RandomLeaseRequests {
  private static final long MAX_TTL_SECONDS = 9_000_000_000L;

  private final GeneratorState state;

  RandomLeaseRequests(GeneratorState state) {
    this.state = state;
  }

  DifferentialRequest next() {
    return switch (state.nextInt(10)) {
      case 0, 1, 2 -> new DifferentialRequest(DifferentialRpc.LEASE_GRANT, grant(state.lease()));
      case 3, 4 ->
          new DifferentialRequest(
              DifferentialRpc.LEASE_REVOKE,
              LeaseRevokeRequest.newBuilder().setID(state.anyLease()).build());
      case 5, 6 ->
          new DifferentialRequest(
              DifferentialRpc.LEASE_KEEP_ALIVE,
              LeaseKeepAliveRequest.newBuilder().setID(state.anyLease()).build());
      case 7, 8 ->
          new DifferentialRequest(
              DifferentialRpc.LEASE_TIME_TO_LIVE,
              LeaseTimeToLiveRequest.newBuilder()
                  .setID(state.anyLease())
                  .setKeys(state.chancePercent(60))
                  .build());
      default ->
          new DifferentialRequest(
              DifferentialRpc.LEASE_LEASES, LeaseLeasesRequest.getDefaultInstance());
    };
  }

  private LeaseGrantRequest grant(long id) {
    long base = id < 0 ? 20_000 : id == Long.MAX_VALUE ? MAX_TTL_SECONDS - 100 : 10_000;
    long ttl = base + state.nextInt(100);
    return LeaseGrantRequest.newBuilder()
        .setID(id)
        .setTTL(state.chancePercent(10) ? MAX_TTL_SECONDS + 1 + state.nextInt(3) : ttl)
        .build();
  }
}
