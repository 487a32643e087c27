package io.tidemark.ctl.bench;

import picocli.CommandLine;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ScopeType;

/** Runs {@link BenchCommand} as a standalone program. */
public final class BenchMain {
  private BenchMain() {}

  public static void main(String[] args) {
    System.exit(commandLine().execute(args));
  }

  static CommandLine commandLine() {
    CommandLine commandLine = new CommandLine(new BenchCommand());
    commandLine
        .getCommandSpec()
        .addOption(
            OptionSpec.builder("-h", "--help")
                .type(boolean.class)
                .usageHelp(true)
                .description("Show this help.")
                .scopeType(ScopeType.INHERIT)
                .build())
        .addOption(
            OptionSpec.builder(BenchCommand.ENDPOINTS_OPTION)
                .type(String.class)
                .defaultValue("127.0.0.1:2379")
                .description("Comma-separated host:port list (default: ${DEFAULT-VALUE}).")
                .scopeType(ScopeType.INHERIT)
                .build());
    return commandLine;
  }
}
