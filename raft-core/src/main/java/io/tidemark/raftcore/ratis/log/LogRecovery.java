package io.tidemark.raftcore.ratis.log;

import io.tidemark.raftcore.snapshot.CorruptDataException;
import io.tidemark.raftcore.snapshot.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.ratis.server.raftlog.segmented.LogSegmentPath;
import org.apache.ratis.server.storage.RaftStorage;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What a member that starts has of its log on disk, beside what its store contains. Before Ratis
 * opens the log.
 */
public final class LogRecovery {
  private static final Logger LOG = LoggerFactory.getLogger(LogRecovery.class);
  private static final Pattern CLOSED_SEGMENT = Pattern.compile("log_(\\d+)-(\\d+)");

  private static final Pattern ANY_SEGMENT =
      Pattern.compile("log_(?:inprogress_)?(\\d+)(?:-\\d+)?");

  private LogRecovery() {}

  /** The index of a segment's first entry, by its name. */
  static long firstIndex(Path segment) {
    Matcher name = ANY_SEGMENT.matcher(segment.getFileName().toString());
    if (!name.matches()) {
      throw new IllegalArgumentException("not a segment of a log: " + segment);
    }
    return Long.parseLong(name.group(1));
  }

  /** Whether it is being written. */
  static boolean isOpen(Path segment) {
    return !CLOSED_SEGMENT.matcher(segment.getFileName().toString()).matches();
  }

  /**
   * The last entries of closed segments, up to an index, the oldest first. While the log is
   * written: so not by Ratis's own listing, which deletes a segment that was just made and is still
   * empty.
   */
  static List<Long> closedSegmentEndsUpTo(RaftStorage storage, long index) throws IOException {
    try (Stream<Path> files = Files.list(storage.getStorageDir().getCurrentDir().toPath())) {
      return files
          .map(file -> CLOSED_SEGMENT.matcher(file.getFileName().toString()))
          .filter(Matcher::matches)
          .map(name -> Long.parseLong(name.group(2)))
          .filter(end -> end <= index)
          .sorted()
          .toList();
    }
  }

  /**
   * Refuses a log that begins after the entry that the store needs next: files of the log or of the
   * store are missing, and what was in them would be passed over.
   *
   * @param appliedIndex the store's position; negative if it has none
   */
  public static void checkNoGap(RaftStorage storage, long appliedIndex) throws IOException {
    List<LogSegmentPath> segments = LogSegmentPath.getLogSegmentPaths(storage);
    long first = segments.stream().mapToLong(s -> firstIndex(s.getPath())).min().orElse(0);
    if (first > appliedIndex + 1) {
      throw new CorruptDataException(
          String.format(
              "the log begins with entry %d, but the store ends with entry %d: entries between them"
                  + " are missing",
              first, appliedIndex));
    }
  }

  /**
   * Checks the closed segments' checksums, and that no entry is missing between segments. Reads the
   * whole log.
   *
   * @param logDir the directory with the segments
   * @throws CorruptDataException if a check fails
   */
  static void verify(Path logDir) throws IOException {
    List<Path> segments;
    try (Stream<Path> files = Files.list(logDir)) {
      segments =
          files
              .filter(file -> ANY_SEGMENT.matcher(file.getFileName().toString()).matches())
              .sorted(Comparator.comparingLong(LogRecovery::firstIndex))
              .toList();
    }
    for (int i = 0; i < segments.size(); i++) {
      Path segment = segments.get(i);
      Matcher closed = CLOSED_SEGMENT.matcher(segment.getFileName().toString());
      if (!closed.matches()) {
        continue;
      }
      SegmentScan scan = SegmentScan.of(Files.readAllBytes(segment), firstIndex(segment));
      if (scan.tail() != SegmentScan.Tail.EMPTY
          || scan.lastIndex() < Long.parseLong(closed.group(2))) {
        throw new CorruptDataException(scan.describe(segment));
      }
      if (i + 1 < segments.size() && firstIndex(segments.get(i + 1)) > scan.lastIndex() + 1) {
        throw new CorruptDataException(
            "log entries are missing between " + segment + " and " + segments.get(i + 1));
      }
    }
  }

  /**
   * Deletes the log if the store contains all of it and more: a member died after it took in a
   * snapshot and before its log worker had dropped the log. Ratis would keep the open segment, and
   * then refuse every entry for the gap before it, for ever. Blocks on the disk for reading one
   * segment at most.
   *
   * @param appliedIndex the store's position
   */
  public static void deleteIfBehindStore(RaftStorage storage, long appliedIndex)
      throws IOException {
    List<LogSegmentPath> segments = LogSegmentPath.getLogSegmentPaths(storage);
    if (segments.isEmpty()) {
      return;
    }
    long last = lastIndex(segments);
    if (last >= appliedIndex) {
      return;
    }
    LOG.atInfo()
        .addKeyValue("last-index", last)
        .addKeyValue("applied-index", appliedIndex)
        .log("discarding a Raft log that ends before the store");
    delete(segments, storage);
  }

  /**
   * Deletes the segments that the store contains, but for the newest {@code retainedBytes} bytes of
   * the log: followers may still ask for these. Ratis reads and checks every entry that it finds,
   * which can take longer than all else that a start does.
   *
   * @param appliedIndex the store's position
   */
  public static void deleteAppliedSegments(
      RaftStorage storage, long appliedIndex, long retainedBytes) throws IOException {
    List<LogSegmentPath> segments = LogSegmentPath.getLogSegmentPaths(storage);
    int deletableCount = segments.size();
    for (long newerBytes = 0; deletableCount > 0; deletableCount--) {
      Path segment = segments.get(deletableCount - 1).getPath();
      if (newerBytes >= retainedBytes && isFullyApplied(segment, appliedIndex)) {
        break;
      }
      newerBytes += Files.size(segment);
    }
    delete(segments.subList(0, deletableCount), storage);
  }

  private static boolean isFullyApplied(Path segment, long appliedIndex) {
    Matcher closed = CLOSED_SEGMENT.matcher(segment.getFileName().toString());
    return closed.matches() && Long.parseLong(closed.group(2)) <= appliedIndex;
  }

  /** The oldest first, so that a crash leaves no gap. */
  private static void delete(List<LogSegmentPath> segments, RaftStorage storage)
      throws IOException {
    for (LogSegmentPath segment : segments) {
      Files.delete(segment.getPath());
    }
    if (!segments.isEmpty()) {
      DurableFiles.fsyncDirectory(storage.getStorageDir().getCurrentDir().toPath());
    }
  }

  private static long lastIndex(List<LogSegmentPath> segments) throws IOException {
    for (int i = segments.size() - 1; i >= 0; i--) {
      Path segment = segments.get(i).getPath();
      Matcher closed = CLOSED_SEGMENT.matcher(segment.getFileName().toString());
      long last =
          closed.matches() ? Long.parseLong(closed.group(2)) : lastIndexInOpenSegment(segment);
      if (last >= 0) {
        return last;
      }
    }
    return -1;
  }

  /** Negative if there is no entry. {@link TornWriteRepair} has checked the segment before. */
  private static long lastIndexInOpenSegment(Path openSegment) throws IOException {
    long first = firstIndex(openSegment);
    SegmentScan scan = SegmentScan.of(Files.readAllBytes(openSegment), first);
    return scan.lastIndex() < first ? -1 : scan.lastIndex();
  }
}
