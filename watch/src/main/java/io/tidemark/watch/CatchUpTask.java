package io.tidemark.watch;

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
 * <p>Thread: made and read by the dispatcher; {@link #run()} by whoever it is handed to. Touches no
 * watcher.
 */
final class CatchUpTask {
  private static final int SCAN_REVISIONS_MAX = 16_384;
  private static final long SCAN_BYTES_MAX = 8L << 20;

  private final RevisionRing ring;
  private final WatchHistory history;
  private final WatchLimits limits;
  private final WatchCounters counters;
  private final List<Watcher> watchers;
  private final long[] cursors;
  private final List<EventBatch> lists = new ArrayList<>();
  private final WatcherGroup<Watcher> index = new WatcherGroup<>();
  private final Map<WatcherSet<Watcher>, EventBatch> listOf = new HashMap<>();
  private long scannedRevisions;
  private long scannedBytes;
  private long matches;
  private long covered;
  private long compactedBelow;
  private long tooLarge;
  private @Nullable RuntimeException failure;

  CatchUpTask(List<Watcher> watchers, UnsyncedWatcherSyncer.Dependencies work) {
    this.watchers = watchers;
    this.ring = work.ring();
    this.history = work.history();
    this.limits = work.limits();
    this.counters = work.counters();
    this.cursors = watchers.stream().mapToLong(Watcher::nextRevision).toArray();
  }

  List<Watcher> watchers() {
    return watchers;
  }

  /** Everything up to here is in the lists. */
  long covered() {
    return covered;
  }

  /** Watchers with a cursor below this revision came too late; 0 when there is none. */
  long compactedBelow() {
    return compactedBelow;
  }

  /** The revision of which the watchers together want too much; 0 when there is none. */
  long tooLarge() {
    return tooLarge;
  }

  /**
   * Whether the watcher can never go on: it alone, with those that want the same, wants more of its
   * next revision than the member can hold.
   */
  boolean isStuck(int watcher) {
    return listOf.size() == 1 && cursors[watcher] <= tooLarge;
  }

  /**
   * When the watchers together want too much of a revision: those of half the interests, which may
   * read on without the others. Else nobody.
   */
  List<Watcher> half() {
    Set<EventBatch> half = new HashSet<>();
    List<Watcher> found = new ArrayList<>();
    for (int i = 0; tooLarge > 0 && i < lists.size(); i++) {
      if (half.size() < listOf.size() / 2) {
        half.add(lists.get(i));
      }
      if (half.contains(lists.get(i))) {
        found.add(watchers.get(i));
      }
    }
    return found;
  }

  @Nullable RuntimeException failure() {
    return failure;
  }

  /** What one watcher gets; its cursor must be where it was. */
  List<EncodedEvent> events(int watcher) {
    return lists.get(watcher).from(cursors[watcher]);
  }

  /** Reads. A failure is kept for the dispatcher. */
  void run() {
    try {
      long from = begin();
      if (ring.get(from) != null) {
        readRing(from);
      } else {
        readStore(from);
      }
    } catch (RuntimeException broken) {
      failure = broken;
    }
  }

  /** Reads without blocking: nothing, if the ring has lost the first revision meanwhile. */
  void runInMemory() {
    readRing(begin());
  }

  /** The lowest cursor. */
  private long begin() {
    long from = Long.MAX_VALUE;
    for (int i = 0; i < cursors.length; i++) {
      WatchSpec spec = watchers.get(i).spec;
      EventBatch list = listOf.computeIfAbsent(index.group(spec), group -> new EventBatch());
      list.member(cursors[i]);
      lists.add(list);
      from = Math.min(from, cursors[i]);
    }
    covered = from - 1;
    return from;
  }

  private void readRing(long from) {
    long compactRevision = history.compactRevision();
    RevisionBatch batch = ring.get(from);
    // As on disk and in etcd: what the compact revision replaced is compacted.
    while (batch != null
        && accept(batch.revision() > compactRevision ? batch : batch.withoutPrevious())) {
      covered = batch.revision();
      batch = ring.get(covered + 1);
    }
  }

  /** The order matters: the compact revision is that of the snapshot that is read. */
  private void readStore(long from) {
    try (WatchHistory.Snapshot snapshot = history.open()) {
      long first = from;
      if (from < snapshot.compactRevision()) {
        compactedBelow = snapshot.compactRevision();
        first = lowestCursorFrom(compactedBelow);
      }
      if (first > snapshot.revision()) {
        return;
      }
      covered = first - 1;
      try (WatchHistory.BatchIterator batches = snapshot.from(first, index)) {
        RevisionBatch batch = batches.next();
        if (batch != null && !batch.isHeld()) {
          tooLarge = batch.revision();
          return;
        }
        while (batch != null && accept(batch)) {
          covered = batch.revision();
          batch = batches.next();
        }
        if (batch == null) {
          covered = Math.max(covered, snapshot.revision());
        }
        counters.diskRevisions.add(covered - first + 1);
      }
    }
  }

  private long lowestCursorFrom(long bound) {
    long lowest = Long.MAX_VALUE;
    for (long cursor : cursors) {
      lowest = cursor >= bound ? Math.min(lowest, cursor) : lowest;
    }
    return lowest;
  }

  /** Adds a whole revision to the lists, or nothing when the stretch ends before it. */
  private boolean accept(RevisionBatch batch) {
    if (scannedRevisions > 0
        && (scannedRevisions >= SCAN_REVISIONS_MAX
            || scannedBytes + batch.bytes() > SCAN_BYTES_MAX)) {
      return false;
    }
    List<WatcherSet<Watcher>> touched = match(batch);
    if (touched == null) {
      tooLarge = scannedRevisions == 0 ? batch.revision() : 0;
      return false;
    }
    boolean fits = true;
    for (WatcherSet<Watcher> group : touched) {
      EventBatch list = list(group);
      fits &= !list.wants(batch.revision()) || list.fits(group.pendingBytes(), limits);
    }
    for (WatcherSet<Watcher> group : touched) {
      long bytes = group.pendingBytes();
      List<EncodedEvent> events = group.takePending();
      EventBatch list = list(group);
      if (fits && list.wants(batch.revision())) {
        list.add(events, bytes);
      }
    }
    if (fits) {
      scannedRevisions += batch.revision() - covered;
      scannedBytes += batch.bytes();
    }
    return fits;
  }

  /** Null when the revision has more matches than are left for this stretch. */
  private @Nullable List<WatcherSet<Watcher>> match(RevisionBatch batch) {
    if (batch.changes().isEmpty()) {
      return List.of();
    }
    List<WatcherSet<Watcher>> touched =
        index.match(new RevisionEvents(batch), limits.matchesMax() - matches);
    matches += index.matches();
    return touched;
  }

  private EventBatch list(WatcherSet<Watcher> group) {
    return Objects.requireNonNull(listOf.get(group));
  }
}
