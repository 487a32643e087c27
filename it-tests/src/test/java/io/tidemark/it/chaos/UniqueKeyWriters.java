package io.tidemark.it.chaos;

import com.google.protobuf.ByteString;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.api.etcdserverpb.PutResponse;
import io.tidemark.tools.client.CallResult;
import io.tidemark.tools.client.MemberClient;
import io.tidemark.tools.process.Await;
import io.tidemark.tools.process.TimeoutScale;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;

/**
 * Closed-loop clients that write a new key with every put. Each value is derived from its key.
 *
 * <p>Each client has its own thread. After a failure it backs off and moves on to the next key.
 */
final class UniqueKeyWriters implements AutoCloseable {
  record AcknowledgedPut(String key, long revision) {}

  private static final Duration STOP_TIMEOUT = Duration.ofSeconds(30);
  private static final long RETRY_BACKOFF_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

  private final ConcurrentLinkedQueue<AcknowledgedPut> acknowledged = new ConcurrentLinkedQueue<>();
  private final AtomicInteger count = new AtomicInteger();
  private final List<Thread> clients = new ArrayList<>();
  private final int valueBytes;
  private volatile long thinkNanos;
  private volatile boolean stopped;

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
    for (int i = 0; i < clients; i++) {
      MemberClient member = members.get(i % members.size());
      String prefix = name + i + "-";
      Thread thread = new Thread(() -> keys.run(member, prefix), "it-writer-" + prefix);
      thread.setDaemon(true);
      thread.start();
      keys.clients.add(thread);
    }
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
    for (int n = 0; !stopped; n++) {
      String key = prefix + n;
      CallResult<PutResponse> callResult =
          member.put(
              PutRequest.newBuilder()
                  .setKey(ByteString.copyFromUtf8(key))
                  .setValue(value(key, valueBytes))
                  .build());
      if (callResult.isSuccess()) {
        acknowledged.add(new AcknowledgedPut(key, callResult.orThrow().getHeader().getRevision()));
        count.incrementAndGet();
        LockSupport.parkNanos(thinkNanos);
      } else if (!stopped) {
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

  /** Stops the clients, waits for their in-flight requests, and returns the acknowledged puts. */
  List<AcknowledgedPut> stop() {
    stopped = true;
    for (Thread client : clients) {
      try {
        client.join(TimeoutScale.scale(STOP_TIMEOUT).toMillis());
      } catch (InterruptedException interrupted) {
        Thread.currentThread().interrupt();
        throw new AssertionError("interrupted while stopping clients", interrupted);
      }
      if (client.isAlive()) {
        throw new AssertionError(client.getName() + " did not terminate");
      }
    }
    return List.copyOf(acknowledged);
  }

  @Override
  public void close() {
    stopped = true;
  }
}
