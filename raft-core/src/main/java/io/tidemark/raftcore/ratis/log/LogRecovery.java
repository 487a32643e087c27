package io.tidemark.raftcore.ratis.log;

import io.tidemark.raftcore.snapshot.CorruptDataException;
import io.tidemark.raftcore.snapshot.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.raftlog.segmented.LogSegmentPath;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.thirdparty.com.google.protobuf.InvalidProtocolBufferException;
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

  /** The applied index of a store that was restored from a backup and has no log yet. */
  private static final long RESTORED_INDEX = 1;

  private LogRecovery() {}

  /**
   * Checks that the log and the store together hold every entry that was fsynced, repairs what a
   * crash may leave, and deletes the segments that are not needed. Reads the rest of the log.
   *
   * @param appliedIndex the store's position; negative if it has none
   * @param retainedBytes see {@link #deleteAppliedSegments}
   * @throws CorruptDataException if a check fails
   */
  public static void recover(RaftStorage storage, long appliedIndex, long retainedBytes)
      throws IOException {
    checkConfiguration(storage, appliedIndex);
    long lastIndex = TornWriteRepair.repair(storage, appliedIndex);
    deleteIfBehindStore(storage, lastIndex, appliedIndex);
    checkNoGap(storage, appliedIndex);
    deleteAppliedSegments(storage, appliedIndex, retainedBytes);
    checkOlderSegments(storage);
  }

  /**
   * Ratis saves each configuration that it applies, and silently falls back to the initial members
   * if it cannot read the file. A member that began alone would then elect itself.
   */
  private static void checkConfiguration(RaftStorage storage, long appliedIndex)
      throws IOException {
    if (appliedIndex <= RESTORED_INDEX) {
      return;
    }
    Path file = storage.getStorageDir().getCurrentDir().toPath().resolve("raft-meta.conf");
    try {
      if (!LogEntryProto.parseFrom(Files.readAllBytes(file)).hasConfigurationEntry()) {
        throw new CorruptDataException(file + " holds no cluster configuration");
      }
    } catch (NoSuchFileException | InvalidProtocolBufferException e) {
      throw new CorruptDataException(file + " is missing or invalid");
    }
  }

  /** The index of a segment's first entry, by its name. */
  static long firstIndex(Path segment) {
    Matcher name = ANY_SEGMENT.matcher(segment.getFileName().toString());
    if (!name.matches()) {
      throw new IllegalArgumentException("not a segment of a log: " + segment);
    }
    return Long.parseLong(name.group(1));
  }

  /** The index of a closed segment's last entry, by its name; -1 for the open segment. */
  static long lastIndexByName(Path segment) {
    Matcher closed = CLOSED_SEGMENT.matcher(segment.getFileName().toString());
    return closed.matches() ? Long.parseLong(closed.group(2)) : -1;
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
   * Refuses a log that begins after the entry that the store needs next, or lacks a segment: files
   * of the log or of the store are missing, and what was in them would be passed over.
   *
   * @param appliedIndex the store's position; negative if it has none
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
   * Checks the checksums of all segments but the newest. Ratis would accept a short segment, and
   * delete an empty one.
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
   * Deletes the log if the store contains all of it and more: a member died after it took in a
   * snapshot and before its log worker had dropped the log. Ratis would keep the open segment, and
   * then refuse every entry for the gap before it, for ever.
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
   * Deletes the segments that the store contains, but for the newest {@code retainedBytes} bytes of
   * the log: followers may still ask for these. Ratis reads and checks every entry that it finds,
   * which can take longer than all else that a start does.
   *
   * @param appliedIndex the store's position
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
}
