package io.tidemark.ctl.command;

import io.tidemark.clusterconfig.TidemarkVersion;
import picocli.CommandLine.Command;

/** The {@code version} command. */
@Command(name = "version", description = "Print the program and API versions.")
public final class VersionCommand extends CliCommand implements Runnable {
  private static final String API_VERSION = "3.7";

  private final String program;

  public VersionCommand(String program) {

    this.program = program;
  }

  @Override
  public void run() {
    // Scripts select etcd's commands and flags by this version.
    String version =
        program.startsWith("etcd")
            ? TidemarkVersion.reported(null).server()
            : TidemarkVersion.TIDEMARK;
    out().print(program + " version: " + version + "\nAPI version: " + API_VERSION + "\n");
  }
}
