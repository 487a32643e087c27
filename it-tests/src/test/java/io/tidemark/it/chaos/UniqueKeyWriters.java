package io.tidemark.it.chaos;

import com.google.protobuf.ByteString;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.api.etcdserverpb.PutResponse;
import io.tidemark.tools.client.CallResult;
import io.tidemark.tools.client.MemberClient;
import io.tidemark.tools.client.Workload;
import io.tidemark.tools.process.Await;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;

/**
 * Closed-loop clients that write a new key with every put. Each value is derived from its key.
 *
 * <p>Each client has its own thread. After a failure it backs off and moves on to the next key.
 */
final class UniqueKeyWriters extends Workload<UniqueKeyWriters.AcknowledgedPut> {
  record AcknowledgedPut(String key, long revision) {}

  private static final long RETRY_BACKOFF_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

  private final AtomicInteger count = new AtomicInteger();
  private final int valueBytes;
  private volatile long thinkNanos;

  private UniqueKeyWriters(int valueBytes) {
    this.valueBytes = valueBytes;
  }

  /**
   * Starts clients, assigned round-robin to the given members.
   *
   * @param name the prefix of all keys; must be unique within a cluster
   */
  static UniqueKeyWriters start(
      String name, List<MemberClient> members, int clients, int valueBytes) {
    UniqueKeyWriters keys = new UniqueKeyWriters(valueBytes);
    keys.start(
        "it-writer-" + name,
        clients,
        0,
        (client, random) -> keys.run(members.get(client % members.size()), name + client + "-"));
    return keys;
  }

  /** Sets the pause after each acknowledged put. */
  UniqueKeyWriters withThinkTime(Duration time) {
    thinkNanos = time.toNanos();
    return this;
  }

  /**
   * Returns the value for a key. It is incompressible, so that the store's size on disk matches the
   * data written.
   */
  static ByteString value(String key, int valueBytes) {
    byte[] value = new byte[valueBytes];
    new SplittableRandom(key.hashCode()).nextBytes(value);
    byte[] name = key.getBytes(StandardCharsets.UTF_8);
    System.arraycopy(name, 0, value, 0, name.length);
    return ByteString.copyFrom(value);
  }

  private void run(MemberClient member, String prefix) {
    for (int n = 0; !isStopped(); n++) {
      String key = prefix + n;
      CallResult<PutResponse> callResult =
          member.put(
              PutRequest.newBuilder()
                  .setKey(ByteString.copyFromUtf8(key))
                  .setValue(value(key, valueBytes))
                  .build());
      if (callResult.isSuccess()) {
        records.add(new AcknowledgedPut(key, callResult.orThrow().getHeader().getRevision()));
        count.incrementAndGet();
        LockSupport.parkNanos(thinkNanos);
      } else if (!isStopped()) {
        LockSupport.parkNanos(RETRY_BACKOFF_NANOS);
        member.resetConnectBackoff();
      }
    }
  }

  /** Blocks until {@code additional} more puts have been acknowledged. */
  void awaitAcknowledged(int additional, Duration timeout) {
    int target = count.get() + additional;
    Await.until(additional + " more puts", timeout, () -> count.get() >= target);
  }

  /** Returns the number of puts acknowledged so far. */
  int acknowledgedCount() {
    return count.get();
  }
}
