package io.tidemark.backup.bbolt;

import java.io.IOException;

/**
 * Thrown if a file is truncated, corrupt or not in the expected format. The message is suitable for
 * the user.
 */
public final class CorruptFileException extends IOException {
  private static final long serialVersionUID = 1L;

  public CorruptFileException(String message) {
    super(message);
  }
}
