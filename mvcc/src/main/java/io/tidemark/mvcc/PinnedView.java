package io.tidemark.mvcc;

import io.tidemark.mvcc.read.SharedSnapshot;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the state of a {@link ReadView} readable for a client that may be slow, at a bounded cost
 * in disk space.
 *
 * <p>A pin does not expire before the store has compacted history that it can read, or has deleted
 * compacted rows that it keeps on disk. From then on, it expires after five minutes. It expires
 * sooner if 64 MiB more have been written, pins together keep more than 64 MiB of compacted rows,
 * and its own part of those is not small. All pins expire when the store is closed. If a Raft
 * snapshot replaces it, that counts as a compaction.
 *
 * <p>The {@linkplain ReadView#pinRevision pin of a revision} keeps no rows, and so cannot expire,
 * before a compaction has passed that revision.
 *
 * <p>Thread-safe; only {@link #open} may block.
 */
public final class PinnedView implements AutoCloseable {
  private final PinRegistry registry;
  private final AtomicLong openViews;
  final long oldestRevision;
  final long id;
  final boolean forBackup;
  volatile long renewedNanos = System.nanoTime();

  // These are written under the lock of the registry.
  volatile @Nullable SharedSnapshot snapshot;
  volatile PinRegistry.@Nullable Mark compactedAt;
  volatile boolean released;

  PinnedView(
      PinRegistry registry, long oldestRevision, AtomicLong openViews, long id, boolean forBackup) {
    this.registry = registry;
    this.oldestRevision = oldestRevision;
    this.openViews = openViews;
    this.id = id;
    this.forBackup = forBackup;
  }

  /**
   * Opens a view for one read, or returns null if the pin has expired or is closed. The caller must
   * close the view, which may block. A pin of that view expires together with this one.
   */
  public @Nullable ReadView open() {
    ReadView latest = snapshot == null && !released ? registry.latestView() : null;
    // A compaction gives the pin its snapshot first, so without one, no compaction is in that view.
    SharedSnapshot held = snapshot;
    if (held == null && !released) {
      return latest;
    }
    if (latest != null) {
      latest.close();
    }
    return held != null && !released && held.retain()
        ? new ReadView(held, openViews, registry, compactedAt)
        : null;
  }

  /** Restarts the five minutes of a {@linkplain ReadView#pinForBackup backup's pin}. */
  public void renew() {
    renewedNanos = System.nanoTime();
  }

  /** Returns whether the pin has expired or is closed. */
  public boolean isExpired() {
    return released;
  }

  @Override
  public void close() {
    registry.release(this);
  }
}
