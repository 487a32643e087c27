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
 * The unsynced and victim watchers, ordered by {@code minRev}, so that a compaction finds the
 * watchers it cancels without visiting the others. Unsynced watchers that are ready for a catch-up
 * task are also kept in a FIFO queue.
 *
 * <p>Confined to the dispatcher thread. A watcher's {@code minRev} must not change while it is in
 * this group.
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
    // A watcher that is partway through a fragmented revision needs a task of its own, so it is not
    // indexed for grouping by minRev.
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

  /** Returns the watchers whose {@code minRev} is below {@code revision}. */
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

  /** Returns at most {@code max} watchers with the lowest {@code minRev}, in ascending order. */
  List<SlowWatcherInfo> slowest(int max) {
    return all.stream().limit(max).map(SlowWatcherInfo::of).toList();
  }

  /**
   * Returns the watcher that has waited longest for a catch-up task, or null if none is waiting.
   */
  @Nullable Watcher peekReady() {
    return readyQueue.isEmpty() ? null : readyQueue.iterator().next();
  }

  /**
   * Returns the highest {@code minRev} of the watchers that wait for a catch-up task and can share
   * one, or 0 if there are none.
   */
  long highestReadyMinRev() {
    return readyByMinRev.isEmpty() ? 0 : readyByMinRev.lastKey();
  }

  /**
   * Dequeues, for one catch-up task, at most {@code max} waiting watchers with {@code minRev} in
   * {@code [lowest, highest]}, lowest first.
   */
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

  /**
   * Dequeues a watcher that is partway through a fragmented revision, for a catch-up task of its
   * own.
   */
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
