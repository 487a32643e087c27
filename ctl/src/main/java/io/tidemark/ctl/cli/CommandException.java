package io.tidemark.ctl.cli;

/** Ends a command with a message for the user and an exit code. */
public final class CommandException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  /** The server refused, or could not do it. */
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

  public int exitCode() {
    return exitCode;
  }
}
