package io.tidemark.raftcore;

import com.google.protobuf.ByteString;
import io.tidemark.common.log.LogPosition;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;

/**
 * The entries in the Raft log of a running member, and how far they are written and committed.
 * Reading does not keep them from being purged. Thread-safe; only {@link #get} blocks.
 */
public interface LogReader {
  /**
   * A log entry.
   *
   * @param commands the bytes that were submitted; empty for a leader's first entry
   */
  record Entry(long term, ByteString commands) {}

  /** Returns whether the log has the entry at an index. */
  boolean contains(long index);

  /**
   * Returns an entry that this member has applied. Blocks on disk I/O unless the entry is recent.
   *
   * @throws IOException if the entry has been purged or cannot be read
   */
  Entry get(long index) throws IOException;

  /** Returns the highest index that this member knows to be committed. */
  long commitIndex();

  /** Returns the last entry of the log or of a snapshot, committed or not, or (0, 0). */
  LogPosition lastEntry();

  /** Returns the last index of the log or the snapshot when the log was opened, or -1. */
  long lastIndexAtStart();

  /**
   * Returns a future that completes on the log's thread when the current flush ends. It is already
   * complete if no flush is in progress.
   */
  CompletableFuture<Void> flushed();
}
