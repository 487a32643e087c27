package io.tidemark.ctl.cli;

import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.NoSuchFileException;

/**
 * Terminates a command with an error message and an exit code. The exit codes are those of etcdctl.
 */
public final class CommandException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  /** The exit code for a general error, such as a request that the server rejected or failed. */
  public static final int ERROR = 1;

  public static final int BAD_CONNECTION = 2;
  public static final int INVALID_INPUT = 3;
  public static final int BAD_FEATURE = 4;
  public static final int INTERRUPTED = 5;
  public static final int BAD_ARGUMENTS = 128;

  private final int exitCode;

  public CommandException(int exitCode, String message) {
    super(message, null, false, false);
    this.exitCode = exitCode;
  }

  public static CommandException badArguments(String message) {
    return new CommandException(BAD_ARGUMENTS, message);
  }

  public static CommandException failure(String message) {
    return new CommandException(ERROR, message);
  }

  public static CommandException badFeature(String message) {
    return new CommandException(BAD_FEATURE, message);
  }

  public static CommandException unsupportedFormat(String format) {
    return badFeature(format + " not supported as output format");
  }

  public int exitCode() {
    return exitCode;
  }

  /**
   * Converts an I/O error to a command error. Includes the exception class for errors such as
   * {@code AccessDeniedException}, whose message is only a path.
   */
  public static CommandException of(IOException e) {
    if (e instanceof NoSuchFileException) {
      return failure(e.getMessage() + ": no such file or directory");
    }
    String message = e.getMessage();
    return failure(e instanceof FileSystemException || message == null ? e.toString() : message);
  }
}
