package io.tidemark.ctl.command.auth;

import io.tidemark.ctl.cli.CommandException;
import io.tidemark.ctl.client.GlobalOptions;
import io.tidemark.ctl.command.CliContext;
import java.io.Console;
import picocli.CommandLine.Option;

/**
 * Reads a password: twice and without echo from a terminal, otherwise as one line of standard
 * input. etcdctl prompts even without a terminal, and with {@code --interactive=false} reads one
 * word. A picocli mixin.
 */
final class PasswordPrompt {
  @Option(
      names = "--interactive",
      fallbackValue = "true",
      description = "If false, read the password from standard input instead of prompting.")
  boolean interactive = true;

  String read(CliContext context, String user) {
    boolean etcdctl = context.options().etcdTool;
    if (etcdctl && !interactive) {
      return GlobalOptions.readLine(context.in()).strip().split("\\s", 2)[0];
    }
    boolean prompts = interactive && (etcdctl || System.console() != null);
    String first =
        prompts
            ? prompt(context, "Password of " + user + ": ")
            : GlobalOptions.readLine(context.in());
    if (first.isEmpty()) {
      throw CommandException.badArguments("empty password");
    }
    if (prompts
        && !first.equals(
            prompt(context, "Type password of " + user + " again for confirmation: "))) {
      throw CommandException.badArguments("given passwords are different");
    }
    return first;
  }

  private static String prompt(CliContext context, String prompt) {
    Console console = System.console();
    if (console == null) {
      context.out().print(prompt + "\n");
      context.out().flush();
      return GlobalOptions.readLine(context.in());
    }
    char[] password = console.readPassword("%s", prompt);
    return password == null ? "" : new String(password);
  }
}
