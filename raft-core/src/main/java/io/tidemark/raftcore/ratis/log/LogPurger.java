package io.tidemark.raftcore.ratis.log;

import java.io.IOException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.apache.ratis.server.RaftServer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lets the log go, one segment after the other. Ratis deletes them on the thread that writes the
 * log, 20 to 100 ms each: a minute's segments in one go kept all members from writing for half a
 * second.
 */
public final class LogPurger {
  private static final Logger LOG = LoggerFactory.getLogger(LogPurger.class);

  /** Whoever waits longer leaves the rest to the next time. */
  private static final long SEGMENT_TIMEOUT_SECONDS = 10;

  private LogPurger() {}

  /** Deletes the closed segments that end with this entry or before it. Blocks on the disk. */
  public static void purgeUpTo(RaftServer.Division division, long index) {
    try {
      for (long end : LogRecovery.closedSegmentEndsUpTo(division.getRaftStorage(), index)) {
        division.getRaftLog().purge(end).get(SEGMENT_TIMEOUT_SECONDS, TimeUnit.SECONDS);
      }
    } catch (IOException | ExecutionException | TimeoutException e) {
      LOG.atWarn()
          .addKeyValue("compact-index", index)
          .setCause(e)
          .log("failed to purge Raft log; will retry after the next snapshot");
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
