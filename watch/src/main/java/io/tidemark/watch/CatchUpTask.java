package io.tidemark.watch;

import io.tidemark.common.flow.Priority;
import io.tidemark.mvcc.history.RevisionFragment;
import io.tidemark.mvcc.model.RevisionBatch;
import io.tidemark.watch.history.RetainedHistory;
import io.tidemark.watch.history.RevisionRing;
import io.tidemark.watch.history.WatchHistory;
import io.tidemark.watch.index.EventBatch;
import io.tidemark.watch.index.RevisionEvents;
import io.tidemark.watch.index.WatcherGroup;
import io.tidemark.watch.index.WatcherSet;
import io.tidemark.watch.model.EncodedEvent;
import io.tidemark.watch.model.WatchLimits;
import io.tidemark.watch.model.WatchSpec;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * One history scan for a group of unsynced watchers with similar {@code minRev}; the reading part
 * of etcd's {@code syncWatchers}. It reads from the in-memory ring of recent revisions if that has
 * the first revision, and otherwise from a store snapshot that is held only for this scan.
 *
 * <p>The scan ends at a revision boundary: when any watcher's event batch is full, when the scan
 * limits are reached, or at the current revision. It covers the same last revision for all its
 * watchers. For a watcher that receives a very large revision {@linkplain Watcher#isStreaming() in
 * fragments}, it reads one fragment instead.
 *
 * <p>The dispatcher creates the task and reads its result. {@link #run()} executes on a catch-up
 * thread and modifies no watcher.
 */
final class CatchUpTask {
  private static final int MAX_SCAN_REVISIONS = 16_384;

  private final RevisionRing ring;
  private final WatchHistory watchHistory;
  private final RetainedHistory retained;
  private final WatchLimits limits;
  private final WatchCounters counters;
  private final long maxScanBytes;
  private final List<Watcher> watchers;
  private final long[] minRevs;
  private final boolean allAcceptFragments;
  private final List<EventBatch> eventBatches = new ArrayList<>();
  private final WatcherGroup<Watcher> group = new WatcherGroup<>();
  private final Map<WatcherSet<Watcher>, EventBatch> eventBatchBySet = new HashMap<>();

  /** The number of watchers whose results the dispatcher has delivered. */
  int deliveredWatchers;

  private int nextSub;
  private long scannedRevisions;
  private long scannedBytes;
  private long matches;
  private long lastRevision;

  private long oversizedRevision;
  private List<EncodedEvent> oversizedEvents = List.of();
  private @Nullable RuntimeException failure;

  CatchUpTask(
      List<Watcher> watchers,
      RetainedHistory retained,
      UnsyncedWatcherSyncer.Dependencies dependencies) {
    this.retained = retained;
    this.watchers = watchers;
    this.ring = dependencies.ring();
    this.watchHistory = dependencies.watchHistory();
    this.limits = dependencies.limits();
    this.counters = dependencies.counters();
    this.maxScanBytes = dependencies.maxScanBytes();
    this.minRevs = watchers.stream().mapToLong(Watcher::minRev).toArray();
    this.allAcceptFragments = watchers.stream().allMatch(Watcher::acceptsFragments);
    this.nextSub = watchers.get(0).nextSub;
  }

  List<Watcher> watchers() {
    return watchers;
  }

  /** Returns the priority that all its watchers have. */
  Priority priority() {
    return watchers.get(0).priority();
  }

  long scannedBytes() {
    return scannedBytes;
  }

  /** Returns the size of the batch from which a watcher gets its events. */
  long producedBytes(int watcherIndex) {
    return eventBatches.get(watcherIndex).bytes();
  }

  /** Returns the last revision that the scan covered. */
  long lastRevision() {
    return lastRevision;
  }

  /**
   * Returns the sub-revision at which the next fragment starts, or {@link Watcher#NOT_STREAMING} if
   * no fragment follows.
   */
  int nextSub() {
    return nextSub;
  }

  /**
   * Returns the revision that this task could not read because it has too many or too large events
   * for all its watchers together, or 0 if there is none.
   */
  long oversizedRevision() {
    return oversizedRevision;
  }

  /**
   * Returns the events of {@link #oversizedRevision()} for the watchers that accept no fragments,
   * or an empty list if they exceed the limit for a response.
   */
  List<EncodedEvent> oversizedEvents() {
    return oversizedEvents;
  }

  /**
   * Returns whether {@link #oversizedRevision()} is too large even for this watcher alone. That is
   * known only if all watchers of the task have the same range and options.
   */
  boolean exceedsMemoryLimit(int watcherIndex) {
    return eventBatchBySet.size() == 1 && minRevs[watcherIndex] <= oversizedRevision;
  }

  /**
   * If a revision was too large for all watchers together, returns those of half of the {@link
   * WatcherSet}s, so that they can retry in a smaller task. Otherwise returns an empty list.
   */
  List<Watcher> watchersToSplitOff() {
    Set<EventBatch> selectedBatches = new HashSet<>();
    List<Watcher> found = new ArrayList<>();
    for (int i = 0; oversizedRevision > 0 && i < eventBatches.size(); i++) {
      if (selectedBatches.size() < eventBatchBySet.size() / 2) {
        selectedBatches.add(eventBatches.get(i));
      }
      if (selectedBatches.contains(eventBatches.get(i))) {
        found.add(watchers.get(i));
      }
    }
    return found;
  }

  @Nullable RuntimeException failure() {
    return failure;
  }

  /**
   * Returns the events for one watcher, starting at the {@code minRev} it had when the task was
   * created, and coalesced if it has that option.
   */
  List<EncodedEvent> events(int watcherIndex) {
    EventBatch batch = eventBatches.get(watcherIndex);
    return watchers.get(watcherIndex).spec.options().coalesce()
        ? batch.newestFrom(minRevs[watcherIndex])
        : batch.eventsFrom(minRevs[watcherIndex]);
  }

  /**
   * Runs the scan, which may block on disk I/O. An exception is stored for the dispatcher to
   * rethrow.
   */
  void run() {
    try {
      long from = prepare();
      if (nextSub == Watcher.NOT_STREAMING && ring.get(from) != null) {
        readRing(from);
      } else {
        readStore(from);
      }
    } catch (RuntimeException e) {
      failure = e;
    }
  }

  /**
   * Runs the scan over the revisions cached in memory only, so it never blocks. Reads nothing if
   * the first revision was evicted in the meantime.
   */
  void runFromRing() {
    readRing(prepare());
  }

  /**
   * Creates one event batch for each distinct range and options among the watchers, and returns
   * their lowest {@code minRev}.
   */
  private long prepare() {
    long from = Long.MAX_VALUE;
    for (int i = 0; i < minRevs.length; i++) {
      WatchSpec spec = watchers.get(i).spec;
      EventBatch eventBatch =
          eventBatchBySet.computeIfAbsent(group.getOrCreateSet(spec), set -> new EventBatch());
      eventBatch.registerWatcher(minRevs[i]);
      eventBatches.add(eventBatch);
      from = Math.min(from, minRevs[i]);
    }
    lastRevision = from - 1;
    return from;
  }

  private void readRing(long from) {
    long compactRevision = retained.oldestRevision();
    RevisionBatch batch = ring.get(from);
    // As on disk and in etcd, events at the compact revision have no prev_kv.
    while (batch != null
        && tryAddRevision(batch.revision() > compactRevision ? batch : batch.withoutPrevKv())) {
      lastRevision = batch.revision();
      batch = ring.get(lastRevision + 1);
    }
  }

  /**
   * Scans the store. The compact revision is read from the snapshot, so that a concurrent
   * compaction cannot invalidate the check.
   */
  private void readStore(long first) {
    try (WatchHistory.Snapshot snapshot =
        Objects.requireNonNullElseGet(retained.open(first), watchHistory::openSnapshot)) {
      // After a concurrent compaction, the watchers are either canceled or get another task.
      if (first < snapshot.compactRevision() || first > snapshot.revision()) {
        return;
      }

      if (nextSub != Watcher.NOT_STREAMING) {
        RevisionFragment fragment =
            snapshot.readFragment(first, nextSub, group, limits.fragmentBytes());
        // This cannot fail: the limits never reject the first revision of a task with one watcher.
        tryAddRevision(fragment.batch());
        lastRevision = first;
        nextSub = fragment.nextSub() == 0 ? Watcher.NOT_STREAMING : fragment.nextSub();
        return;
      }
      try (WatchHistory.BatchIterator batchIterator = snapshot.readFrom(first, group)) {
        RevisionBatch batch = batchIterator.next();
        if (batch != null && !batch.isLoaded()) {
          oversizedRevision = batch.revision();
          if (!allAcceptFragments && eventBatchBySet.size() == 1) {
            readOversizedEvents(snapshot);
          }
          return;
        }
        while (batch != null && tryAddRevision(batch)) {
          lastRevision = batch.revision();
          batch = batchIterator.next();
        }
        if (batch == null) {
          lastRevision = Math.max(lastRevision, snapshot.revision());
        }
        counters.revisionsReadFromDisk.add(lastRevision - first + 1);
      }
    }
  }

  /** Reads the revision in fragments, and keeps only their encoded bytes. */
  private void readOversizedEvents(WatchHistory.Snapshot snapshot) {
    List<EncodedEvent> events = new ArrayList<>();
    long bytes = 0;
    int sub = 0;
    do {
      RevisionFragment fragment =
          snapshot.readFragment(oversizedRevision, sub, group, limits.maxBatchBytes());
      scannedBytes += fragment.batch().bytes();
      RevisionEvents changes = new RevisionEvents(fragment.batch());
      for (WatcherSet<Watcher> set : Objects.requireNonNull(group.match(changes, Long.MAX_VALUE))) {
        bytes += set.pendingBytes();
        if (bytes > watchHistory.maxResponseBytes()) {
          return;
        }
        events.add(EncodedEvent.concat(set.takePending()));
      }
      sub = fragment.nextSub();
    } while (sub != 0);
    oversizedEvents = events;
  }

  /**
   * Adds a whole revision to the event batches, or adds nothing and returns false if the scan must
   * end before it.
   */
  private boolean tryAddRevision(RevisionBatch batch) {
    if (scannedRevisions > 0
        && (scannedRevisions >= MAX_SCAN_REVISIONS
            || scannedBytes + batch.bytes() > maxScanBytes)) {
      return false;
    }
    List<WatcherSet<Watcher>> matchedSets = match(batch);
    if (matchedSets == null) {
      oversizedRevision = scannedRevisions == 0 ? batch.revision() : 0;
      return false;
    }
    boolean fits = true;
    for (WatcherSet<Watcher> set : matchedSets) {
      EventBatch eventBatch = eventBatchOf(set);
      fits &=
          !eventBatch.includesRevision(batch.revision())
              || eventBatch.fits(set.pendingBytes(), limits);
    }
    for (WatcherSet<Watcher> set : matchedSets) {
      long bytes = set.pendingBytes();
      List<EncodedEvent> events = set.takePending();
      EventBatch eventBatch = eventBatchOf(set);
      if (fits && eventBatch.includesRevision(batch.revision())) {
        eventBatch.add(events, bytes);
      }
    }
    if (fits) {
      scannedRevisions++;
      scannedBytes += batch.bytes();
    }
    return fits;
  }

  /**
   * Returns the watcher sets that have events in this revision, or null if that would exceed the
   * scan's limit on matches ({@link WatchLimits#maxMatches}).
   */
  private @Nullable List<WatcherSet<Watcher>> match(RevisionBatch batch) {
    if (batch.changes().isEmpty()) {
      return List.of();
    }
    List<WatcherSet<Watcher>> matchedSets =
        group.match(new RevisionEvents(batch), limits.maxMatches() - matches);
    matches += group.matches();
    return matchedSets;
  }

  private EventBatch eventBatchOf(WatcherSet<Watcher> set) {
    return Objects.requireNonNull(eventBatchBySet.get(set));
  }
}
