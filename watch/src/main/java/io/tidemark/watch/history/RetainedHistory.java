package io.tidemark.watch.history;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.util.ArrayDeque;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Keeps compacted history readable for the watchers of one shard that have yet to receive it. etcd
 * hands a synced watcher its events during the write, so no later compaction affects them. Here a
 * watcher may have to read a large revision back from the store.
 *
 * <p>There is one snapshot for each compaction. It uses no heap for the history, but keeps RocksDB
 * from reclaiming its disk space, and so is held for at most five minutes.
 *
 * <p>Thread-safe; never blocks.
 */
public final class RetainedHistory {
  private static final long MAX_AGE_NANOS = TimeUnit.MINUTES.toNanos(5);
  private static final int MAX_SNAPSHOTS = 4_096;

  private record Compaction(long revision, WatchHistory.Snapshot uncompacted, long nanos) {}

  private final Executor closer;

  @GuardedBy("this")
  private final ArrayDeque<Compaction> compactions = new ArrayDeque<>();

  @GuardedBy("this")
  private long compactRevision;

  /**
   * Creates an instance that retains nothing.
   *
   * @param closer closes the snapshots, which may block
   */
  public RetainedHistory(long compactRevision, Executor closer) {
    this.compactRevision = compactRevision;
    this.closer = closer;
  }

  /** Records the next compaction, and takes ownership of a snapshot that it has not affected. */
  public synchronized void add(long revision, WatchHistory.Snapshot uncompacted, long nowNanos) {
    compactRevision = revision;
    compactions.add(new Compaction(revision, uncompacted, nowNanos));
    if (compactions.size() > MAX_SNAPSHOTS) {
      releaseOldest();
    }
  }

  /** Releases all snapshots, and sets the compact revision. */
  public synchronized void reset(long revision) {
    compactRevision = revision;
    release(Long.MAX_VALUE, 0);
  }

  /** Releases the snapshots that have expired, or that no reader from {@code minRev} on needs. */
  public synchronized void release(long minRev, long nowNanos) {
    while (!compactions.isEmpty()
        && (compactions.element().revision < minRev
            || nowNanos - compactions.element().nanos >= MAX_AGE_NANOS)) {
      releaseOldest();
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

  /** Opens the snapshot from which to read a revision, or returns null if that is the store's. */
  public synchronized WatchHistory.@Nullable Snapshot open(long revision) {
    for (Compaction compaction : compactions) {
      if (revision <= compaction.revision) {
        return compaction.uncompacted.duplicate();
      }
    }
    return null;
  }

  @GuardedBy("this")
  private void releaseOldest() {
    WatchHistory.Snapshot oldest = compactions.remove().uncompacted;
    closer.execute(oldest::close);
  }
}
