package io.tidemark.ctl.command.snapshot;

import io.tidemark.ctl.cli.CommandException;
import io.tidemark.ctl.command.CliContext;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Callable;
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
public final class ImportCommand implements Callable<Integer> {
  private static final Path DB_RELATIVE_PATH = Path.of("member", "snap", "db");

  private final CliContext context;

  @Mixin InitialClusterOptions initialCluster = new InitialClusterOptions();

  @Parameters(
      arity = "0..*",
      paramLabel = "PATH",
      hideParamSyntax = true,
      description = "Data directory or db file of the etcd member.")
  List<String> args = List.of();

  public ImportCommand(CliContext context) {
    this.context = context;
  }

  @Override
  public Integer call() {
    if (args.size() != 1) {
      throw CommandException.badArguments("import requires exactly one argument");
    }
    Path path = Path.of(args.get(0));
    initialCluster.restore(
        context, Files.isDirectory(path) ? path.resolve(DB_RELATIVE_PATH) : path, false);
    return 0;
  }
}
