package io.tidemark.it.differential;

import com.google.protobuf.InvalidProtocolBufferException;
import io.tidemark.api.etcdserverpb.LeaseGrantRequest;
import io.tidemark.api.etcdserverpb.LeaseGrantResponse;
import io.tidemark.api.etcdserverpb.LeaseRevokeRequest;
import io.tidemark.api.etcdserverpb.LeaseTimeToLiveResponse;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * A real etcd and a cluster of ours, asked the same at the same time.
 *
 * <p>Of ours any member is asked; a question that it answers from what it has goes to the one that
 * is known to have everything.
 */
final class ClusterPair {
  /** Seconds that one cluster may be slower than the other, and one for rounding. */
  private static final long TTL_TOLERANCE_SECONDS = 3;

  private final RawGrpcClient etcd;
  private final List<RawGrpcClient> tidemark;
  private int upToDateMember;

  ClusterPair(RawGrpcClient etcd, List<RawGrpcClient> tidemark) {
    this.etcd = etcd;
    this.tidemark = List.copyOf(tidemark);
  }

  /** Both answers. */
  record ResponsePair(RawResponse etcd, RawResponse tidemark) {
    /** Whether they are the same as far as two clusters' answers can be. */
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
      throw new AssertionError("a fresh lease cannot be revoked: " + revoked);
    }
  }

  private static LeaseGrantResponse parseGrant(RawResponse granted) {
    try {
      return LeaseGrantResponse.parseFrom(granted.messages().get(0));
    } catch (InvalidProtocolBufferException e) {
      throw new AssertionError(e);
    }
  }

  /** Asks both; of ours the given member, unless another one has to answer. */
  ResponsePair send(DifferentialRequest request, int member) {
    int target = request.isLocal() ? upToDateMember : member;
    CompletableFuture<RawResponse> etcdResponse = etcd.send(request);
    RawResponse tidemarkResponse = tidemark.get(target).send(request).join();
    if (tidemarkResponse.isOk() && !request.isLocal()) {
      upToDateMember = target;
    }
    return new ResponsePair(etcdResponse.join(), tidemarkResponse);
  }
}
