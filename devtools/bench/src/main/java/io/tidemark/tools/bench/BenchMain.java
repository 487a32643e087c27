package io.tidemark.tools.bench;

import picocli.CommandLine;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ScopeType;

/** The entry point of {@code tidemark-bench}. */
public final class BenchMain {
  private BenchMain() {}

  public static void main(String[] args) {
    // Turn off library logging, which would mix with the report. SLF4J reads this property when the
    // first logger is created.
    System.setProperty("slf4j.provider", "org.slf4j.helpers.NOP_FallbackServiceProvider");
    System.setProperty("slf4j.internal.verbosity", "ERROR");
    System.exit(commandLine().execute(args));
  }

  /** Returns the command line parser, whose {@code execute} does not exit the process. */
  public static CommandLine commandLine() {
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
