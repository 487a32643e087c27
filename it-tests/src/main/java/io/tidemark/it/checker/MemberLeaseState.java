package io.tidemark.it.checker;

import com.google.protobuf.ByteString;
import io.tidemark.api.etcdserverpb.LeaseGrpc;
import io.tidemark.api.etcdserverpb.LeaseLeasesRequest;
import io.tidemark.api.etcdserverpb.LeaseStatus;
import io.tidemark.api.etcdserverpb.LeaseTimeToLiveRequest;
import io.tidemark.it.client.MemberClient;
import io.tidemark.it.process.Await;
import io.tidemark.it.process.TimeoutScale;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * One lease as one member reports it at the end of a run. Times are of this JVM's monotonic clock.
 *
 * @param member the member's number
 * @param id the lease's ID
 * @param grantedTtlSeconds the TTL that it was granted with
 * @param remainingTtlSeconds the TTL that was left, rounded down
 * @param keys the attached keys, sorted and separated by spaces
 * @param beganNanos just before the {@code LeaseTimeToLive} request
 * @param endedNanos just after its response
 */
public record MemberLeaseState(
    int member,
    long id,
    long grantedTtlSeconds,
    long remainingTtlSeconds,
    String keys,
    long beganNanos,
    long endedNanos) {
  /** Reads all leases of a member while no client changes any. Blocks. */
  public static List<MemberLeaseState> of(int member, MemberClient client) {
    return ids(client).stream().map(id -> of(member, client, id)).toList();
  }

  /** The IDs of a member's leases, once it has applied all that is committed. Blocks. */
  public static List<Long> ids(MemberClient client) {
    // LeaseLeases is serializable: a linearizable read first makes the member catch up.
    Await.until(
        "a linearizable read",
        MemberClient.DEFAULT_TIMEOUT,
        () -> client.get("health").isSuccess());
    return stub(client)
        .leaseLeases(LeaseLeasesRequest.getDefaultInstance())
        .getLeasesList()
        .stream()
        .map(LeaseStatus::getID)
        .toList();
  }

  private static MemberLeaseState of(int member, MemberClient client, long id) {
    long startNanos = System.nanoTime();
    var lease =
        stub(client)
            .leaseTimeToLive(LeaseTimeToLiveRequest.newBuilder().setID(id).setKeys(true).build());
    long endNanos = System.nanoTime();
    return new MemberLeaseState(
        member,
        id,
        lease.getGrantedTTL(),
        lease.getTTL(),
        joinKeys(lease.getKeysList().stream()),
        startNanos,
        endNanos);
  }

  /** Keys in the form of {@link #keys}. */
  static String joinKeys(Stream<ByteString> keys) {
    return keys.map(ByteString::toStringUtf8).sorted().collect(Collectors.joining(" "));
  }

  private static LeaseGrpc.LeaseBlockingStub stub(MemberClient client) {
    return LeaseGrpc.newBlockingStub(client.channel())
        .withDeadlineAfter(TimeoutScale.scale(MemberClient.DEFAULT_TIMEOUT));
  }
}
