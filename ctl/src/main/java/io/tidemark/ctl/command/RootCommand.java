package io.tidemark.ctl.command;

import io.tidemark.ctl.client.GlobalOptions;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** The root {@code tidemarkctl} command, which holds the global options and the context. */
@Command(name = "tidemarkctl", description = "A command-line client for Tidemark.")
public final class RootCommand {
  @Mixin final GlobalOptions options;
  final CliContext context;

  public RootCommand(CliContext context) {
    this.options = context.options();
    this.context = context;
  }
}
