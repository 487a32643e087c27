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
  private final List<RawGrpcClient> ours;
  private int upToDate;

  ClusterPair(RawGrpcClient etcd, List<RawGrpcClient> ours) {
    this.etcd = etcd;
    this.ours = List.copyOf(ours);
  }

  /** Both answers. */
  record ResponsePair(RawResponse etcd, RawResponse ours) {
    /** Whether they are the same as far as two clusters' answers can be. */
    boolean agree(DifferentialRequest ask) {
      DifferentialRpc call = ask.call();
      boolean chosenId =
          ask.request() instanceof LeaseGrantRequest grant && grant.getID() == 0 && ours.isOk();
      return ResponseNormalizer.of(call, chosenId ? withoutId(etcd) : etcd)
              .equals(ResponseNormalizer.of(call, chosenId ? withoutId(ours) : ours))
          && (call != DifferentialRpc.LEASE_TIME_TO_LIVE
              || Math.abs(ttl(etcd) - ttl(ours)) <= TTL_TOLERANCE_SECONDS);
    }

    private static RawResponse withoutId(RawResponse granted) {
      return granted.isOk()
          ? granted.with(List.of(grant(granted).toBuilder().clearID().build().toByteString()))
          : granted;
    }

    private static long ttl(RawResponse reply) {
      try {
        return reply.isOk()
            ? LeaseTimeToLiveResponse.parseFrom(reply.messages().get(0)).getTTL()
            : 0;
      } catch (InvalidProtocolBufferException e) {
        throw new AssertionError(e);
      }
    }
  }

  int size() {
    return ours.size();
  }

  /** Revokes in each cluster the lease that it has just granted. */
  void revoke(ResponsePair granted) {
    revoke(etcd, granted.etcd());
    revoke(ours.get(upToDate), granted.ours());
  }

  private static void revoke(RawGrpcClient member, RawResponse granted) {
    LeaseRevokeRequest request =
        LeaseRevokeRequest.newBuilder().setID(grant(granted).getID()).build();
    RawResponse revoked =
        member.ask(new DifferentialRequest(DifferentialRpc.LEASE_REVOKE, request)).join();
    if (!revoked.isOk()) {
      throw new AssertionError("a fresh lease cannot be revoked: " + revoked);
    }
  }

  private static LeaseGrantResponse grant(RawResponse granted) {
    try {
      return LeaseGrantResponse.parseFrom(granted.messages().get(0));
    } catch (InvalidProtocolBufferException e) {
      throw new AssertionError(e);
    }
  }

  /** Asks both; of ours the given member, unless another one has to answer. */
  ResponsePair ask(DifferentialRequest ask, int member) {
    int asked = ask.isLocal() ? upToDate : member;
    CompletableFuture<RawResponse> theirs = etcd.ask(ask);
    RawResponse our = ours.get(asked).ask(ask).join();
    if (our.isOk() && !ask.isLocal()) {
      upToDate = asked;
    }
    return new ResponsePair(theirs.join(), our);
  }
}
