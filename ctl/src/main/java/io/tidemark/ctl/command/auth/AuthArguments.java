package io.tidemark.ctl.command.auth;

import io.tidemark.ctl.cli.CommandException;
import java.util.List;
import picocli.CommandLine.Parameters;

/** The positional arguments of a command, as a picocli mixin. Its synopsis names them. */
final class AuthArguments {
  /** The start of a synopsis. */
  static final String USAGE = "${COMMAND-FULL-NAME} [OPTIONS] ";

  @Parameters(arity = "0..*", hidden = true)
  List<String> args = List.of();

  /** Fails with {@code usageError} unless there are {@code min} to {@code max} arguments. */
  void require(int min, int max, String usageError) {
    if (args.size() < min || args.size() > max) {
      throw CommandException.badArguments(usageError);
    }
  }

  /** Returns an argument, or the empty string if it was omitted. */
  String get(int index) {
    return index < args.size() ? args.get(index) : "";
  }
}
