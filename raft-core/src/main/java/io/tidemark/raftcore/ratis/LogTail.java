package io.tidemark.raftcore.ratis;

import io.tidemark.raftcore.snapshot.DurableFile;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import org.apache.ratis.server.raftlog.segmented.LogSegmentPath;
import org.apache.ratis.server.storage.RaftStorage;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What a power failure leaves of a record that was being written: its file has the length, but some
 * sectors never came to the disk and read as zeros. Nobody was told that such a record is there, so
 * it is cut off. Ratis would refuse the log for its checksum.
 *
 * <p>Only what can be nothing else is cut: the last record of the open segment, with nothing but
 * zeros from the beginning of some sector to its end, its checksum among them, with nothing behind
 * it, and newer than the store. A sector of zeros before a checksum that is there proves nothing:
 * the zeros may be a client's, and the record damaged after it was acknowledged. Anything else
 * stays as it is, for Ratis to refuse.
 */
final class LogTail {
  private static final Logger LOG = LoggerFactory.getLogger(LogTail.class);

  /** The smallest unit that a disk writes whole; larger ones are multiples of it. */
  static final int SECTOR = 512;

  private LogTail() {}

  /**
   * Cuts an incomplete record off the open segment. Before Ratis opens the log; blocks on the disk
   * for reading one segment.
   *
   * @param applied the store's position: up to it everything was complete once
   */
  static void cutIncomplete(RaftStorage storage, long applied) throws IOException {
    List<LogSegmentPath> segments = LogSegmentPath.getLogSegmentPaths(storage);
    for (LogSegmentPath segment : segments) {
      Path file = segment.getPath();
      if (LogRemains.isOpen(file)) {
        cut(file, LogRemains.firstIndex(file), applied);
        // Also what a killed process wrote last: all that is found will be confirmed to a leader.
        DurableFile.syncContent(file);
      }
    }
  }

  /** As above, for one file. */
  static void cut(Path segment, long firstIndex, long applied) throws IOException {
    byte[] bytes = Files.readAllBytes(segment);
    SegmentScan.Frame bad = SegmentScan.of(bytes, firstIndex).bad();
    if (bad == null || bad.index() <= applied || !isIncomplete(bytes, bad)) {
      return;
    }
    LOG.warn(
        "{}: record {} at byte {} was never written whole (the power failed?): cutting it off",
        segment,
        bad.index(),
        bad.from());
    try (FileChannel file = FileChannel.open(segment, StandardOpenOption.WRITE)) {
      file.truncate(bad.from());
    }
  }

  private static boolean isIncomplete(byte[] bytes, SegmentScan.Frame bad) {
    if (!SegmentScan.isZero(bytes, bad.to(), bytes.length)) {
      return false; // something follows it, so it was whole once
    }
    int sector = (bad.from() / SECTOR + 1) * SECTOR; // its first one has its first bytes
    int last = (bad.to() - 1) / SECTOR * SECTOR;
    return last >= sector
        && bad.to() - last >= SegmentScan.CHECKSUM_BYTES
        && SegmentScan.isZero(bytes, last, bad.to());
  }
}
