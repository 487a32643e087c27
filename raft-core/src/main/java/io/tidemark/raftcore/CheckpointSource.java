package io.tidemark.raftcore;

import io.tidemark.common.log.LogPosition;
import java.nio.file.Path;

/** A store from which checkpoints can be taken. Implementations must be thread-safe. */
public interface CheckpointSource {
  /** Returns the term and index of the last applied entry. */
  LogPosition applied();

  /** Returns the approximate size of the data, to which the log is kept in proportion. Cheap. */
  long logicalBytes();

  /**
   * Writes a consistent copy of the store and returns the copy's applied position. Blocks on disk
   * I/O.
   */
  LogPosition checkpoint(Path target);
}
