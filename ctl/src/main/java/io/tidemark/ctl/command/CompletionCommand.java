package io.tidemark.ctl.command;

import io.tidemark.ctl.cli.CommandException;
import picocli.AutoComplete;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** The {@code completion SHELL} command. */
@Command(name = "completion", description = "Print a completion script for bash or zsh.")
public final class CompletionCommand extends CliCommand implements Runnable {
  @Parameters(paramLabel = "SHELL", description = "bash or zsh.")
  String shell = "";

  @Override
  public void run() {
    if (!shell.matches("bash|zsh")) {
      throw CommandException.badFeature(
          "only bash and zsh have completion; --help lists the commands and options");
    }
    out().print(AutoComplete.bash(spec().root().name(), spec().root().commandLine()));
  }
}
