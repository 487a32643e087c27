package io.tidemark.ctl.command;

import io.tidemark.clusterconfig.TidemarkVersion;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;

/** The {@code version} command. */
@Command(name = "version", description = "Print the program and API versions.")
public final class VersionCommand implements Callable<Integer> {
  private static final String API_VERSION = "3.7";

  private final CliContext context;
  private final String program;

  public VersionCommand(CliContext context, String program) {
    this.context = context;
    this.program = program;
  }

  @Override
  public Integer call() {
    // Scripts select etcd's commands and flags by this version.
    String version =
        program.startsWith("etcd")
            ? TidemarkVersion.reported(null).server()
            : TidemarkVersion.TIDEMARK;
    context.out().print(program + " version: " + version + "\nAPI version: " + API_VERSION + "\n");
    return 0;
  }
}
