package io.tidemark.raftcore;

import io.tidemark.common.log.LogPosition;
import java.nio.file.Path;

/** A store from which checkpoints can be taken. Implementations must be thread-safe. */
public interface CheckpointSource {
  /** Returns the term and index of the last applied entry. */
  LogPosition applied();

  /**
   * Writes a consistent copy of the store and returns the copy's applied position. Blocks on disk
   * I/O.
   */
  LogPosition checkpoint(Path target);
}
