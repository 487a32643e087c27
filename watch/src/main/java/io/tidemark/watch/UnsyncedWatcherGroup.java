package io.tidemark.watch;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Watchers behind the dispatcher, ordered by cursor, so that a compaction finds those it ends
 * without visiting the others. Those ready to be read for also stand in line, first come first
 * served.
 *
 * <p>Thread: dispatcher. A watcher's cursor must not move while it is in here.
 */
final class UnsyncedWatcherGroup {
  private static final Comparator<Watcher> BY_MIN_REV =
      Comparator.comparingLong(Watcher::minRev).thenComparingLong(watcher -> watcher.sequence);

  private final TreeSet<Watcher> all = new TreeSet<>(BY_MIN_REV);
  private final TreeMap<Long, Set<Watcher>> readyByMinRev = new TreeMap<>();
  private final LinkedHashSet<Watcher> readyQueue = new LinkedHashSet<>();

  void add(Watcher watcher, boolean ready) {
    all.add(watcher);
    if (ready) {
      readyQueue.add(watcher);
    }
    // A streaming watcher is in the middle of a revision, so it shares a task with no other.
    if (ready && !watcher.isStreaming()) {
      readyByMinRev
          .computeIfAbsent(watcher.minRev(), minRev -> new LinkedHashSet<>(2))
          .add(watcher);
    }
  }

  void remove(Watcher watcher) {
    all.remove(watcher);
    if (readyQueue.remove(watcher)) {
      removeReady(watcher);
    }
  }

  /** Watchers that still need a revision below this one. */
  List<Watcher> watchersBelow(long revision) {
    List<Watcher> found = new ArrayList<>();
    for (Watcher watcher : all) {
      if (watcher.minRev() >= revision) {
        break;
      }
      found.add(watcher);
    }
    return found;
  }

  /** Those with the oldest cursors, oldest first. */
  List<SlowWatcherInfo> slowest(int max) {
    return all.stream().limit(max).map(SlowWatcherInfo::of).toList();
  }

  /** The watcher that waits longest, or null when none is ready. */
  @Nullable Watcher peekReady() {
    return readyQueue.isEmpty() ? null : readyQueue.iterator().next();
  }

  /** The cursor nearest to the present among the ready ones; 0 when none is ready. */
  long highestReadyMinRev() {
    return readyByMinRev.isEmpty() ? 0 : readyByMinRev.lastKey();
  }

  /** Takes ready watchers out of the line, with cursors between the two, lowest first. */
  List<Watcher> choose(long lowest, long highest, int max) {
    List<Watcher> chosen = new ArrayList<>();
    for (Set<Watcher> sameMinRev : readyByMinRev.subMap(lowest, true, highest, true).values()) {
      for (Watcher watcher : sameMinRev) {
        if (chosen.size() < max) {
          chosen.add(watcher);
        }
      }
    }
    for (Watcher watcher : chosen) {
      readyQueue.remove(watcher);
      removeReady(watcher);
    }
    return chosen;
  }

  /** Takes the watcher that {@link #peekReady} returned, which is streaming, out of the queue. */
  List<Watcher> chooseStreaming(Watcher watcher) {
    readyQueue.remove(watcher);
    return List.of(watcher);
  }

  private void removeReady(Watcher watcher) {
    Set<Watcher> sameMinRev = readyByMinRev.get(watcher.minRev());
    if (sameMinRev != null) {
      sameMinRev.remove(watcher);
      if (sameMinRev.isEmpty()) {
        readyByMinRev.remove(watcher.minRev());
      }
    }
  }
}
