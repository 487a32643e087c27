package io.tidemark.raftcore.ratis.workaround;

import io.tidemark.common.concurrent.DaemonThreads;
import java.io.IOException;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.util.AwaitToRun;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Closes a Ratis server on a separate thread, and avoids a deadlock: Ratis holds the log's write
 * lock while it waits for the cache eviction thread, which may be waiting for that lock. This class
 * stops that thread first.
 */
public final class RatisServerCloser {
  private static final Logger LOG = LoggerFactory.getLogger(RatisServerCloser.class);
  private static final long TIMEOUT_SECONDS = 10;
  private static final long CLEANUP_WAIT_MILLIS = 300;

  private final RaftServer.Division division;
  private final RaftServer server;
  private final Runnable beforeClose;
  private final Runnable afterClose;
  private final CountDownLatch logClosed = new CountDownLatch(1);

  /** Creates a closer that runs both actions on its own thread, where they may block. */
  public RatisServerCloser(
      RaftServer.Division division, RaftServer server, Runnable beforeClose, Runnable afterClose) {
    this.division = division;
    this.server = server;
    this.beforeClose = beforeClose;
    this.afterClose = afterClose;
  }

  /**
   * Closes the server, and blocks until the log is closed or about 10 s have passed. Returns
   * whether the log is closed.
   */
  public boolean run() {
    Thread closer =
        DaemonThreads.create("tidemark-" + division.getId() + "-ratis-close", this::close);
    closer.start();
    try {
      if (logClosed.await(TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
        closer.join(CLEANUP_WAIT_MILLIS);
        return true;
      }
      LOG.atWarn()
          .addKeyValue("local-member-id", division.getId())
          .log("timed out closing the Raft server");
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    return false;
  }

  private void stopCacheEviction() {
    RaftLog log;
    try {
      log = division.getRaftLog();
    } catch (IllegalStateException e) {
      return; // the log was never opened
    }
    ((AwaitToRun) RatisReflection.getField(log, "cacheEviction")).close();
  }

  private void close() {
    try {
      beforeClose.run();
      synchronized (division) {
        // Ratis closes without this lock, under which a last vote may still be written.
      }
      stopCacheEviction();
      division.close();
    } finally {
      logClosed.countDown();
    }
    try {
      server.close();
    } catch (IOException e) {
      LOG.atWarn()
          .addKeyValue("local-member-id", division.getId())
          .setCause(e)
          .log("failed to close the Raft server");
    }
    afterClose.run();
  }
}
