package io.tidemark.watch.history;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.util.ArrayDeque;
import org.jspecify.annotations.Nullable;

/**
 * Keeps compacted history readable for the watchers of one shard that have yet to receive it. etcd
 * hands a synced watcher its events during the write, so no later compaction affects them. Here a
 * watcher may have to read a large revision back from the store.
 *
 * <p>There is one pin for each compaction. It uses no heap for the history, and the store bounds
 * the time and the disk space for which it lasts.
 *
 * <p>Thread-safe; never blocks.
 */
public final class RetainedHistory {
  private static final int MAX_PINS = 4_096;

  private record Compaction(long revision, WatchHistory.Pin uncompacted) {}

  @GuardedBy("this")
  private final ArrayDeque<Compaction> compactions = new ArrayDeque<>();

  @GuardedBy("this")
  private long compactRevision;

  /** Creates an instance that retains nothing. */
  public RetainedHistory(long compactRevision) {
    this.compactRevision = compactRevision;
  }

  /** Records the next compaction, and takes ownership of a pin that it has not affected. */
  public synchronized void add(long revision, WatchHistory.Pin uncompacted) {
    compactRevision = revision;
    compactions.add(new Compaction(revision, uncompacted));
    if (compactions.size() > MAX_PINS) {
      compactions.remove().uncompacted.close();
    }
  }

  /** Releases all pins, and sets the compact revision. */
  public synchronized void reset(long revision) {
    compactRevision = revision;
    release(Long.MAX_VALUE);
  }

  /** Releases the pins that have expired, or that no reader from {@code minRev} on needs. */
  public synchronized void release(long minRev) {
    while (!compactions.isEmpty()
        && (compactions.element().revision < minRev
            || compactions.element().uncompacted.isExpired())) {
      compactions.remove().uncompacted.close();
    }
  }

  public synchronized boolean isEmpty() {
    return compactions.isEmpty();
  }

  /** Returns the lowest revision whose events can be read, here or in the store. */
  public synchronized long oldestRevision() {
    return compactions.isEmpty()
        ? compactRevision
        : compactions.element().uncompacted.compactRevision();
  }

  /**
   * Returns whether the events of a revision are gone. The store spares a pin that keeps little, so
   * there may be gaps above {@link #oldestRevision}.
   */
  public synchronized boolean isCompacted(long revision) {
    if (revision >= compactRevision) {
      return false;
    }
    for (Compaction compaction : compactions) {
      if (revision <= compaction.revision && !compaction.uncompacted.isExpired()) {
        return revision < compaction.uncompacted.compactRevision();
      }
    }
    return true;
  }

  /** Opens the snapshot from which to read a revision, or returns null if that is the store's. */
  public synchronized WatchHistory.@Nullable Snapshot open(long revision) {
    for (Compaction compaction : compactions) {
      WatchHistory.Snapshot snapshot =
          revision <= compaction.revision ? compaction.uncompacted.open() : null;
      if (snapshot != null) {
        return snapshot;
      }
    }
    return null;
  }
}
