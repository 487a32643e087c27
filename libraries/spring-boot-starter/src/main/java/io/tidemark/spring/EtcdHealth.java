package io.tidemark.spring;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Deque;
import java.util.Objects;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.TimeUnit;
import org.springframework.boot.health.contributor.Health;
import org.springframework.boot.health.contributor.Status;
import org.springframework.core.NestedExceptionUtils;

/**
 * Checks the cluster with a linearizable read, which succeeds only with a quorum. The client sends
 * each call to the next member, so the read is hedged: it is repeated until one succeeds.
 * Thread-safe.
 */
final class EtcdHealth {
  private static final ByteSequence KEY = ByteSequence.from("health", StandardCharsets.UTF_8);
  private static final long HEDGING_DELAY_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

  /** More than the members of a typical cluster, so that each is tried before a check fails. */
  private static final int MAX_FAILURES = 8;

  /** The number of reads without any response after which all checks back off. */
  private static final int BACKOFF_THRESHOLD = 16;

  private final Duration timeout;

  @GuardedBy("this")
  private int readsSinceResponse;

  @GuardedBy("this")
  private long firstReadNanos;

  @GuardedBy("this")
  private long lastReadNanos;

  EtcdHealth(Duration timeout) {
    this.timeout = timeout;
  }

  /** Blocks for at most the timeout. */
  Health check(Client client) {
    BlockingQueue<Health> result = new ArrayBlockingQueue<>(1);
    Deque<Health> failures = new ConcurrentLinkedDeque<>();
    long limit = timeout.toNanos();
    long minDelay = Math.min(HEDGING_DELAY_NANOS, limit / 10);
    long start = System.nanoTime();
    try {
      for (long elapsed = 0; elapsed < limit; elapsed = System.nanoTime() - start) {
        if (tryStartRead()) {
          var unused = read(client).thenAccept(read -> onResponse(read, result, failures));
        }
        long delay = Math.min(Math.max(minDelay, elapsed / 4), limit - (System.nanoTime() - start));
        Health first = result.poll(delay, TimeUnit.NANOSECONDS);
        if (first != null) {
          return first;
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return down("interrupted");
    }
    return Objects.requireNonNullElse(
        failures.peekLast(), down("no response within " + timeout.toMillis() + " ms"));
  }

  /**
   * jetcd cannot cancel a read. Its keepalive ends those of a frozen member, but by default a read
   * waits for a connection forever. With exponential backoff, a day's outage leaves fewer than 100.
   */
  private synchronized boolean tryStartRead() {
    long now = System.nanoTime();
    if (readsSinceResponse >= BACKOFF_THRESHOLD
        && now - lastReadNanos < (lastReadNanos - firstReadNanos) / 4) {
      return false;
    }
    if (readsSinceResponse++ == 0) {
      firstReadNanos = now;
    }
    lastReadNanos = now;
    return true;
  }

  private synchronized void onResponse(
      Health read, BlockingQueue<Health> result, Deque<Health> failures) {
    readsSinceResponse = 0;
    if (read.getStatus().equals(Status.UP) || failures.size() + 1 == MAX_FAILURES) {
      result.offer(read);
    } else {
      failures.add(read);
    }
  }

  /** As for {@code etcdctl endpoint health}, a denied read counts as healthy. */
  private static CompletableFuture<Health> read(Client client) {
    return client
        .getKVClient()
        .get(KEY)
        .thenApply(
            read -> Health.up().withDetail("revision", read.getHeader().getRevision()).build())
        .exceptionally(e -> {
          String error = NestedExceptionUtils.getMostSpecificCause(e).toString();
          return error.contains("etcdserver: permission denied")
              ? Health.up().build()
              : down(error);
        });
  }

  private static Health down(String error) {
    return Health.down().withDetail("error", error).build();
  }
}
