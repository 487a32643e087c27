package io.tidemark.tools.chaos.load;

import com.google.protobuf.ByteString;
import io.grpc.StatusRuntimeException;
import io.tidemark.api.etcdserverpb.LeaseGrantRequest;
import io.tidemark.api.etcdserverpb.LeaseRevokeRequest;
import io.tidemark.api.v3lockpb.LockGrpc;
import io.tidemark.api.v3lockpb.LockRequest;
import io.tidemark.api.v3lockpb.LockResponse;
import io.tidemark.api.v3lockpb.UnlockRequest;
import io.tidemark.tools.client.MemberClient;
import io.tidemark.tools.client.Workload;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;

/**
 * Clients that contend for one lock, retrying failed requests on random members. Each acquisition
 * uses a new long-lived lease and therefore a new key, so neither lease expiry nor a delayed
 * earlier request can delete a holder's key; only a bug can.
 */
public final class LockWorkload extends Workload<LockHoldRecord> {
  /** The lock name, which is the prefix of all its keys. */
  public static final String NAME = "lock/contended";

  private static final ByteString LOCK = ByteString.copyFromUtf8(NAME);
  private static final long FIRST_LEASE = 0x10_0000L;
  private static final long TTL_SECONDS = 36_000;
  private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(5);
  private static final Duration RETRY_DELAY = Duration.ofMillis(100);

  /**
   * One in this many acquisitions holds the lock for 1 to 3 s, so that a hold can span a fault such
   * as a paused member.
   */
  private static final int LONG_HOLD_ONE_IN = 5;

  private final AtomicLong nextLease = new AtomicLong(FIRST_LEASE);
  private final List<MemberClient> members;

  /** Starts the clients. */
  public LockWorkload(List<MemberClient> members, int clients, long seed) {
    this.members = members;
    start("it-contender-", clients, seed, this::lockOnce);
  }

  private void lockOnce(int worker, Random random) {
    long lease = nextLease.getAndIncrement();
    LeaseGrantRequest grant =
        LeaseGrantRequest.newBuilder().setID(lease).setTTL(TTL_SECONDS).build();
    if (attempt(random, client -> client.withTimeout(REQUEST_TIMEOUT).lease().leaseGrant(grant))
        .isEmpty()) {
      sleep(RETRY_DELAY);
      return;
    }
    LockRequest request = LockRequest.newBuilder().setName(LOCK).setLease(lease).build();
    Optional<LockResponse> acquired =
        retryUntilSuccess(random, client -> lockStub(client).lock(request));
    if (acquired.isEmpty()) {
      // The member deletes the key of a timed-out call in the background. Delete it now, so that
      // the store does not change while the final state of the run is recorded.
      ByteString key = ByteString.copyFromUtf8(NAME + "/" + Long.toHexString(lease));
      UnlockRequest unlock = UnlockRequest.newBuilder().setKey(key).build();
      var unused = attempt(random, client -> lockStub(client).unlock(unlock));
      return;
    }
    long startNanos = System.nanoTime();
    boolean holdsLong = random.nextInt(LONG_HOLD_ONE_IN) == 0;
    sleep(Duration.ofMillis(holdsLong ? 1000 + random.nextInt(2000) : 20 + random.nextInt(100)));
    UnlockRequest unlock = UnlockRequest.newBuilder().setKey(acquired.get().getKey()).build();
    long endNanos = System.nanoTime();
    records.add(
        new LockHoldRecord(
            worker,
            acquired.get().getKey().toStringUtf8(),
            acquired.get().getHeader().getRevision(),
            startNanos,
            endNanos));
    if (retryUntilSuccess(random, client -> lockStub(client).unlock(unlock)).isPresent()) {
      LeaseRevokeRequest revoke = LeaseRevokeRequest.newBuilder().setID(lease).build();
      var unused =
          attempt(
              random, client -> client.withTimeout(REQUEST_TIMEOUT).lease().leaseRevoke(revoke));
      sleep(RETRY_DELAY);
    }
  }

  private static LockGrpc.LockBlockingStub lockStub(MemberClient client) {
    return LockGrpc.newBlockingStub(client.channel())
        .withDeadlineAfter(REQUEST_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
  }

  /** Retries a call until it succeeds. Returns empty only if the workload is stopped. */
  private <T> Optional<T> retryUntilSuccess(Random random, Function<MemberClient, T> call) {
    while (!isStopped()) {
      Optional<T> response = attempt(random, call);
      if (response.isPresent()) {
        return response;
      }
      sleep(RETRY_DELAY);
    }
    return Optional.empty();
  }

  private <T> Optional<T> attempt(Random random, Function<MemberClient, T> call) {
    MemberClient client = members.get(random.nextInt(members.size()));
    client.resetConnectBackoff();
    try {
      return Optional.of(call.apply(client));
    } catch (StatusRuntimeException e) {
      return Optional.empty();
    }
  }
}
