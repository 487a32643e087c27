package io.tidemark.watch;

import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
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
  private final Set<Watcher> victims = new LinkedHashSet<>(2);

  private long nextId;
  private long bytes;
  private int activeCount;
  private int syncedCount;

  /** The highest header revision of any created response on this stream. */
  private long createdRevision;

  /**
   * The lowest revision that a stream-wide progress notification may report: the maximum of the
   * active watchers' own minimums. May be too high while {@link #minProgressRevisionStale} is set.
   */
  private long minProgressRevision;

  private boolean minProgressRevisionStale;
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
    recordCreatedRevision(revision);
    if (watcher.spec.progressNotify()) {
      progressNotifyWatchers.add(watcher);
    }
    updateMinProgressRevision(watcher);
  }

  /** Records the revision of a created response. No later progress notification may be below it. */
  void recordCreatedRevision(long revision) {
    createdRevision = Math.max(createdRevision, revision);
  }

  @Nullable Watcher remove(long id) {
    Watcher removed = byId.remove(id);
    bytes -= removed == null ? 0 : removed.bytes();
    return removed;
  }

  void updateMinProgressRevision(Watcher watcher) {
    minProgressRevision = Math.max(minProgressRevision, watcher.minProgressRevision());
  }

  /** Updates the counts and sets for a watcher's state transition. */
  void onStateChange(Watcher watcher, WatcherState from, WatcherState to) {
    activeCount += toInt(to != WatcherState.ENDED) - toInt(from != WatcherState.ENDED);
    syncedCount += toInt(to == WatcherState.SYNCED) - toInt(from == WatcherState.SYNCED);
    if (from == WatcherState.VICTIM) {
      victims.remove(watcher);
    }
    if (to == WatcherState.VICTIM) {
      victims.add(watcher);
    }
    if (to == WatcherState.ENDED) {
      progressNotifyWatchers.remove(watcher);
      minProgressRevisionStale |= watcher.minProgressRevision() >= minProgressRevision;
    }
  }

  /** Returns the heap of the watchers. */
  long bytes() {
    return bytes;
  }

  int activeCount() {
    return activeCount;
  }

  /**
   * Returns whether a stream-wide progress notification at {@code notifiedRevision} is valid for
   * every watcher.
   */
  boolean canReportProgress(long notifiedRevision) {
    if (syncedCount != activeCount || notifiedRevision < createdRevision) {
      return false;
    }
    if (notifiedRevision < minProgressRevision && minProgressRevisionStale) {
      minProgressRevision = 0;
      minProgressRevisionStale = false;
      byId.forEach(
          watcher -> {
            if (watcher.isActive()) {
              updateMinProgressRevision(watcher);
            }
          });
    }
    return notifiedRevision >= minProgressRevision;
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

  /** Returns a copy of the victims, so that the caller can change their state while iterating. */
  List<Watcher> victims() {
    return List.copyOf(victims);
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
