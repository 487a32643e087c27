package io.tidemark.tools.compare;

import io.tidemark.tools.bench.client.BenchException;
import java.io.IOException;
import picocli.CommandLine;

/** The entry point of {@code scripts/compare}. */
public final class CompareMain {
  private CompareMain() {}

  public static void main(String[] args) {
    System.exit(commandLine().execute(args));
  }

  static CommandLine commandLine() {
    return new CommandLine(new CompareCommand())
        // The script passes defaults before the user's arguments, which must override them.
        .setOverwrittenOptionsAllowed(true)
        .setCaseInsensitiveEnumValuesAllowed(true)
        .setExecutionExceptionHandler(
            (failure, commandLine, parsed) -> {
              if (!(failure instanceof BenchException || failure instanceof IOException)) {
                throw failure;
              }
              commandLine.getErr().println("compare: " + BenchException.describe(failure));
              return 1;
            });
  }
}
