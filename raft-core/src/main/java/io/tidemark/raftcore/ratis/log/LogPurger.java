package io.tidemark.raftcore.ratis.log;

import java.io.IOException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.apache.ratis.server.RaftServer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Purges the Raft log one segment at a time.
 *
 * <p>Ratis deletes segments on the thread that writes the log, and each deletion takes 20 to 100
 * ms, so purging many segments in one request stalls writes. This class submits one purge per
 * segment, which lets appends run in between.
 */
public final class LogPurger {
  private static final Logger LOG = LoggerFactory.getLogger(LogPurger.class);

  /**
   * The time allowed per segment. After a timeout, the remaining segments are left for the next
   * purge.
   */
  private static final long SEGMENT_TIMEOUT_SECONDS = 10;

  private LogPurger() {}

  /** Deletes the closed segments that end at or before {@code index}. Blocks on disk I/O. */
  public static void purgeUpTo(RaftServer.Division division, long index) throws IOException {
    try {
      for (long end : LogRecovery.closedSegmentEndsUpTo(division.getRaftStorage(), index)) {
        division.getRaftLog().purge(end).get(SEGMENT_TIMEOUT_SECONDS, TimeUnit.SECONDS);
      }
    } catch (ExecutionException e) {
      throw new IOException("failed to purge the Raft log", e.getCause());
    } catch (TimeoutException e) {
      LOG.atWarn()
          .addKeyValue("compact-index", index)
          .setCause(e)
          .log("failed to purge Raft log; will retry after the next snapshot");
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
