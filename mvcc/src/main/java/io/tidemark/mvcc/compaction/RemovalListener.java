package io.tidemark.mvcc.compaction;

import java.util.NavigableMap;

/** Accounts for the compacted rows that pinned snapshots keep on disk. Thread-safe. */
public interface RemovalListener {
  /**
   * Records rows that no current read needs.
   *
   * @param bytesByRevision their size, by the revision that wrote them
   * @param afterSequence they have been recorded already for the snapshots up to this one
   */
  void onRemoved(NavigableMap<Long, Long> bytesByRevision, long afterSequence);

  /** Returns how much of all recorded rows the snapshots still keep. */
  long pinnedBytes();
}
