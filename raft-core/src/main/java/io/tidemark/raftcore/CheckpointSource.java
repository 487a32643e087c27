package io.tidemark.raftcore;

import io.tidemark.common.log.AppliedPosition;
import java.nio.file.Path;

/** A store from which checkpoints can be taken. Implementations must be thread-safe. */
public interface CheckpointSource {
  /** Returns the term and index of the last applied entry. */
  AppliedPosition applied();

  /**
   * Writes a consistent copy of the store and returns the copy's applied position. Blocks on disk
   * I/O.
   */
  AppliedPosition checkpoint(Path target);
}
