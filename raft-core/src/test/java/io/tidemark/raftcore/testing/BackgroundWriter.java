package io.tidemark.raftcore.testing;

import com.google.protobuf.ByteString;
import io.tidemark.raftcore.propose.ProposalResult;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;

/**
 * Puts through one member, so many at a time, each followed at once by the next, until stopped: the
 * member always has something to commit. A thread of its own submits. It submits slowly while the
 * newest checkpoint of some member is too long ago: how much is written while one is made would
 * depend on the machine otherwise, and with it the size of the log.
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
   * Starts them.
   *
   * @param members those that run; the first takes the puts
   * @param maxPutsAhead puts since a member's newest checkpoint from which on they come slowly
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
        long count = cluster.meterCount(member, "tidemark_snapshot_checkpoints");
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
          .thenAccept(
              result -> {
                if (result instanceof ProposalResult.Applied) {
                  applied.incrementAndGet();
                }
                permits.release();
              });
    }
  }

  /** How many were applied so far. */
  public long applied() {
    return applied.get();
  }

  /** Ends them and waits for the last ones. */
  public void stop() throws InterruptedException {
    stopped = true;
    submitter.join();
    if (!permits.tryAcquire(concurrency, 30, TimeUnit.SECONDS)) {
      throw new AssertionError("some writes never ended");
    }
    permits.release(concurrency);
  }

  @Override
  public void close() {
    stopped = true;
  }
}
