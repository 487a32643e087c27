package io.tidemark.raftcore.ratis.log;

import io.tidemark.common.io.DurableFiles;
import io.tidemark.raftcore.CorruptDataException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.ratis.server.raftlog.segmented.LogSegmentPath;
import org.apache.ratis.server.storage.RaftStorage;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Validates and repairs the Raft log files against the store at startup, before Ratis opens them.
 *
 * <p>Ratis opens whatever segments it finds. It silently accepts a log from which entries are
 * missing, cannot append to a log that ends before the store, and decodes even the segments that
 * are already applied. This class rejects the first kind of log, deletes the second, and deletes
 * applied segments to shorten the start.
 */
public final class LogRecovery {
  private static final Logger LOG = LoggerFactory.getLogger(LogRecovery.class);
  private static final Pattern CLOSED_SEGMENT = Pattern.compile("log_(\\d+)-(\\d+)");

  private static final Pattern ANY_SEGMENT =
      Pattern.compile("log_(?:inprogress_)?(\\d+)(?:-\\d+)?");

  /** Each start begins a segment, however few entries the previous one has. */
  private static final int MAX_RETAINED_SEGMENTS = 64;

  private LogRecovery() {}

  /**
   * Checks that the log and the store together contain every fsynced entry, repairs the effects of
   * a crash, and deletes unneeded segments. Reads all remaining segments.
   *
   * @param appliedIndex the store's applied index; negative for an empty store
   * @param retainedBytes see {@link #deleteAppliedSegments}
   * @throws CorruptDataException if a check fails
   */
  public static void recover(RaftStorage storage, long appliedIndex, long retainedBytes)
      throws IOException {
    long lastIndex = TornWriteRepair.repair(storage, appliedIndex);
    deleteIfBehindStore(storage, lastIndex, appliedIndex);
    checkNoGap(storage, appliedIndex);
    deleteAppliedSegments(storage, appliedIndex, retainedBytes);
    checkOlderSegments(storage);
  }

  /** Parses the index of a segment's first entry from its file name. */
  static long firstIndex(Path segment) {
    Matcher name = ANY_SEGMENT.matcher(segment.getFileName().toString());
    if (!name.matches()) {
      throw new IllegalArgumentException("not a Raft log segment: " + segment);
    }
    return Long.parseLong(name.group(1));
  }

  /**
   * Parses the index of a closed segment's last entry from its file name. Returns -1 for the open
   * segment.
   */
  static long lastIndexByName(Path segment) {
    Matcher closed = CLOSED_SEGMENT.matcher(segment.getFileName().toString());
    return closed.matches() ? Long.parseLong(closed.group(2)) : -1;
  }

  /**
   * Returns the last index of each closed segment that ends at or before {@code index}, in
   * ascending order. Safe while the log is being written, unlike Ratis's own listing, which deletes
   * a newly created segment that is still empty.
   */
  static List<Long> closedSegmentEndsUpTo(RaftStorage storage, long index) throws IOException {
    try (Stream<Path> files = Files.list(storage.getStorageDir().getCurrentDir().toPath())) {
      return files
          .map(LogRecovery::lastIndexByName)
          .filter(end -> end >= 0 && end <= index)
          .sorted()
          .toList();
    }
  }

  /**
   * Rejects a log that starts after the next entry to apply, or that has a gap between segments.
   * Log or store files are then missing, and their entries would be silently skipped.
   *
   * @param appliedIndex the store's applied index; negative for an empty store
   */
  private static void checkNoGap(RaftStorage storage, long appliedIndex) throws IOException {
    List<LogSegmentPath> segments = LogSegmentPath.getLogSegmentPaths(storage);
    long first = segments.stream().mapToLong(s -> firstIndex(s.getPath())).min().orElse(0);
    if (first > appliedIndex + 1) {
      throw new CorruptDataException(
          String.format(
              "the log begins with entry %d, but the store ends with entry %d: entries between them"
                  + " are missing",
              first, appliedIndex));
    }
    for (int i = 1; i < segments.size(); i++) {
      Path previous = segments.get(i - 1).getPath();
      Path next = segments.get(i).getPath();
      if (firstIndex(next) > lastIndexByName(previous) + 1) {
        throw new CorruptDataException(
            "log entries are missing between " + previous + " and " + next);
      }
    }
  }

  /**
   * Verifies the checksums of all segments except the newest. Ratis would accept a truncated
   * segment and delete an empty one.
   */
  private static void checkOlderSegments(RaftStorage storage) throws IOException {
    List<LogSegmentPath> segments = LogSegmentPath.getLogSegmentPaths(storage);
    for (int i = 0; i + 1 < segments.size(); i++) {
      Path segment = segments.get(i).getPath();
      SegmentScan scan = SegmentScan.of(Files.readAllBytes(segment), firstIndex(segment));
      if (scan.tail() != SegmentScan.Tail.EMPTY || scan.lastIndex() < lastIndexByName(segment)) {
        throw new CorruptDataException(scan.describe(segment));
      }
    }
  }

  /**
   * Deletes the log if it ends before the store's applied index. This happens when a member crashes
   * after installing a snapshot and before the log worker has discarded the log. Ratis would keep
   * the open segment and then permanently reject new entries because of the gap.
   */
  private static void deleteIfBehindStore(RaftStorage storage, long last, long appliedIndex)
      throws IOException {
    List<LogSegmentPath> segments = LogSegmentPath.getLogSegmentPaths(storage);
    if (segments.isEmpty() || last >= appliedIndex) {
      return;
    }
    LOG.atInfo()
        .addKeyValue("last-index", last)
        .addKeyValue("applied-index", appliedIndex)
        .log("discarding a Raft log that ends before the store");
    delete(segments, storage);
  }

  /**
   * Deletes fully applied segments, except for the newest {@code retainedBytes} of the log, which
   * lagging followers may still need. Ratis reads and verifies every entry when it opens the log,
   * which can dominate the startup time.
   */
  static void deleteAppliedSegments(RaftStorage storage, long appliedIndex, long retainedBytes)
      throws IOException {
    List<LogSegmentPath> segments = LogSegmentPath.getLogSegmentPaths(storage);
    int deletableCount = segments.size();
    for (long newerBytes = 0; deletableCount > 0; deletableCount--) {
      Path segment = segments.get(deletableCount - 1).getPath();
      if (newerBytes >= retainedBytes && isFullyApplied(segment, appliedIndex)) {
        break;
      }
      newerBytes += Math.max(Files.size(segment), retainedBytes / MAX_RETAINED_SEGMENTS);
    }
    delete(segments.subList(0, deletableCount), storage);
  }

  private static boolean isFullyApplied(Path segment, long appliedIndex) {
    long last = lastIndexByName(segment);
    return last >= 0 && last <= appliedIndex;
  }

  /** Deletes segments durably. {@link SegmentGapRepair} completes an interrupted deletion. */
  static void delete(List<LogSegmentPath> segments, RaftStorage storage) throws IOException {
    for (LogSegmentPath segment : segments) {
      Files.delete(segment.getPath());
    }
    if (!segments.isEmpty()) {
      DurableFiles.fsyncDirectory(storage.getStorageDir().getCurrentDir().toPath());
    }
  }
}
