package io.tidemark.tools.compare;

import io.tidemark.clusterconfig.types.GoDuration;
import java.io.IOException;
import java.time.Duration;
import picocli.CommandLine;
import picocli.CommandLine.TypeConversionException;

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
        .registerConverter(Duration.class, CompareMain::parseDuration)
        .setCaseInsensitiveEnumValuesAllowed(true)
        .setExecutionExceptionHandler((failure, commandLine, parsed) -> {
          if (!(failure instanceof BenchException || failure instanceof IOException)) {
            throw failure;
          }
          Object cause = failure instanceof IOException ? failure : failure.getMessage();
          commandLine.getErr().println("compare: " + cause);
          return 1;
        });
  }

  private static Duration parseDuration(String value) {
    return GoDuration.parse(value)
        .filter(duration -> duration.compareTo(Duration.ZERO) > 0)
        .orElseThrow(
            () -> new TypeConversionException("'" + value + "' is not a positive duration"));
  }
}
