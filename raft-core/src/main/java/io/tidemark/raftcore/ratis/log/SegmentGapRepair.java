package io.tidemark.raftcore.ratis.log;

import io.tidemark.common.io.DurableFiles;
import io.tidemark.raftcore.ratis.log.SegmentScan.Tail;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.apache.ratis.server.raftlog.segmented.LogSegmentPath;
import org.apache.ratis.server.storage.RaftStorage;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Completes a purge, a log roll or a truncation that a power failure has interrupted.
 *
 * <p>Each of them changes several directory entries, and until the directory is fsynced any subset
 * of the changes can reach the disk. A gap between segments is harmless if the store has applied
 * the missing entries, or if they lie beyond the {@link DurableIndexFile}, which is lowered before
 * a truncation. Any other gap is left for {@link LogRecovery} to reject.
 */
final class SegmentGapRepair {
  private static final Logger LOG = LoggerFactory.getLogger(SegmentGapRepair.class);

  private SegmentGapRepair() {}

  /**
   * Repairs the log before Ratis opens it. Blocks on disk I/O.
   *
   * @param appliedIndex the store's applied index
   * @param durableIndex the recorded durable index; negative if it is unknown
   */
  static void repair(RaftStorage storage, long appliedIndex, long durableIndex) throws IOException {
    completePurge(storage, appliedIndex);
    long requiredIndex = durableIndex < 0 ? Long.MAX_VALUE : Math.max(durableIndex, appliedIndex);
    List<LogSegmentPath> segments = LogSegmentPath.getLogSegmentPaths(storage);
    long last = appliedIndex;
    for (int i = 0; i < segments.size(); i++) {
      long first = LogRecovery.firstIndex(segments.get(i).getPath());
      if (i > 0) {
        last = lastIndexBefore(first, segments.get(i - 1).getPath(), requiredIndex);
      }
      if (first > last + 1) {
        if (last >= requiredIndex) {
          completeTruncation(segments.subList(i, segments.size()));
        }
        return;
      }
    }
  }

  /** Deletes the segments before the last gap that the store has applied. */
  private static void completePurge(RaftStorage storage, long appliedIndex) throws IOException {
    List<LogSegmentPath> segments = LogSegmentPath.getLogSegmentPaths(storage);
    for (int i = segments.size() - 1; i > 0; i--) {
      long first = LogRecovery.firstIndex(segments.get(i).getPath());
      if (first <= appliedIndex + 1
          && first > LogRecovery.lastIndexByName(segments.get(i - 1).getPath()) + 1) {
        List<LogSegmentPath> purged = segments.subList(0, i);
        LOG.atWarn()
            .addKeyValue("segments", purged.stream().map(s -> s.getPath().getFileName()).toList())
            .log("completing an interrupted purge of the Raft log");
        LogRecovery.delete(purged, storage);
        return;
      }
    }
  }

  /**
   * Returns the last index of a segment that is not the newest, and closes the segment if a log
   * roll has left it open. Reads it only if it is open or a truncation may have shortened it.
   *
   * @param next the first index of the following segment
   */
  private static long lastIndexBefore(long next, Path segment, long requiredIndex)
      throws IOException {
    long lastByName = LogRecovery.lastIndexByName(segment);
    if (lastByName >= 0 && lastByName <= requiredIndex) {
      return lastByName;
    }
    long first = LogRecovery.firstIndex(segment);
    SegmentScan scan = SegmentScan.of(Files.readAllBytes(segment), first);
    if (scan.tail() != Tail.EMPTY) {
      return lastByName; // corrupt, which LogRecovery reports
    }
    if (lastByName >= 0) {
      return Math.min(lastByName, scan.lastIndex());
    }
    if (scan.lastIndex() == next - 1) {
      DurableFiles.move(segment, segment.resolveSibling("log_" + first + "-" + scan.lastIndex()));
    }
    return scan.lastIndex();
  }

  /** The durable index can be old, so the gap may instead be a segment that was lost. */
  private static void completeTruncation(List<LogSegmentPath> segments) throws IOException {
    for (LogSegmentPath segment : segments) {
      Path aside = BrokenFiles.setAside(segment.getPath());
      LOG.atWarn()
          .addKeyValue("broken-file", aside)
          .log("completing an interrupted truncation of the Raft log");
    }
  }
}
