package io.tidemark.raftcore.ratis.workaround;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.raftcore.testing.ToyCluster;
import java.nio.file.Path;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.util.AwaitToRun;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests that closing a node does not deadlock. */
@Timeout(120)
@Tag("slow")
final class RatisServerCloserTest {
  @TempDir Path directory;

  @Test
  void closesWhileCacheEvictionNeedsTheLogLock() throws Exception {
    try (ToyCluster cluster =
        new ToyCluster(directory, 1, ToyCluster.SMALL_LIMITS, ToyCluster.ELECTION_TIMEOUT)
            .startAll()) {
      cluster.append(0, "x".repeat(32 << 10)); // the open segment alone exceeds the cache
      RaftLog log = RatisInternals.division(cluster.node(0)).getRaftLog();
      var lock = (ReentrantReadWriteLock) RatisInternals.field(log, "lock");
      var eviction = (AwaitToRun) RatisInternals.field(log, "cacheEviction");
      var daemon = (AtomicReference<?>) RatisInternals.field(eviction, "daemon");
      var evictor = (Thread) Objects.requireNonNull(daemon.get());
      Object worker = RatisInternals.field(log, "fileLogWorker");
      var workerThread = (ExecutorService) RatisInternals.field(worker, "workerThreadExecutor");

      CompletableFuture<Boolean> closed;
      lock.readLock().lock();
      try {
        closed = CompletableFuture.supplyAsync(cluster.node(0)::close);
        ToyCluster.await("the closing thread to wait for the lock", lock::hasQueuedThreads);
        ToyCluster.await(
            "the eviction thread to wait behind it, or to end",
            () -> {
              eviction.signal();
              return lock.hasQueuedThread(evictor) || !evictor.isAlive();
            });
      } finally {
        lock.readLock().unlock();
      }

      assertTrue(closed.get(), "the log was not closed");
      assertTrue(workerThread.isTerminated(), "the log worker has outlived its write buffer");
    }
  }
}
