package io.tidemark.raftcore.ratis.log;

import io.tidemark.raftcore.ratis.log.SegmentScan.Tail;
import io.tidemark.raftcore.snapshot.CorruptDataException;
import io.tidemark.raftcore.snapshot.DurableFiles;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.raftlog.segmented.LogSegmentPath;
import org.apache.ratis.server.storage.RaftStorage;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Repairs a torn write at the end of the Raft log. After a power failure, any sectors of the
 * records that were waiting for an fsync may read as zeros. None of these records was acknowledged,
 * so the log is truncated before the first invalid one. Ratis would reject it for its checksum.
 *
 * <p>As in etcd's WAL, that record must contain a sector of zeros or run past the end of the file.
 * Beyond etcd, it must also be newer than the {@link DurableIndexFile} and the store, because
 * damage to an acknowledged record can look the same. For the same reason a log that ends before
 * that index is rejected, unless the store contains the missing entries.
 */
public final class TornWriteRepair {
  private static final Logger LOG = LoggerFactory.getLogger(TornWriteRepair.class);

  private TornWriteRepair() {}

  /**
   * Truncates a torn write off the newest segment. Before Ratis opens the log; blocks on the disk
   * for reading one segment.
   *
   * @param appliedIndex the store's applied index
   * @return the index of the log's last entry; -1 without segments
   * @throws CorruptDataException if the segment is damaged in another way, or fsynced entries are
   *     missing; the log is left unchanged
   */
  public static long repair(RaftStorage storage, long appliedIndex) throws IOException {
    Path logDir = storage.getStorageDir().getCurrentDir().toPath();
    try (DurableIndexFile durableIndex = new DurableIndexFile(logDir)) {
      List<LogSegmentPath> segments = LogSegmentPath.getLogSegmentPaths(storage);
      long last = RaftLog.INVALID_LOG_INDEX;
      if (segments.isEmpty()) {
        checkNothingLost("the log has no segments", appliedIndex + 1, appliedIndex, durableIndex);
      } else {
        Path newest = segments.get(segments.size() - 1).getPath();
        long first = LogRecovery.firstIndex(newest);
        last = repairSegment(newest, first, appliedIndex, durableIndex);
        // Also what a killed process wrote last: all that is found will be acknowledged.
        DurableFiles.fsyncFile(newest);
        if (last < LogRecovery.lastIndexByName(newest)) {
          // Ratis truncates a segment first and renames it afterwards.
          Files.move(newest, logDir.resolve("log_inprogress_" + first));
        }
      }
      DurableFiles.fsyncDirectory(logDir);
      durableIndex.reset(Math.max(last, appliedIndex));
      return last;
    }
  }

  /** As above, for one file. Returns the index of its last entry. */
  static long repairSegment(
      Path segment, long firstIndex, long appliedIndex, DurableIndexFile durableIndex)
      throws IOException {
    byte[] bytes = Files.readAllBytes(segment);
    SegmentScan scan = SegmentScan.of(bytes, firstIndex);
    long firstInvalidIndex = scan.lastIndex() + 1;
    if (scan.tail() == Tail.CORRUPT
        || (scan.tail() == Tail.TORN && firstInvalidIndex <= appliedIndex)) {
      throw new CorruptDataException(scan.describe(segment));
    }
    String finding =
        scan.tail() == Tail.EMPTY
            ? "the log ends before entry " + firstInvalidIndex + " in " + segment
            : scan.describe(segment);
    checkNothingLost(finding, firstInvalidIndex, appliedIndex, durableIndex);
    if (scan.tail() != Tail.EMPTY) {
      LOG.atWarn()
          .addKeyValue("path", segment)
          .addKeyValue("index", firstInvalidIndex)
          .addKeyValue("offset", scan.end())
          .addKeyValue("durable-index", durableIndex.read())
          .log("repairing a torn write: truncating the Raft log");
      try (FileChannel file = FileChannel.open(segment, StandardOpenOption.WRITE)) {
        file.truncate(scan.end());
      }
    }
    return scan.lastIndex();
  }

  /** Fails if an entry that was fsynced is neither in the log nor in the store. */
  private static void checkNothingLost(
      String finding, long firstMissingIndex, long appliedIndex, DurableIndexFile durableIndex)
      throws IOException {
    long fsyncedIndex = durableIndex.read();
    long firstLostIndex = Math.max(firstMissingIndex, appliedIndex + 1);
    if (fsyncedIndex >= firstLostIndex) {
      throw new CorruptDataException(
          String.format(
              "%s, and it is not a torn write: the log was fsynced up to entry %d (a cluster of one"
                  + " without a backup can give up the entries from %d on by deleting %s)",
              finding, fsyncedIndex, firstLostIndex, durableIndex.path()));
    }
  }
}
