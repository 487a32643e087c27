package io.tidemark.raftcore;

import java.io.IOException;
import org.apache.ratis.protocol.exceptions.ChecksumException;

/**
 * Thrown when a checksum or format check proves that a member's files are corrupt or incomplete.
 * Must not be used for files that are merely unreadable, because it makes the member advise the
 * operator to discard the data directory.
 */
public final class CorruptDataException extends IOException {
  private static final long serialVersionUID = 1L;

  /** Creates an exception whose message names the file and the failed check. */
  public CorruptDataException(String message) {
    super(message);
  }

  /**
   * Returns whether an exception, not counting its causes, proves that the log or another file is
   * corrupt.
   */
  public static boolean provesCorruption(Throwable failure) {
    return failure instanceof CorruptDataException || failure instanceof ChecksumException;
  }
}
