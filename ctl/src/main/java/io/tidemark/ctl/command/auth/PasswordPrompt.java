package io.tidemark.ctl.command.auth;

import io.tidemark.ctl.cli.CommandException;
import io.tidemark.ctl.cli.Escapes;
import io.tidemark.ctl.command.CliContext;
import java.io.BufferedReader;
import java.io.Console;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import picocli.CommandLine.Option;

/**
 * Reads a password: twice and without echo from a terminal, otherwise as one line of standard
 * input. A picocli mixin.
 */
final class PasswordPrompt {
  @Option(
      names = "--interactive",
      fallbackValue = "true",
      description = "If false, read the password from standard input instead of prompting.")
  boolean interactive = true;

  String read(CliContext context, String user) {
    Console console = interactive ? System.console() : null;
    String first =
        console == null ? readLine(context.in()) : prompt(console, "Password of " + user + ": ");
    if (first.isEmpty()) {
      throw CommandException.badArguments("empty password");
    }
    if (console != null
        && !first.equals(
            prompt(console, "Type password of " + user + " again for confirmation: "))) {
      throw CommandException.badArguments("given passwords are different");
    }
    return first;
  }

  private static String readLine(InputStream in) {
    try {
      String line =
          new BufferedReader(new InputStreamReader(in, StandardCharsets.UTF_8)).readLine();
      return line == null ? "" : line;
    } catch (IOException e) {
      throw CommandException.failure("cannot read the password: " + e.getMessage());
    }
  }

  private static String prompt(Console console, String prompt) {
    char[] password = console.readPassword("%s", Escapes.field(prompt));
    return password == null ? "" : new String(password);
  }
}
