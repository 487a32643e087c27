package io.tidemark.ctl.cli;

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
}
