package io.tidemark.raftcore.ratis.log;

import io.tidemark.common.io.DurableFiles;
import io.tidemark.raftcore.CorruptDataException;
import io.tidemark.raftcore.ratis.log.SegmentScan.Tail;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.channels.Channels;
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
 * Repairs a torn write at the end of the Raft log.
 *
 * <p>After a power failure, any sector of the records that were waiting for an fsync may read as
 * zeros. Ratis fails to open such a log because of the checksum, although none of these records was
 * acknowledged. Conversely, it silently drops acknowledged records that are all zeros or run past
 * the end of the file. This class runs before Ratis opens the log: it moves a torn write to {@link
 * BrokenFiles} and rejects any other damage.
 *
 * <p>As in etcd's WAL, the first invalid record counts as torn only if it contains a sector of
 * zeros or runs past the end of the file. Unlike in etcd, it must also be newer than the {@link
 * DurableIndexFile} and the store, because a corrupt acknowledged record can look the same. For the
 * same reason, a log that ends before the durable index is rejected unless the store contains the
 * missing entries.
 *
 * <p>Compare etcd's {@code isTornEntry} and {@code wal.Repair}.
 */
public final class TornWriteRepair {
  private static final Logger LOG = LoggerFactory.getLogger(TornWriteRepair.class);

  /** The JDK copies each write into a direct buffer, which the thread then keeps. */
  private static final int WRITE_BYTES = 64 << 10;

  private TornWriteRepair() {}

  /**
   * Runs the {@link SegmentGapRepair}, and truncates a torn write at the end of the newest segment.
   * Must run before Ratis opens the log. Blocks while it reads that segment.
   *
   * @param appliedIndex the store's applied index
   * @return the index of the last log entry, or -1 if there are no segments
   * @throws CorruptDataException if the segment is corrupt in another way, or fsynced entries are
   *     missing; the segment is left unchanged
   */
  public static long repair(RaftStorage storage, long appliedIndex) throws IOException {
    Path logDir = storage.getStorageDir().getCurrentDir().toPath();
    try (DurableIndexFile durableIndex = new DurableIndexFile(logDir)) {
      SegmentGapRepair.repair(storage, appliedIndex, durableIndex.read());
      List<LogSegmentPath> segments = LogSegmentPath.getLogSegmentPaths(storage);
      long last = RaftLog.INVALID_LOG_INDEX;
      if (segments.isEmpty()) {
        checkNothingLost("the log has no segments", appliedIndex + 1, appliedIndex, durableIndex);
      } else {
        Path newest = segments.get(segments.size() - 1).getPath();
        long first = LogRecovery.firstIndex(newest);
        last = repairSegment(newest, first, appliedIndex, durableIndex);
        // Fsync first: a killed process may have left entries only in the page cache, and this
        // member will acknowledge every entry that it finds.
        DurableFiles.fsyncFile(newest);
        long lastByName = LogRecovery.lastIndexByName(newest);
        if (lastByName >= 0 && last != lastByName) {
          // An interrupted truncation has shortened the segment or renamed it, but not both.
          Files.move(newest, logDir.resolve("log_inprogress_" + first));
        }
      }
      DurableFiles.fsyncDirectory(logDir);
      durableIndex.reset(Math.max(last, appliedIndex));
      return last;
    }
  }

  /**
   * Repairs one segment file, writes its valid records again, and returns the index of its last
   * entry.
   */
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
      Path copy = BrokenFiles.copyTail(segment, bytes, scan.end());
      LOG.atWarn()
          .addKeyValue("path", segment)
          .addKeyValue("broken-file", copy)
          .addKeyValue("index", firstInvalidIndex)
          .addKeyValue("offset", scan.end())
          .addKeyValue("durable-index", durableIndex.read())
          .log("repairing a torn write: truncating the Raft log");
    }
    try (FileChannel file = FileChannel.open(segment, StandardOpenOption.WRITE)) {
      // After a failed fsync, Linux keeps the pages readable but marks them clean, so that no later
      // fsync writes them. See Rebello et al., "Can Applications Recover from fsync Failures?".
      OutputStream out = Channels.newOutputStream(file);
      for (int at = 0; at < scan.end(); at += WRITE_BYTES) {
        out.write(bytes, at, Math.min(WRITE_BYTES, scan.end() - at));
      }
      if (scan.tail() != Tail.EMPTY) {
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
              "%s, and it is not a torn write: the log was fsynced up to entry %d (a"
                  + " single-member cluster without a backup can discard the entries from %d on by"
                  + " deleting %s)",
              finding, fsyncedIndex, firstLostIndex, durableIndex.path()));
    }
  }
}
