package io.tidemark.ctl.command.snapshot;

import io.tidemark.ctl.command.CliCommand;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/**
 * The {@code import PATH} command. Works like {@code snapshot restore}, but reads the database of a
 * stopped etcd member. That file has no integrity hash and contains what the member had written
 * when it stopped.
 */
@Command(
    name = "import",
    description = "Create a data directory for a new cluster from a stopped etcd member's data.")
public final class ImportCommand extends CliCommand implements Runnable {
  private static final Path DB_RELATIVE_PATH = Path.of("member", "snap", "db");

  @Mixin InitialClusterOptions initialCluster = new InitialClusterOptions();

  @Parameters(
      arity = "0..*",
      paramLabel = "PATH",
      hideParamSyntax = true,
      description = "Data directory or db file of the etcd member.")
  List<String> args = List.of();

  @Override
  public void run() {
    Path path = Path.of(onlyArgument(args, "import requires exactly one argument"));
    initialCluster.restore(
        context(), Files.isDirectory(path) ? path.resolve(DB_RELATIVE_PATH) : path, false);
  }
}
