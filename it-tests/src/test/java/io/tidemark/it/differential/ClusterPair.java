package io.tidemark.it.differential;

import com.google.protobuf.InvalidProtocolBufferException;
import io.tidemark.api.etcdserverpb.LeaseGrantRequest;
import io.tidemark.api.etcdserverpb.LeaseGrantResponse;
import io.tidemark.api.etcdserverpb.LeaseRevokeRequest;
import io.tidemark.api.etcdserverpb.LeaseTimeToLiveResponse;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * Sends each request to a real etcd and to a Tidemark cluster concurrently.
 *
 * <p>Any Tidemark member may receive a request, except that requests served from local state go to
 * a member that is known to have applied all earlier writes.
 */
final class ClusterPair {
  /** Allows for one cluster being slower than the other, plus one second for rounding. */
  private static final long TTL_TOLERANCE_SECONDS = 3;

  private final RawGrpcClient etcd;
  private final List<RawGrpcClient> tidemark;
  private int upToDateMember;

  ClusterPair(RawGrpcClient etcd, List<RawGrpcClient> tidemark) {
    this.etcd = etcd;
    this.tidemark = List.copyOf(tidemark);
  }

  /** The responses of both clusters to one request. */
  record ResponsePair(RawResponse etcd, RawResponse tidemark) {
    /**
     * Returns whether the responses are equal, apart from cluster-specific IDs, the term, the order
     * of a lease's keys and a small difference in the remaining TTL.
     */
    boolean isEquivalent(DifferentialRequest request) {
      DifferentialRpc rpc = request.rpc();
      boolean serverAssignedId =
          request.message() instanceof LeaseGrantRequest grant
              && grant.getID() == 0
              && tidemark.isOk();
      return ResponseNormalizer.normalize(rpc, serverAssignedId ? withoutId(etcd) : etcd)
              .equals(
                  ResponseNormalizer.normalize(
                      rpc, serverAssignedId ? withoutId(tidemark) : tidemark))
          && (rpc != DifferentialRpc.LEASE_TIME_TO_LIVE
              || Math.abs(ttl(etcd) - ttl(tidemark)) <= TTL_TOLERANCE_SECONDS);
    }

    private static RawResponse withoutId(RawResponse granted) {
      return granted.isOk()
          ? granted.withMessages(
              List.of(parseGrant(granted).toBuilder().clearID().build().toByteString()))
          : granted;
    }

    private static long ttl(RawResponse response) {
      try {
        return response.isOk()
            ? LeaseTimeToLiveResponse.parseFrom(response.messages().get(0)).getTTL()
            : 0;
      } catch (InvalidProtocolBufferException e) {
        throw new AssertionError(e);
      }
    }
  }

  int size() {
    return tidemark.size();
  }

  /** Revokes in each cluster the lease that it has just granted. */
  void revoke(ResponsePair granted) {
    revoke(etcd, granted.etcd());
    revoke(tidemark.get(upToDateMember), granted.tidemark());
  }

  private static void revoke(RawGrpcClient member, RawResponse granted) {
    LeaseRevokeRequest request =
        LeaseRevokeRequest.newBuilder().setID(parseGrant(granted).getID()).build();
    RawResponse revoked =
        member.send(new DifferentialRequest(DifferentialRpc.LEASE_REVOKE, request)).join();
    if (!revoked.isOk()) {
      throw new AssertionError("failed to revoke a newly granted lease: " + revoked);
    }
  }

  private static LeaseGrantResponse parseGrant(RawResponse granted) {
    try {
      return LeaseGrantResponse.parseFrom(granted.messages().get(0));
    } catch (InvalidProtocolBufferException e) {
      throw new AssertionError(e);
    }
  }

  /**
   * Sends the request to both clusters and waits for their responses.
   *
   * @param member the index of the target Tidemark member; ignored if the request {@linkplain
   *     DifferentialRequest#isLocal is local}
   */
  ResponsePair send(DifferentialRequest request, int member) {
    int target = request.isLocal() ? upToDateMember : member;
    CompletableFuture<RawResponse> etcdResponse = etcd.send(request);
    RawResponse tidemarkResponse = tidemark.get(target).send(request).join();
    // A member responds to a keep-alive without waiting until it has applied the log.
    if (tidemarkResponse.isOk()
        && !request.isLocal()
        && request.rpc() != DifferentialRpc.LEASE_KEEP_ALIVE) {
      upToDateMember = target;
    }
    return new ResponsePair(etcdResponse.join(), tidemarkResponse);
  }
}
