package io.tidemark.ctl.command;

import io.tidemark.clusterconfig.TidemarkVersion;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;

/** The {@code version} command. */
@Command(name = "version", description = "Print the tidemarkctl and API versions.")
public final class VersionCommand implements Callable<Integer> {
  private static final String API_VERSION = "3.7";

  private final CliContext context;

  public VersionCommand(CliContext context) {
    this.context = context;
  }

  @Override
  public Integer call() {
    context
        .out()
        .print(
            "tidemarkctl version: "
                + TidemarkVersion.TIDEMARK
                + "\nAPI version: "
                + API_VERSION
                + "\n");
    return 0;
  }
}
