package io.tidemark.raftcore.ratis.log;

import io.tidemark.raftcore.ratis.log.SegmentScan.Tail;
import io.tidemark.raftcore.snapshot.CorruptDataException;
import io.tidemark.raftcore.snapshot.DurableFiles;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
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
 * damage to an acknowledged record can look the same.
 */
public final class TornWriteRepair {
  private static final Logger LOG = LoggerFactory.getLogger(TornWriteRepair.class);

  private TornWriteRepair() {}

  /**
   * Truncates a torn write off the open segment. Before Ratis opens the log; blocks on the disk for
   * reading one segment.
   *
   * @param appliedIndex the store's applied index
   * @throws CorruptDataException if the segment is damaged in another way; it is left unchanged
   */
  public static void repair(RaftStorage storage, long appliedIndex) throws IOException {
    try (DurableIndexFile durableIndex =
        new DurableIndexFile(storage.getStorageDir().getCurrentDir().toPath())) {
      long last = RaftLog.INVALID_LOG_INDEX;
      for (LogSegmentPath segment : LogSegmentPath.getLogSegmentPaths(storage)) {
        Path file = segment.getPath();
        if (LogRecovery.isOpen(file)) {
          last = repairSegment(file, LogRecovery.firstIndex(file), appliedIndex, durableIndex);
          // Also what a killed process wrote last: all that is found will be acknowledged.
          DurableFiles.fsyncFile(file);
        }
      }
      durableIndex.reset(last);
    }
  }

  /** As above, for one file. Returns the index of its last entry. */
  static long repairSegment(
      Path segment, long firstIndex, long appliedIndex, DurableIndexFile durableIndex)
      throws IOException {
    byte[] bytes = Files.readAllBytes(segment);
    SegmentScan scan = SegmentScan.of(bytes, firstIndex);
    if (scan.end() == bytes.length) {
      // Raft's truncation leaves this too, and lowers the durable index only afterwards.
      return scan.lastIndex();
    }
    long firstInvalidIndex = scan.lastIndex() + 1;
    if (scan.tail() == Tail.CORRUPT
        || (scan.tail() == Tail.TORN && firstInvalidIndex <= appliedIndex)) {
      throw new CorruptDataException(scan.describe(segment));
    }
    long fsyncedIndex = durableIndex.read();
    if (fsyncedIndex >= firstInvalidIndex && fsyncedIndex > appliedIndex) {
      throw new CorruptDataException(
          String.format(
              "%s, and it is not a torn write: the log was fsynced up to entry %d (a cluster of one"
                  + " without a backup can give up the entries from %d on by deleting %s)",
              scan.describe(segment), fsyncedIndex, firstInvalidIndex, durableIndex.path()));
    }
    if (scan.tail() != Tail.EMPTY) {
      LOG.atWarn()
          .addKeyValue("path", segment)
          .addKeyValue("index", firstInvalidIndex)
          .addKeyValue("offset", scan.end())
          .addKeyValue("durable-index", fsyncedIndex)
          .log("repairing a torn write: truncating the Raft log");
      try (FileChannel file = FileChannel.open(segment, StandardOpenOption.WRITE)) {
        file.truncate(scan.end());
      }
    }
    return scan.lastIndex();
  }
}
