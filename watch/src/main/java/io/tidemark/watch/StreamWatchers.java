package io.tidemark.watch;

import java.util.LinkedHashSet;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The watchers of one stream, with the counts that progress requests need. Confined to the
 * dispatcher thread.
 */
final class StreamWatchers {
  /**
   * Never assigned to a watcher, because rejected create requests and stream-wide progress
   * notifications use this ID.
   */
  private static final long RESERVED_ID = -1;

  private final WatcherIdMap byId;
  private final Set<Watcher> progressNotifyWatchers = new LinkedHashSet<>(2);

  private long nextId;
  private long bytes;
  private int activeCount;
  private int syncedCount;

  /** The active watchers that started at an earlier revision and have not been synced yet. */
  private int replayingCount;

  /** The highest revision that a response has reported ahead of the notified revision. */
  private long minProgressRevision;

  /** The number of active watchers for each start revision that was in the future. */
  private final TreeMap<Long, Integer> futureStarts = new TreeMap<>();

  private boolean perWatcherProgressSent;
  private long lastPerWatcherProgressNanos;
  private boolean hasResumed;
  private long lastResumeNanos;

  /**
   * Creates an empty collection.
   *
   * @param hashSeed seeds the hash function for watch IDs
   */
  StreamWatchers(long hashSeed) {
    this.byId = new WatcherIdMap(hashSeed);
  }

  /** Returns an unused watch ID, for a create request that specifies none. */
  long allocateId() {
    while (byId.contains(nextId) || nextId == RESERVED_ID) {
      nextId++;
    }
    return nextId++;
  }

  boolean isIdInUse(long id) {
    return byId.contains(id) || id == RESERVED_ID;
  }

  void add(Watcher watcher, long revision) {
    byId.put(watcher);
    bytes += watcher.bytes();
    raiseMinProgressRevision(revision);
    if (watcher.spec.progressNotify()) {
      progressNotifyWatchers.add(watcher);
    }
    watcher.startsInFuture = watcher.spec.startRevision() > revision;
    countFutureStart(watcher, 1);
  }

  private void countFutureStart(Watcher watcher, int delta) {
    if (watcher.startsInFuture) {
      futureStarts.merge(watcher.spec.startRevision(), delta, (a, b) -> a + b == 0 ? null : a + b);
    }
  }

  void raiseMinProgressRevision(long revision) {
    minProgressRevision = Math.max(minProgressRevision, revision);
  }

  @Nullable Watcher remove(long id) {
    Watcher removed = byId.remove(id);
    bytes -= removed == null ? 0 : removed.bytes();
    return removed;
  }

  /** Updates the counts and sets for a watcher's state transition. */
  void onStateChange(Watcher watcher, WatcherState from, WatcherState to) {
    activeCount += toInt(to != WatcherState.ENDED) - toInt(from != WatcherState.ENDED);
    syncedCount += toInt(to == WatcherState.SYNCED) - toInt(from == WatcherState.SYNCED);
    if (!watcher.wasSynced) {
      replayingCount += toInt(isBehind(to)) - toInt(isBehind(from));
    }
    if (to == WatcherState.ENDED) {
      progressNotifyWatchers.remove(watcher);
      countFutureStart(watcher, -1);
    }
  }

  /** Returns the heap of the watchers. */
  long bytes() {
    return bytes;
  }

  int activeCount() {
    return activeCount;
  }

  /** Returns whether etcd would respond to a progress request that arrives at this revision. */
  boolean respondsToProgressRequest(long revision) {
    return activeCount > 0 && replayingCount == 0 && futureStarts.higherKey(revision) == null;
  }

  /** Returns whether a stream-wide progress notification is valid for every watcher. */
  boolean canReportProgress(long notifiedRevision) {
    return syncedCount == activeCount
        && notifiedRevision >= minProgressRevision
        && futureStarts.higherKey(notifiedRevision) == null;
  }

  /**
   * Rate-limits per-watcher responses to progress requests: returns true at most once per {@code
   * intervalNanos}.
   */
  boolean tryAcquirePerWatcherProgress(long now, long intervalNanos) {
    if (perWatcherProgressSent && now - lastPerWatcherProgressNanos < intervalNanos) {
      return false;
    }
    perWatcherProgressSent = true;
    lastPerWatcherProgressNanos = now;
    return true;
  }

  void forEach(Consumer<Watcher> visitor) {
    byId.forEach(visitor);
  }

  /** Returns the watchers that requested periodic progress notifications. */
  Set<Watcher> progressNotifyWatchers() {
    return progressNotifyWatchers;
  }

  private static boolean isBehind(WatcherState state) {
    return state == WatcherState.UNSYNCED || state == WatcherState.VICTIM;
  }

  private static int toInt(boolean condition) {
    return condition ? 1 : 0;
  }

  /** Records the creation of an unsynced watcher, and returns whether another one was recent. */
  boolean recordResume(long nowNanos, long intervalNanos) {
    boolean recent = hasResumed && nowNanos - lastResumeNanos < intervalNanos;
    hasResumed = true;
    lastResumeNanos = nowNanos;
    return recent;
  }
}
