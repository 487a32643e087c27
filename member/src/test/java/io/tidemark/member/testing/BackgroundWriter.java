package io.tidemark.member.testing;

import com.google.protobuf.ByteString;
import io.tidemark.member.propose.ProposalResult;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;

/**
 * Sends puts through one member at a fixed concurrency until it is stopped, so that the member
 * always has entries to commit. Submits from its own thread.
 *
 * <p>The writer is throttled while any member's latest checkpoint is too old. Otherwise the amount
 * written during a checkpoint, and therefore the size of the log, would depend on the speed of the
 * machine.
 */
public final class BackgroundWriter implements AutoCloseable {
  private static final long THROTTLE_NANOS = 10_000_000;

  private final AtomicLong applied = new AtomicLong();
  private final Semaphore permits;
  private final int concurrency;
  private final Thread submitter;
  private volatile boolean stopped;

  private BackgroundWriter(
      TestCluster cluster,
      List<Integer> members,
      int concurrency,
      int valueBytes,
      int maxPutsAhead) {
    this.concurrency = concurrency;
    this.permits = new Semaphore(concurrency);
    ByteString value = ByteString.copyFrom(new byte[valueBytes]);
    this.submitter =
        new Thread(() -> submit(cluster, members, value, maxPutsAhead), "test-steady-writes");
    submitter.setDaemon(true);
  }

  /**
   * Starts a writer.
   *
   * @param members the running members; the first receives the puts
   * @param maxPutsAhead the number of puts since a member's latest checkpoint above which the
   *     writer is throttled
   */
  public static BackgroundWriter start(
      TestCluster cluster,
      List<Integer> members,
      int concurrency,
      int valueBytes,
      int maxPutsAhead) {
    BackgroundWriter writes =
        new BackgroundWriter(cluster, members, concurrency, valueBytes, maxPutsAhead);
    writes.submitter.start();
    return writes;
  }

  private void submit(
      TestCluster cluster, List<Integer> members, ByteString value, int maxPutsAhead) {
    Map<Integer, Long> checkpoints = new HashMap<>();
    Map<Integer, Integer> since = new HashMap<>();
    for (int n = 0; !stopped; n++) {
      for (int member : members) {
        long count = cluster.counter(member, "tidemark_snapshot_checkpoints_total");
        Long before = checkpoints.put(member, count);
        if (before == null || before != count) {
          since.put(member, n);
        }
      }
      if (n - Collections.min(since.values()) > maxPutsAhead) {
        LockSupport.parkNanos(THROTTLE_NANOS);
      }
      permits.acquireUninterruptibly();
      cluster
          .put(members.get(0), "steady" + n % 1_000, value)
          .thenAccept(result -> {
            if (result instanceof ProposalResult.Applied) {
              applied.incrementAndGet();
            }
            permits.release();
          });
    }
  }

  /** Returns the number of puts applied so far. */
  public long applied() {
    return applied.get();
  }

  /** Stops submitting and waits for the puts in flight. */
  public void stop() throws InterruptedException {
    stopped = true;
    submitter.join();
    if (!permits.tryAcquire(concurrency, 30, TimeUnit.SECONDS)) {
      throw new AssertionError("timed out waiting for the puts in flight");
    }
    permits.release(concurrency);
  }

  @Override
  public void close() {
    stopped = true;
  }
}
