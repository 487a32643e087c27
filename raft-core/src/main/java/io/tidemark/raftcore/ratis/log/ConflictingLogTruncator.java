package io.tidemark.raftcore.ratis.log;

import io.tidemark.raftcore.RaftEventListener;
import io.tidemark.raftcore.snapshot.SnapshotReceiver;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;
import org.jspecify.annotations.Nullable;

/**
 * Truncates a log that conflicts with the last entry of a received snapshot, as figure 13 of the
 * Raft paper requires. Ratis would keep it, and replicate it after becoming the leader.
 *
 * @param firstStaleIndex supplies the lowest index that a pending truncation removes, or the
 *     maximum if there is none
 */
public record ConflictingLogTruncator(
    RaftServer.Division division, LongSupplier firstStaleIndex, RaftEventListener events)
    implements SnapshotReceiver.LogTruncator {
  /** Bounds the wait, because a closed log worker never completes the truncation. */
  private static final long TRUNCATE_TIMEOUT_SECONDS = 60;

  /**
   * Truncates the log at a snapshot's last index if the local entry there has a different term.
   * This is safe for any sender, because a snapshot contains only committed entries. The remaining
   * log ends before the snapshot, so Ratis discards it. Blocks on disk I/O.
   *
   * @throws IOException if a truncation is still pending, because Ratis would drop it when it
   *     installs the snapshot
   */
  @Override
  public void truncateConflicting(TermIndex snapshot) throws IOException {
    CompletableFuture<Long> truncation = truncateIfConflicting(snapshot);
    if (truncation != null) {
      truncation.copy().orTimeout(TRUNCATE_TIMEOUT_SECONDS, TimeUnit.SECONDS).join();
    }
    long staleIndex = firstStaleIndex.getAsLong();
    if (staleIndex == Long.MAX_VALUE) {
      return;
    }
    IOException failure =
        new IOException("the Raft log has not been truncated at entry " + staleIndex);
    if (truncation != null && staleIndex == snapshot.getIndex()) {
      // The log worker only logs a failed truncation, and marks it as complete.
      events.onFatalError("writing the log", failure);
    }
    throw failure;
  }

  private @Nullable CompletableFuture<Long> truncateIfConflicting(TermIndex snapshot) {
    RaftLog log = division.getRaftLog();
    synchronized (division) {
      TermIndex localEntry = log.getTermIndex(snapshot.getIndex());
      return localEntry == null || localEntry.equals(snapshot) || division.getInfo().isLeader()
          ? null
          : log.truncate(snapshot.getIndex());
    }
  }
}
