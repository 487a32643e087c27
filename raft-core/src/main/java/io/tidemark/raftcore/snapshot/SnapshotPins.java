package io.tidemark.raftcore.snapshot;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.ratis.server.storage.FileInfo;
import org.apache.ratis.statemachine.SnapshotInfo;
import org.apache.ratis.util.Timestamp;

/**
 * The snapshots that followers are being sent, the last one for each, and where in the log these
 * followers go on.
 *
 * <p>Files of a snapshot are opened one after the other, and sending them all may take longer than
 * two checkpoints are apart. Whoever found the rest of them gone, or the log after them, would be
 * sent the next snapshot, and under a steady load never catch up.
 *
 * <p>A follower that falls silent, or costs too much log, is given up. Thread-safe.
 */
public final class SnapshotPins {
  /** How long nothing may be heard of a follower; a chunk may take it twelve seconds. */
  private static final long FOLLOWER_TIMEOUT_MILLIS = 30_000;

  /** Log on disk for whose sake nobody is given up; it has about as much whenever some may go. */
  private static final long MAX_PINNED_LOG_BYTES = 400L << 20;

  private final Map<String, Pin> byFollower = new ConcurrentHashMap<>();

  SnapshotPins() {}

  /** A follower as the one who sends to it knows it. */
  public interface FollowerProgress {
    /** The last entry that it is known to have, by itself or inside of a snapshot. */
    long matchIndex();

    /** When it answered last. */
    Timestamp lastResponseTime();
  }

  private record Pin(long index, long bytes, Timestamp startTime, FollowerProgress progress) {
    boolean isInstalled() {
      return progress.matchIndex() >= index;
    }

    /** Who never answers isn't there: it is sent the beginning of one snapshot after the other. */
    boolean isFollowerActive() {
      return progress.lastResponseTime().compareTo(startTime) > 0
          && progress.lastResponseTime().elapsedTimeMs() <= FOLLOWER_TIMEOUT_MILLIS;
    }

    /** Entries are sent with the position of the one before them, so the last it has stays too. */
    long purgeableIndex() {
      return Math.max(index, progress.matchIndex()) - 1;
    }
  }

  /** A follower is sent a snapshot from that time on, and none that was begun before. */
  public void pin(
      String follower, SnapshotInfo snapshot, FollowerProgress progress, Timestamp time) {
    long bytes = snapshot.getFiles().stream().mapToLong(FileInfo::getFileSize).sum();
    byFollower.put(follower, new Pin(snapshot.getIndex(), bytes, time, progress));
  }

  /**
   * How much of the log may go.
   *
   * @param upTo index up to which it may go for everybody else
   * @param latestSnapshotIndex index of the newest snapshot; who has that much of the log is like
   *     everybody else
   * @param logBytes what the log has on disk. When it has more than a snapshot, sending the next
   *     snapshot costs no more than sending the log.
   */
  long purgeableIndex(long upTo, long latestSnapshotIndex, long logBytes) {
    byFollower
        .values()
        .removeIf(
            d ->
                d.progress().matchIndex() >= latestSnapshotIndex
                    || logBytes > MAX_PINNED_LOG_BYTES + d.bytes());
    return byFollower.values().stream()
        .filter(Pin::isFollowerActive)
        .mapToLong(Pin::purgeableIndex)
        .reduce(upTo, Math::min);
  }

  /** Whether somebody still needs the files of the snapshot at this index. */
  boolean isPinned(long index) {
    return byFollower.values().stream()
        .anyMatch(d -> d.index() == index && !d.isInstalled() && d.isFollowerActive());
  }
}
