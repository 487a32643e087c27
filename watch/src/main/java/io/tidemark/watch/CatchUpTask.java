package io.tidemark.watch;

import io.tidemark.mvcc.history.RevisionFragment;
import io.tidemark.mvcc.model.RevisionBatch;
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
 * Reads a stretch of the past once for a group of watchers with near cursors: from the ring if it
 * reaches back far enough, else from one snapshot of the store, held for this stretch only.
 *
 * <p>The stretch ends at a revision border when any watcher's list is full, when enough was read,
 * or at the newest revision. It is then covered for all watchers of the group alike.
 *
 * <p>A task for a {@linkplain Watcher#isStreaming() streaming} watcher reads one fragment instead.
 *
 * <p>Thread: made and read by the dispatcher; {@link #run()} by whoever it is handed to. Touches no
 * watcher.
 */
final class CatchUpTask {
  private static final int MAX_SCAN_REVISIONS = 16_384;
  private static final long MAX_SCAN_BYTES = 8L << 20;

  private final RevisionRing ring;
  private final WatchHistory watchHistory;
  private final WatchLimits limits;
  private final WatchCounters counters;
  private final List<Watcher> watchers;
  private final long[] minRevs;
  private final List<EventBatch> eventBatches = new ArrayList<>();
  private final WatcherGroup<Watcher> group = new WatcherGroup<>();
  private final Map<WatcherSet<Watcher>, EventBatch> eventBatchBySet = new HashMap<>();
  private int nextSub;
  private long scannedRevisions;
  private long scannedBytes;
  private long matches;
  private long lastRevision;
  private long compactRevision;
  private long oversizedRevision;
  private @Nullable RuntimeException failure;

  CatchUpTask(List<Watcher> watchers, UnsyncedWatcherSyncer.Dependencies dependencies) {
    this.watchers = watchers;
    this.ring = dependencies.ring();
    this.watchHistory = dependencies.watchHistory();
    this.limits = dependencies.limits();
    this.counters = dependencies.counters();
    this.minRevs = watchers.stream().mapToLong(Watcher::minRev).toArray();
    this.nextSub = watchers.get(0).nextSub;
  }

  List<Watcher> watchers() {
    return watchers;
  }

  /** Everything up to here is in the lists. */
  long lastRevision() {
    return lastRevision;
  }

  /** After a fragment: the value for {@link Watcher#nextSub}. */
  int nextSub() {
    return nextSub;
  }

  /** Watchers with a cursor below this revision came too late; 0 when there is none. */
  long compactRevision() {
    return compactRevision;
  }

  /** The revision of which the watchers together want too much; 0 when there is none. */
  long oversizedRevision() {
    return oversizedRevision;
  }

  /**
   * Whether the watcher, even without those of other ranges, matches more of its next revision than
   * the member can hold.
   */
  boolean exceedsMemoryLimit(int watcherIndex) {
    return eventBatchBySet.size() == 1 && minRevs[watcherIndex] <= oversizedRevision;
  }

  /**
   * When the watchers together want too much of a revision: those of half the interests, which may
   * read on without the others. Else nobody.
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

  /** What one watcher gets; its cursor must be where it was. */
  List<EncodedEvent> events(int watcherIndex) {
    return eventBatches.get(watcherIndex).eventsFrom(minRevs[watcherIndex]);
  }

  /** Reads. A failure is kept for the dispatcher. */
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

  /** Reads without blocking: nothing, if the ring has lost the first revision meanwhile. */
  void runFromRing() {
    readRing(prepare());
  }

  /** The lowest cursor. */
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
    long compactRevision = watchHistory.compactRevision();
    RevisionBatch batch = ring.get(from);
    // As on disk and in etcd: what the compact revision replaced is compacted.
    while (batch != null
        && tryAddRevision(batch.revision() > compactRevision ? batch : batch.withoutPrevKv())) {
      lastRevision = batch.revision();
      batch = ring.get(lastRevision + 1);
    }
  }

  /** The order matters: the compact revision is that of the snapshot that is read. */
  private void readStore(long from) {
    try (WatchHistory.Snapshot snapshot = watchHistory.openSnapshot()) {
      long first = from;
      if (from < snapshot.compactRevision()) {
        compactRevision = snapshot.compactRevision();
        first = lowestMinRevAtOrAbove(compactRevision);
      }
      if (first > snapshot.revision()) {
        return;
      }
      lastRevision = first - 1;
      if (nextSub != Watcher.NOT_STREAMING) {
        RevisionFragment fragment =
            snapshot.readFragment(first, nextSub, group, limits.fragmentBytes());
        tryAddRevision(fragment.batch()); // The first revision of a single watcher always fits.
        lastRevision = first;
        nextSub = fragment.nextSub() == 0 ? Watcher.NOT_STREAMING : fragment.nextSub();
        return;
      }
      try (WatchHistory.BatchIterator batchIterator = snapshot.readFrom(first, group)) {
        RevisionBatch batch = batchIterator.next();
        if (batch != null && !batch.isLoaded()) {
          oversizedRevision = batch.revision();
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

  private long lowestMinRevAtOrAbove(long bound) {
    long lowest = Long.MAX_VALUE;
    for (long minRev : minRevs) {
      lowest = minRev >= bound ? Math.min(lowest, minRev) : lowest;
    }
    return lowest;
  }

  /** Adds a whole revision to the lists, or nothing when the stretch ends before it. */
  private boolean tryAddRevision(RevisionBatch batch) {
    if (scannedRevisions > 0
        && (scannedRevisions >= MAX_SCAN_REVISIONS
            || scannedBytes + batch.bytes() > MAX_SCAN_BYTES)) {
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
      scannedRevisions += batch.revision() - lastRevision;
      scannedBytes += batch.bytes();
    }
    return fits;
  }

  /** Null when the revision has more matches than are left for this stretch. */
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
