package io.tidemark.ctl.command.auth;

import io.tidemark.ctl.cli.CommandException;
import io.tidemark.ctl.command.CliContext;
import java.io.BufferedReader;
import java.io.Console;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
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
    if (console == null) {
      return readLine(context);
    }
    String first = prompt(console, "Password of " + user + ": ");
    if (first.isEmpty()) {
      throw CommandException.badArguments("empty password");
    }
    if (!first.equals(prompt(console, "Type password of " + user + " again for confirmation: "))) {
      throw CommandException.badArguments("given passwords are different.");
    }
    return first;
  }

  private static String prompt(Console console, String prompt) {
    char[] password = console.readPassword("%s", prompt);
    return password == null ? "" : new String(password);
  }

  private static String readLine(CliContext context) {
    try {
      String line =
          new BufferedReader(new InputStreamReader(context.in(), StandardCharsets.UTF_8))
              .readLine();
      if (line == null || line.isEmpty()) {
        throw CommandException.badArguments("empty password");
      }
      return line;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
