package io.tidemark.tools.chaos.load;

import com.google.protobuf.ByteString;
import io.grpc.StatusException;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.BlockingClientCall;
import io.tidemark.api.etcdserverpb.LeaseGrantRequest;
import io.tidemark.api.etcdserverpb.LeaseGrpc;
import io.tidemark.api.etcdserverpb.LeaseKeepAliveRequest;
import io.tidemark.api.etcdserverpb.LeaseKeepAliveResponse;
import io.tidemark.api.etcdserverpb.LeaseRevokeRequest;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.tools.client.MemberClient;
import io.tidemark.tools.client.Workload;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/**
 * A lease workload. Each client repeatedly grants a short lease with one key, sends keep-alives to
 * random members for a while, and then lets the lease expire. One additional client grants, renews
 * and revokes a few leases that outlive the run and moves keys between them, so that the members
 * have leases to compare at the end. Only the short leases whose key was written are recorded.
 */
public final class LeaseWorkload extends Workload<LeaseLifetimeRecord> {
  /**
   * The prefix of the keys attached to the short-lived leases, which are left to expire during the
   * run.
   */
  private static final String PREFIX = "life/";

  private static final long FIRST_ID = 0x20_0000;
  private static final String LONG_PREFIX = "leased/";
  private static final int LONG_LEASES = 16;
  private static final int LONG_TTL_SECONDS = 36_000;
  private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(2);
  private static final Duration RETRY_DELAY = Duration.ofMillis(200);

  private final AtomicLong nextId = new AtomicLong(FIRST_ID);
  private final List<MemberClient> members;

  /** Starts the clients. */
  public LeaseWorkload(List<MemberClient> members, int clients, long seed) {
    this.members = members;
    start("it-holder-", clients, seed, this::runShortLease);
    start("it-long-leases-", 1, seed, this::changeLongLease);
  }

  /**
   * Grants a lease that outlives the run, then revokes it, renews it or attaches a key. Ignores the
   * responses, because these leases are only compared between members at the end.
   */
  private void changeLongLease(int worker, Random random) {
    long id = 1L + random.nextInt(LONG_LEASES);
    grant(randomClient(random), id, LONG_TTL_SECONDS + (long) random.nextInt(LONG_TTL_SECONDS));
    switch (random.nextInt(5)) {
      case 0 -> revoke(randomClient(random), id);
      case 1, 2 -> keepAlive(randomClient(random), id);
      default -> put(randomClient(random), LONG_PREFIX + random.nextInt(LONG_LEASES), id);
    }
    sleep(RETRY_DELAY);
  }

  /**
   * Returns whether a lease ID belongs to a short-lived lease, as opposed to one that outlives the
   * run.
   */
  public static boolean isShort(long id) {
    return id >= FIRST_ID;
  }

  private void runShortLease(int worker, Random random) {
    long ttl = 3L + random.nextInt(3);
    long id = nextId.getAndIncrement();
    long lastAckedSendNanos = System.nanoTime();
    if (!grant(randomClient(random), id, ttl)) {
      sleep(RETRY_DELAY);
      return;
    }
    long lastResponseNanos = System.nanoTime();
    String key = PREFIX + id;
    if (!put(randomClient(random), key, id)) {
      sleep(RETRY_DELAY);
      return; // The key may or may not exist, so its deletion cannot show the lease's expiry.
    }
    long lastAttemptNanos = System.nanoTime();
    long notFoundNanos = 0;
    for (int renewals = random.nextInt(12); renewals > 0 && !isStopped(); renewals--) {
      sleep(Duration.ofMillis(300 + random.nextInt(500)));
      long sendNanos = System.nanoTime();
      long remainingTtl = keepAlive(randomClient(random), id);
      lastAttemptNanos = System.nanoTime();
      if (remainingTtl == 0) {
        notFoundNanos = lastAttemptNanos;
        break;
      }
      if (remainingTtl > 0) {
        lastAckedSendNanos = sendNanos;
        lastResponseNanos = lastAttemptNanos;
      }
    }
    records.add(
        new LeaseLifetimeRecord(
            key, ttl, lastAckedSendNanos, lastResponseNanos, lastAttemptNanos, notFoundNanos));
  }

  private MemberClient randomClient(Random random) {
    MemberClient client = members.get(random.nextInt(members.size()));
    client.resetConnectBackoff();
    return client;
  }

  private static boolean grant(MemberClient client, long id, long ttl) {
    try {
      return client
              .withTimeout(REQUEST_TIMEOUT)
              .lease()
              .leaseGrant(LeaseGrantRequest.newBuilder().setID(id).setTTL(ttl).build())
              .getTTL()
          == ttl;
    } catch (StatusRuntimeException e) {
      return false;
    }
  }

  private static boolean revoke(MemberClient client, long id) {
    try {
      return client
          .withTimeout(REQUEST_TIMEOUT)
          .lease()
          .leaseRevoke(LeaseRevokeRequest.newBuilder().setID(id).build())
          .hasHeader();
    } catch (StatusRuntimeException e) {
      return false;
    }
  }

  private static boolean put(MemberClient client, String key, long lease) {
    return client
        .withTimeout(REQUEST_TIMEOUT)
        .put(PutRequest.newBuilder().setKey(ByteString.copyFromUtf8(key)).setLease(lease).build())
        .isSuccess();
  }

  /**
   * Sends one keep-alive and returns the new TTL in seconds, 0 if the lease was not found, or -1 if
   * the call failed.
   */
  private static long keepAlive(MemberClient client, long id) {
    BlockingClientCall<LeaseKeepAliveRequest, LeaseKeepAliveResponse> call =
        LeaseGrpc.newBlockingV2Stub(client.channel())
            .withDeadlineAfter(REQUEST_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
            .leaseKeepAlive();
    try {
      call.write(LeaseKeepAliveRequest.newBuilder().setID(id).build());
      LeaseKeepAliveResponse response = call.read();
      return response == null ? -1 : response.getTTL();
    } catch (StatusException | StatusRuntimeException e) {
      return -1;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return -1;
    } finally {
      call.cancel("keep-alive finished", null);
    }
  }
}
