package io.tidemark.watch;

import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The watchers of one stream. Thread: dispatcher. */
final class StreamWatchers {
  /** Never handed out: it is the id of failures and of progress for the whole stream. */
  private static final long RESERVED_ID = -1;

  private final WatcherIdMap byId;
  private final Set<Watcher> progressNotifyWatchers = new LinkedHashSet<>(2);
  private final Set<Watcher> victims = new LinkedHashSet<>(2);

  private long nextId;
  private long bytes;
  private int activeCount;
  private int syncedCount;

  /** Highest revision a created message of this stream named. */
  private long createdRevision;

  /**
   * Upper bound of the watchers' ready revisions; exact unless {@link #minProgressRevisionStale}.
   */
  private long minProgressRevision;

  private boolean minProgressRevisionStale;
  private long nextPerWatcherProgressNanos = Long.MIN_VALUE;

  /** Without watchers; {@code hashSeed} is the table's. */
  StreamWatchers(long hashSeed) {
    this.byId = new WatcherIdMap(hashSeed);
  }

  /** An unused id for a client that didn't choose one. */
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

  /** Remembers the revision of a created message, which no progress may undercut. */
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

  /** Keeps the counts while a watcher changes its state. */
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

  /** The stream is closed: says what its watchers took, once. */
  long releaseBytes() {
    long released = bytes;
    bytes = 0;
    return released;
  }

  int activeCount() {
    return activeCount;
  }

  /** Whether one answer can speak for every watcher of the stream. */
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
   * Takes the turn for answers by single watchers, which come at most once per {@code
   * intervalNanos}.
   */
  boolean tryAcquirePerWatcherProgress(long now, long intervalNanos) {
    if (now < nextPerWatcherProgressNanos) {
      return false;
    }
    nextPerWatcherProgressNanos = now + intervalNanos;
    return true;
  }

  void forEach(Consumer<Watcher> visitor) {
    byId.forEach(visitor);
  }

  /** Watchers that asked for progress notifications. */
  Set<Watcher> progressNotifyWatchers() {
    return progressNotifyWatchers;
  }

  /** A copy, as the caller changes their state. */
  List<Watcher> victims() {
    return List.copyOf(victims);
  }

  private static int toInt(boolean condition) {
    return condition ? 1 : 0;
  }
}
