package io.tidemark.raftcore.ratis.workaround;

import java.io.IOException;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.util.AwaitToRun;
import org.apache.ratis.util.DataBlockingQueue;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Closing a Ratis server, on a thread of its own.
 *
 * <p>Closing the log can wait for ever: it holds the log's write lock while it waits for the cache
 * eviction thread, which may be waiting for that lock. The wait ends when the closing thread is
 * interrupted, so that is done when it is seen there. The log's worker looks only once a second
 * whether it may end, while it waits for something to write; an interrupt ends that wait too. After
 * the log come connections, for which Ratis waits seconds; that part isn't waited for.
 */
public final class RatisServerCloser {
  private static final Logger LOG = LoggerFactory.getLogger(RatisServerCloser.class);
  private static final long POLL_INTERVAL_MILLIS = 20;
  private static final int MAX_POLLS = 500;
  private static final long CLEANUP_WAIT_MILLIS = 300;

  /** Not public. */
  private static final String LOG_WORKER_CLASS =
      "org.apache.ratis.server.raftlog.segmented.SegmentedRaftLogWorker";

  private final RaftServer.Division division;
  private final RaftServer server;
  private final Supplier<@Nullable Thread> logWorker;
  private final Runnable afterClose;
  private final CountDownLatch logClosed = new CountDownLatch(1);

  public RatisServerCloser(
      RaftServer.Division division,
      RaftServer server,
      Supplier<@Nullable Thread> logWorker,
      Runnable afterClose) {
    this.division = division;
    this.server = server;
    this.logWorker = logWorker;
    this.afterClose = afterClose;
  }

  /** Returns whether the log is closed. */
  public boolean run() {
    Thread closer = new Thread(this::close, "tidemark-" + division.getId() + "-ratis-close");
    closer.setDaemon(true);
    closer.start();
    try {
      for (int poll = 0; poll < MAX_POLLS; poll++) {
        if (logClosed.await(POLL_INTERVAL_MILLIS, TimeUnit.MILLISECONDS)) {
          closer.join(CLEANUP_WAIT_MILLIS);
          return true;
        }
        unblock(closer);
      }
      LOG.atWarn()
          .addKeyValue("local-member-id", division.getId())
          .log("timed out closing the Raft server");
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    return false;
  }

  private void unblock(Thread closer) {
    for (StackTraceElement frame : closer.getStackTrace()) {
      if (frame.getClassName().equals(AwaitToRun.class.getName())) {
        LOG.atInfo()
            .addKeyValue("local-member-id", division.getId())
            .log("closing the Raft log is blocked by its cache eviction thread; unblocking it");
        closer.interrupt();
        return;
      }
      if (frame.getClassName().equals(LOG_WORKER_CLASS) && frame.getMethodName().equals("close")) {
        wakeIdleWorker();
        return;
      }
    }
  }

  /** It has been told to end, and does so unless it is asleep: then it holds nothing. */
  private void wakeIdleWorker() {
    Thread worker = logWorker.get();
    if (worker != null && isPolling(worker.getStackTrace())) {
      worker.interrupt();
    }
  }

  private static boolean isPolling(StackTraceElement[] frames) {
    for (StackTraceElement frame : frames) {
      if (frame.getClassName().equals(DataBlockingQueue.class.getName())) {
        return frame.getMethodName().equals("poll");
      }
    }
    return false;
  }

  private void close() {
    try {
      division.close();
    } finally {
      logClosed.countDown();
    }
    Thread.interrupted(); // ours, from above; the rest may wait undisturbed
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
