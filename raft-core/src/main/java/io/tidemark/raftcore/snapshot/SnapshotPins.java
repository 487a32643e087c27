package io.tidemark.raftcore.snapshot;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import org.apache.ratis.server.storage.FileInfo;
import org.apache.ratis.statemachine.SnapshotInfo;
import org.apache.ratis.util.Timestamp;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Retains the snapshot that is being sent to each follower, and the log entries that follow it.
 *
 * <p>Ratis opens the files of a snapshot one at a time, and a transfer can outlast two checkpoints.
 * If the remaining files or the following log entries were deleted in the meantime, the follower
 * would need the next snapshot, and under steady load would never catch up.
 *
 * <p>This retention, called a pin, ends when the follower stops responding or the log grows too
 * large. Thread-safe.
 */
public final class SnapshotPins {
  private static final Logger LOG = LoggerFactory.getLogger(SnapshotPins.class);

  /**
   * A follower's snapshot and log are retained for this long after its last response. Well above
   * the 12 s that one chunk may take.
   */
  private static final long FOLLOWER_TIMEOUT_MILLIS = 30_000;

  /**
   * The log is no longer retained for a follower once it exceeds the size of that follower's
   * snapshot by this much, which is about the log's normal size before a purge.
   */
  private static final long MAX_PINNED_LOG_BYTES = 400L << 20;

  private final Map<String, Pin> byFollower = new ConcurrentHashMap<>();

  SnapshotPins() {}

  /** The leader's view of a follower's progress. */
  public interface FollowerProgress {
    /** Returns the last index that the follower is known to have, in its log or in a snapshot. */
    long matchIndex();

    /** Returns the time of the follower's last response. */
    Timestamp lastResponseTime();

    /** Returns false if only the snapshot is retained for this follower, as for a read replica. */
    default boolean pinsLog() {
      return true;
    }
  }

  private record Pin(long index, long bytes, Timestamp startTime, FollowerProgress progress) {
    boolean isInstalled() {
      return progress.matchIndex() >= index;
    }

    /**
     * Returns whether the follower has responded recently and since the transfer started. A
     * follower that never responds would otherwise pin one snapshot after another.
     */
    boolean isFollowerActive() {
      return progress.lastResponseTime().compareTo(startTime) > 0
          && progress.lastResponseTime().elapsedTimeMs() <= FOLLOWER_TIMEOUT_MILLIS;
    }

    /**
     * Returns the index up to which this follower allows the log to be purged. Its last entry is
     * kept, because AppendEntries needs the term of the previous entry.
     */
    long purgeableIndex() {
      return Math.max(index, progress.matchIndex()) - 1;
    }
  }

  /**
   * Pins a snapshot for a follower, replacing that follower's previous pin.
   *
   * @param time the start of the transfer
   */
  public void pin(
      String follower, SnapshotInfo snapshot, FollowerProgress progress, Timestamp time) {
    long bytes = snapshot.getFiles().stream().mapToLong(FileInfo::getFileSize).sum();
    byFollower.put(follower, new Pin(snapshot.getIndex(), bytes, time, progress));
  }

  /**
   * Returns the index up to which the log may be purged, and drops obsolete pins.
   *
   * @param upTo the index to purge up to if no follower needs older entries
   * @param latestSnapshotIndex the index of the latest snapshot; a follower that has reached it
   *     needs no pin
   * @param logBytes the size of the log on disk; once it exceeds the size of a snapshot, sending
   *     the next snapshot costs no more than sending the log
   */
  long purgeableIndex(long upTo, long latestSnapshotIndex, long logBytes) {
    byFollower
        .values()
        .removeIf(pin ->
            pin.progress().matchIndex() >= latestSnapshotIndex
                || logBytes > MAX_PINNED_LOG_BYTES + pin.bytes());
    return byFollower.values().stream()
        .filter(pin -> pin.progress().pinsLog() && pin.isFollowerActive())
        .mapToLong(Pin::purgeableIndex)
        .reduce(upTo, Math::min);
  }

  /** Drops the pins of the followers whose IDs match. */
  public void removePeers(Predicate<String> ids) {
    byFollower.keySet().removeIf(ids);
  }

  /** Drops all pins, because the log has outgrown its share of the volume. */
  void releaseAll() {
    byFollower.forEach((follower, pin) -> {
      if (pin.isFollowerActive()) {
        LOG.atWarn()
            .addKeyValue("remote-peer-id", follower)
            .log(
                "no longer keeping the Raft log for a member that is catching up, because it takes an eighth of the volume; the member needs another snapshot, and catches up only with fewer writes, a faster link or a larger volume here");
      }
    });
    byFollower.clear();
  }

  /** Returns whether a follower still needs the files of the snapshot at this index. */
  boolean isPinned(long index) {
    return byFollower.values().stream()
        .anyMatch(pin -> pin.index() == index && !pin.isInstalled() && pin.isFollowerActive());
  }
}
