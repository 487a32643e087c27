package io.tidemark.watch.history;

import io.tidemark.mvcc.ReadView;

/**
 * Gives the watch module access to the member's current store, also after a snapshot has replaced
 * it.
 *
 * <p>Implementations must be thread-safe. {@link #revision()} and {@link #compactRevision()} must
 * not block; {@link #view()} may do disk I/O. A view opened before the store was replaced either
 * stays readable until it is closed or fails its reads.
 */
public interface HistorySource {
  /** Opens a consistent view, which the caller must close. */
  ReadView view();

  /** Returns the latest readable revision. */
  long revision();

  /** Returns the compact revision, or a value below 1 if the store was never compacted. */
  long compactRevision();
}
