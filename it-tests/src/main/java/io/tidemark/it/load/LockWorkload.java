package io.tidemark.it.load;

import com.google.protobuf.ByteString;
import io.grpc.StatusRuntimeException;
import io.tidemark.api.etcdserverpb.LeaseGrantRequest;
import io.tidemark.api.etcdserverpb.LeaseGrpc;
import io.tidemark.api.etcdserverpb.LeaseRevokeRequest;
import io.tidemark.api.v3lockpb.LockGrpc;
import io.tidemark.api.v3lockpb.LockRequest;
import io.tidemark.api.v3lockpb.LockResponse;
import io.tidemark.api.v3lockpb.UnlockRequest;
import io.tidemark.it.client.MemberClient;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;

/**
 * Contenders for one lock, with a long lease for each turn, who go to another member when one
 * doesn't answer. So only a fault of the lock's can take a holder's key: his own late calls name
 * others.
 */
public final class LockWorkload implements AutoCloseable {
  /** All of a lock's keys begin with this. */
  public static final String NAME = "lock/contended";

  private static final ByteString LOCK = ByteString.copyFromUtf8(NAME);
  private static final long FIRST_LEASE = 0x10_0000L;
  private static final long TTL_SECONDS = 36_000;
  private static final Duration ONE_ANSWER = Duration.ofSeconds(5);
  private static final Duration PAUSE = Duration.ofMillis(100);

  /** Some hold the lock for as long as a member may be stopped. */
  private static final int LONG_HOLDS = 5;

  private final AtomicLong nextLease = new AtomicLong(FIRST_LEASE);
  private final Queue<LockHoldRecord> holds = new ConcurrentLinkedQueue<>();
  private final List<MemberClient> members;
  private final WorkerPool crowd;

  /** Starts them. */
  public LockWorkload(List<MemberClient> members, int clients, long seed) {
    this.members = members;
    this.crowd = new WorkerPool("it-contender-", clients, seed, this::lockOnce);
    crowd.start();
  }

  private void lockOnce(int who, Random random) {
    long lease = nextLease.getAndIncrement();
    LeaseGrantRequest grant =
        LeaseGrantRequest.newBuilder().setID(lease).setTTL(TTL_SECONDS).build();
    if (attempt(random, client -> leases(client).leaseGrant(grant)).isEmpty()) {
      crowd.pause(PAUSE);
      return;
    }
    LockRequest request = LockRequest.newBuilder().setName(LOCK).setLease(lease).build();
    Optional<LockResponse> mine = untilAnswered(random, client -> locks(client).lock(request));
    if (mine.isEmpty()) {
      return;
    }
    long began = System.nanoTime();
    boolean holdsLong = random.nextInt(LONG_HOLDS) == 0;
    crowd.pause(
        Duration.ofMillis(holdsLong ? 1000 + random.nextInt(2000) : 20 + random.nextInt(100)));
    UnlockRequest unlock = UnlockRequest.newBuilder().setKey(mine.get().getKey()).build();
    long ended = System.nanoTime();
    holds.add(
        new LockHoldRecord(
            who,
            mine.get().getKey().toStringUtf8(),
            mine.get().getHeader().getRevision(),
            began,
            ended));
    if (untilAnswered(random, client -> locks(client).unlock(unlock)).isPresent()) {
      LeaseRevokeRequest revoke = LeaseRevokeRequest.newBuilder().setID(lease).build();
      var unused = attempt(random, client -> leases(client).leaseRevoke(revoke));
      crowd.pause(PAUSE);
    }
  }

  private static LockGrpc.LockBlockingStub locks(MemberClient client) {
    return LockGrpc.newBlockingStub(client.channel())
        .withDeadlineAfter(ONE_ANSWER.toMillis(), TimeUnit.MILLISECONDS);
  }

  private static LeaseGrpc.LeaseBlockingStub leases(MemberClient client) {
    return LeaseGrpc.newBlockingStub(client.channel())
        .withDeadlineAfter(ONE_ANSWER.toMillis(), TimeUnit.MILLISECONDS);
  }

  /** Empty only when the load ends. */
  private <T> Optional<T> untilAnswered(Random random, Function<MemberClient, T> call) {
    while (!crowd.stopped()) {
      Optional<T> answer = attempt(random, call);
      if (answer.isPresent()) {
        return answer;
      }
      crowd.pause(PAUSE);
    }
    return Optional.empty();
  }

  private <T> Optional<T> attempt(Random random, Function<MemberClient, T> call) {
    MemberClient client = members.get(random.nextInt(members.size()));
    client.redial();
    try {
      return Optional.of(call.apply(client));
    } catch (StatusRuntimeException failed) {
      return Optional.empty();
    }
  }

  /** Stops them and tells who held the lock. */
  public List<LockHoldRecord> stop() {
    crowd.stop();
    return List.copyOf(holds);
  }

  @Override
  public void close() {
    crowd.close();
  }
}
