package io.tidemark.raftcore.snapshot;

import java.io.IOException;

/**
 * A checksum or a format check proved that a member's files are damaged or incomplete. Never thrown
 * for files that merely can't be read: operators are advised to discard the data directory.
 */
public final class CorruptDataException extends IOException {
  private static final long serialVersionUID = 1L;

  /** The message names the file and the check that failed. */
  public CorruptDataException(String message) {
    super(message);
  }
}
