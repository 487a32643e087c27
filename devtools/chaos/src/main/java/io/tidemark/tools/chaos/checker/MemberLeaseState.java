package io.tidemark.tools.chaos.checker;

import com.google.protobuf.ByteString;
import io.tidemark.api.etcdserverpb.LeaseGrpc;
import io.tidemark.api.etcdserverpb.LeaseLeasesRequest;
import io.tidemark.api.etcdserverpb.LeaseStatus;
import io.tidemark.api.etcdserverpb.LeaseTimeToLiveRequest;
import io.tidemark.tools.client.MemberClient;
import io.tidemark.tools.process.Await;
import io.tidemark.tools.process.TimeoutScale;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * One lease as reported by one member at the end of a run. Times are {@link System#nanoTime}
 * values.
 *
 * @param member the member's index
 * @param id the lease ID
 * @param grantedTtlSeconds the TTL that the lease was granted with
 * @param remainingTtlSeconds the remaining TTL, rounded down
 * @param keys the attached keys, sorted and separated by spaces
 * @param startNanos the time just before the {@code LeaseTimeToLive} request
 * @param endNanos the time just after its response
 */
public record MemberLeaseState(
    int member,
    long id,
    long grantedTtlSeconds,
    long remainingTtlSeconds,
    String keys,
    long startNanos,
    long endNanos) {
  /** Reads all leases of a member. No client may modify leases concurrently. Blocks. */
  public static List<MemberLeaseState> of(int member, MemberClient client) {
    return ids(client).stream().map(id -> of(member, client, id)).toList();
  }

  /** Returns the IDs of a member's leases after it has applied all committed entries. Blocks. */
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

  /** Formats keys as in {@link #keys}. */
  static String joinKeys(Stream<ByteString> keys) {
    return keys.map(ByteString::toStringUtf8).sorted().collect(Collectors.joining(" "));
  }

  private static LeaseGrpc.LeaseBlockingStub stub(MemberClient client) {
    return LeaseGrpc.newBlockingStub(client.channel())
        .withDeadlineAfter(TimeoutScale.scale(MemberClient.DEFAULT_TIMEOUT));
  }
}
