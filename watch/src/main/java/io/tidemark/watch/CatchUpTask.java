package io.tidemark.watch;

import io.tidemark.common.flow.Priority;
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
import io.tidemark.watch.model.WatchMessage;
import io.tidemark.watch.model.WatchSpec;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * One history scan for a group of unsynced watchers with similar {@code minRev}; the reading part
 * of etcd's {@code syncWatchers}. It reads from the in-memory ring of recent revisions if that has
 * the first revision, and otherwise from a store snapshot that is held only for this scan.
 *
 * <p>The scan ends at a revision boundary: when any watcher's event batch is full, when the scan
 * limits are reached, or at the current revision. It covers the same last revision for all its
 * watchers. For watchers at a {@link LargeRevision}, it reads one chunk instead, or continues the
 * measurement.
 *
 * <p>The dispatcher creates the task and reads its result. {@link #run()} executes on a catch-up
 * thread and modifies no watcher.
 */
final class CatchUpTask {
  private static final int MAX_SCAN_REVISIONS = 16_384;

  /** A coalescing scan goes this many times as far, because it keeps little of what it reads. */
  private static final int COALESCING_SCAN_FACTOR = 16;

  private final RevisionRing ring;
  private final RetainedHistory retained;
  private final WatchLimits limits;
  private final long maxScanBytes;
  private final List<Watcher> watchers;
  private final long[] minRevs;
  private final UnsyncedWatcherSyncer.Dependencies dependencies;
  private final boolean coalesce;
  private final long maxBatchBytes;
  private final List<EventBatch> eventBatches = new ArrayList<>();
  private final WatcherGroup<Watcher> group = new WatcherGroup<>();
  private final Map<WatcherSet<Watcher>, EventBatch> eventBatchBySet = new HashMap<>();

  /** The number of watchers whose results the dispatcher has delivered. */
  int deliveredWatchers;

  private LargeRevision.@Nullable Position position;
  private LargeRevision.@Nullable Chunk chunk;
  private @Nullable CachedEvents cachedEvents;
  private long compactRevision;
  private long scannedRevisions;
  private long scannedBytes;
  private long matches;
  private long lastRevision;

  private long oversizedRevision;
  private @Nullable RuntimeException failure;

  CatchUpTask(
      List<Watcher> watchers,
      RetainedHistory retained,
      UnsyncedWatcherSyncer.Dependencies dependencies) {
    this.retained = retained;
    this.watchers = watchers;
    this.ring = dependencies.ring();
    this.limits = dependencies.limits();
    this.dependencies = dependencies;
    Watcher first = watchers.get(0);
    this.coalesce = first.nextChunk == null && watchers.stream().allMatch(Watcher::coalesces);
    this.maxScanBytes = dependencies.maxScanBytes() * (coalesce ? COALESCING_SCAN_FACTOR : 1);
    this.maxBatchBytes =
        coalesce
            ? limits.maxBatchBytes()
            : watchers.stream()
                .mapToLong(watcher -> watcher.stream.cursor.readAheadBytes())
                .max()
                .orElseThrow();
    this.minRevs = watchers.stream().mapToLong(Watcher::minRev).toArray();
    this.position = first.nextChunk;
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

  boolean coalesces() {
    return coalesce;
  }

  /** Returns the chunk that the task has read, or for which it has measured a revision, if any. */
  LargeRevision.@Nullable Position position() {
    return position;
  }

  /** Returns the part of a large revision that this task has read, if any. */
  LargeRevision.@Nullable Chunk chunk() {
    return chunk;
  }

  /** Returns the cache entry for the results. Called on the dispatcher thread, after the scan. */
  CachedEvents cachedEvents(WatcherRegistry registry) {
    if (cachedEvents == null) {
      cachedEvents =
          new CachedEvents(
              registry,
              new CachedEvents.Origin(
                  Arrays.stream(minRevs).min().orElseThrow(),
                  lastRevision,
                  compactRevision,
                  WatchMessage.Events.FROM_HISTORY,
                  scannedBytes,
                  chunk == null ? null : chunk.position()));
      eventBatchBySet.values().forEach(cachedEvents::add);
    }
    return cachedEvents;
  }

  /**
   * Returns the revision that this task could not read because it has too many or too large events
   * for all its watchers together, or 0 if there is none.
   */
  long oversizedRevision() {
    return oversizedRevision;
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

  /** Returns the batch of a watcher, which may start before its {@code minRev}. */
  EventBatch eventBatch(int watcherIndex) {
    return eventBatches.get(watcherIndex);
  }

  /**
   * Runs the scan, which may block on disk I/O. An exception is stored for the dispatcher to
   * rethrow.
   */
  void run() {
    try {
      long from = prepare();
      // A scan of the ring ends at a revision that it lacks, which would limit the coalescing.
      boolean inRing = ring.get(from) != null && !(coalesce && from < ring.loadedFromRevision());
      if (position == null && inRing) {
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
          eventBatchBySet.computeIfAbsent(
              group.getOrCreateSet(spec), set -> new EventBatch(coalesce));
      eventBatch.registerWatcher(minRevs[i]);
      eventBatches.add(eventBatch);
      from = Math.min(from, minRevs[i]);
    }
    lastRevision = from - 1;
    return from;
  }

  private void readRing(long from) {
    compactRevision = retained.oldestRevision();
    RevisionBatch batch = ring.get(from);
    // As on disk and in etcd, events at the compact revision have no prev_kv.
    while (batch != null
        && (batch.revision() > compactRevision
            ? tryAddRevision(batch, dependencies.eventsOf())
            : tryAddRevision(batch.withoutPrevKv(), RevisionEvents::new))) {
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
        Objects.requireNonNullElseGet(
            retained.open(first), dependencies.watchHistory()::openSnapshot)) {
      // After a concurrent compaction, the watchers are either canceled or get another task.
      if (first < snapshot.compactRevision() || first > snapshot.revision()) {
        return;
      }
      compactRevision = snapshot.compactRevision();
      if (position != null) {
        readChunk(snapshot, first, position.sub());
        return;
      }
      // Coalescing needs to load even the largest values.
      long maxRevisionBytes = dependencies.maxScanBytes() * (coalesce ? 2 : 1);
      try (WatchHistory.BatchIterator batchIterator =
          snapshot.readFrom(first, group, maxRevisionBytes)) {
        RevisionBatch batch = batchIterator.next();
        if (batch != null && !batch.isLoaded()) {
          oversizedRevision = batch.revision();
          return;
        }
        while (batch != null && batch.isLoaded() && tryAddRevision(batch, RevisionEvents::new)) {
          lastRevision = batch.revision();
          batch = batchIterator.next();
        }
        if (batch == null) {
          lastRevision = Math.max(lastRevision, snapshot.revision());
        }
        dependencies.counters().revisionsReadFromDisk.add(lastRevision - first + 1);
      }
    }
  }

  private void readChunk(WatchHistory.Snapshot snapshot, long revision, int sub) {
    // It is another object if a compaction has removed prev_kv since the previous task.
    LargeRevision large =
        dependencies.largeRevisions().get(watchers.get(0), revision, compactRevision);
    position = new LargeRevision.Position(large, sub);
    lastRevision = revision;
    scannedBytes = large.measure(snapshot, maxScanBytes);
    if (large.isMeasured()) {
      LargeRevision.Chunk read = large.chunk(snapshot, sub);
      chunk = read;
      dependencies.counters().revisionsReadFromDisk.add(sub == 0 ? 1 : 0);
      scannedBytes += read.scannedBytes();
      eventBatches.get(0).add(List.of(read.events()), read.events().size());
    }
  }

  /**
   * Adds a whole revision to the event batches, or adds nothing and returns false if the scan must
   * end before it.
   */
  private boolean tryAddRevision(
      RevisionBatch batch, Function<RevisionBatch, RevisionEvents> eventsOf) {
    if (scannedRevisions > 0
        && (scannedRevisions >= MAX_SCAN_REVISIONS
            || scannedBytes + batch.bytes() > maxScanBytes)) {
      return false;
    }
    List<WatcherSet<Watcher>> matchedSets = match(batch, eventsOf);
    if (matchedSets == null) {
      oversizedRevision = scannedRevisions == 0 ? batch.revision() : 0;
      return false;
    }
    boolean fits = true;
    for (WatcherSet<Watcher> set : matchedSets) {
      EventBatch eventBatch = eventBatchOf(set);
      fits &=
          !eventBatch.includesRevision(batch.revision())
              || eventBatch.fits(
                  set.pending(), set.pendingBytes(), maxBatchBytes, limits.maxBatchRevisions());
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
  private @Nullable List<WatcherSet<Watcher>> match(
      RevisionBatch batch, Function<RevisionBatch, RevisionEvents> eventsOf) {
    if (batch.changes().isEmpty()) {
      return List.of();
    }
    List<WatcherSet<Watcher>> matchedSets =
        group.match(eventsOf.apply(batch), limits.maxMatches() - matches);
    matches += group.matches();
    return matchedSets;
  }

  private EventBatch eventBatchOf(WatcherSet<Watcher> set) {
    return Objects.requireNonNull(eventBatchBySet.get(set));
  }
}
