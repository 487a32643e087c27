package io.tidemark.watch;

import io.tidemark.common.flow.FairQueue;
import io.tidemark.common.flow.Priority;
import io.tidemark.mvcc.model.KeyRange;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The unsynced and victim watchers, ordered by {@code minRev}, so that a compaction finds the
 * watchers it cancels without visiting the others. Unsynced watchers that are ready for a catch-up
 * task are also kept in a {@link FairQueue}. A task serves watchers of one priority only, so that
 * those of a lower priority cannot slow it.
 *
 * <p>Confined to the dispatcher thread. A watcher's {@code minRev} must not change while it is in
 * this group.
 */
final class UnsyncedWatcherGroup {
  private static final Comparator<Watcher> BY_MIN_REV =
      Comparator.comparingLong(Watcher::minRev).thenComparingLong(watcher -> watcher.sequence);

  /**
   * The bytes that a task is charged when it starts. Its real cost is known only afterwards, and a
   * flow must not win every free thread until then.
   */
  static final long MIN_TASK_COST = 1 << 20;

  private final TreeSet<Watcher> all = new TreeSet<>(BY_MIN_REV);
  private final Map<TaskKind, TreeMap<Long, Set<Watcher>>> readyByMinRev = new LinkedHashMap<>();
  private final FairQueue<Watcher> readyQueue = new FairQueue<>();
  private final Map<Watcher, Ready> readyEntries = new HashMap<>();

  /** What the watchers of one catch-up task have in common. */
  record TaskKind(Priority priority, boolean coalesce, LargeRevision.@Nullable Position chunk) {
    static TaskKind of(Watcher watcher) {
      return new TaskKind(watcher.priority(), watcher.coalesces(), watcher.nextChunk);
    }
  }

  private record Ready(TaskKind kind, FairQueue.Entry<Watcher> entry) {}

  /** The watchers that become ready at {@link #releaseNanos}. */
  private final Set<Watcher> deferred = new LinkedHashSet<>();

  private long releaseNanos;

  void add(Watcher watcher, boolean ready) {
    all.add(watcher);
    if (ready) {
      TaskKind kind = TaskKind.of(watcher);
      readyEntries.put(
          watcher, new Ready(kind, readyQueue.add(watcher.flow(), watcher, MIN_TASK_COST)));
      readyByMinRev
          .computeIfAbsent(kind, absent -> new TreeMap<>())
          .computeIfAbsent(watcher.minRev(), minRev -> new LinkedHashSet<>(2))
          .add(watcher);
    }
  }

  void remove(Watcher watcher) {
    all.remove(watcher);
    deferred.remove(watcher);
    removeReady(watcher);
  }

  /** Makes a ready watcher wait until the deadline, or until that of others which wait already. */
  void defer(Watcher watcher, long deadlineNanos) {
    releaseNanos = deferred.isEmpty() ? deadlineNanos : releaseNanos;
    removeReady(watcher);
    deferred.add(watcher);
  }

  /** Returns the time until the deferred watchers are due, or the maximum if there are none. */
  long nanosUntilRelease(long nowNanos) {
    return deferred.isEmpty() ? Long.MAX_VALUE : releaseNanos - nowNanos;
  }

  /** Makes the deferred watchers ready if they are due. */
  void releaseDeferred(long nowNanos) {
    if (nanosUntilRelease(nowNanos) <= 0) {
      deferred.forEach(watcher -> add(watcher, true));
      deferred.clear();
    }
  }

  /** Returns the lowest {@code minRev}, or the maximum if the group is empty. */
  long minRev() {
    return all.isEmpty() ? Long.MAX_VALUE : all.first().minRev();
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

  /** Visits the watchers whose ranges overlap {@code range}, which must not be empty. */
  void forEach(KeyRange range, Consumer<Watcher> visitor) {
    for (Watcher watcher : all) {
      if (watcher.spec.range().intersects(range)) {
        visitor.accept(watcher);
      }
    }
  }

  /** Returns the watcher whose turn is next, or null if none is waiting for a catch-up task. */
  @Nullable Watcher peekReady() {
    return readyQueue.peek();
  }

  /** Dequeues the watcher that {@link #peekReady} returns, and charges its flow for a task. */
  Watcher pollReady() {
    Watcher watcher = Objects.requireNonNull(readyQueue.poll());
    removeReady(watcher);
    return watcher;
  }

  /** Charges a watcher's flow for bytes that were scanned or produced for it. */
  void charge(Watcher watcher, long bytes) {
    readyQueue.charge(watcher.flow(), bytes);
  }

  /**
   * Dequeues, for one catch-up task, at most {@code max} waiting watchers of a kind with {@code
   * minRev} in {@code [lowest, highest]}, lowest first.
   *
   * @param overdue whether to include the watchers that are {@linkplain Watcher#isOverdue overdue}
   */
  List<Watcher> choose(TaskKind kind, long lowest, long highest, int max, boolean overdue) {
    List<Watcher> chosen = new ArrayList<>();
    TreeMap<Long, Set<Watcher>> index = readyByMinRev.get(kind);
    if (index == null) {
      return chosen;
    }
    for (Set<Watcher> sameMinRev : index.subMap(lowest, true, highest, true).values()) {
      for (Iterator<Watcher> next = sameMinRev.iterator();
          next.hasNext() && chosen.size() < max; ) {
        Watcher watcher = next.next();
        if (overdue || !watcher.isOverdue()) {
          chosen.add(watcher);
        }
      }
      if (chosen.size() == max) {
        break;
      }
    }
    chosen.forEach(this::removeReady);
    return chosen;
  }

  private void removeReady(Watcher watcher) {
    Ready ready = readyEntries.remove(watcher);
    if (ready == null) {
      return;
    }
    readyQueue.remove(ready.entry);
    TreeMap<Long, Set<Watcher>> index = Objects.requireNonNull(readyByMinRev.get(ready.kind));
    Set<Watcher> sameMinRev = Objects.requireNonNull(index.get(watcher.minRev()));
    sameMinRev.remove(watcher);
    if (sameMinRev.isEmpty()) {
      index.remove(watcher.minRev());
    }
    if (index.isEmpty()) {
      readyByMinRev.remove(ready.kind);
    }
  }
}
