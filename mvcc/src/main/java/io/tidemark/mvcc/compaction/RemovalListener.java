package io.tidemark.mvcc.compaction;

import java.util.NavigableMap;

/** Accounts for the compacted rows that pinned snapshots keep on disk. Thread-safe. */
public interface RemovalListener {
  /**
   * Records rows that no current read needs.
   *
   * @param bytesByRevision their size, by the revision that wrote them
   * @param recordedUpTo 0, or what an earlier call for the same rows has returned
   * @return identifies the snapshots that have been pinned so far
   */
  long onRemoved(NavigableMap<Long, Long> bytesByRevision, long recordedUpTo);

  /** Returns how much of all recorded rows the snapshots still keep. */
  long pinnedBytes();
}
