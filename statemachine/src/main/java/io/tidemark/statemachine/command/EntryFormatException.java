package io.tidemark.statemachine.command;

/**
 * Thrown if a log entry is corrupt or was written by a newer version.
 *
 * <p>This error is fatal. A member that cannot decode an entry cannot apply it as the other members
 * did, so it must stop.
 */
public final class EntryFormatException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  public EntryFormatException(String message) {
    super(message);
  }

  EntryFormatException(String message, Throwable cause) {
    super(message, cause);
  }
}
