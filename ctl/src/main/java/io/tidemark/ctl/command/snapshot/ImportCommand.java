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
 * {@code import PATH}: as {@code snapshot restore}, from the data of an etcd member that has been
 * stopped. Such a file has no digest, and holds what that member had written when it stopped.
 */
@Command(
    name = "import",
    description = "Make a new cluster's data directory out of a stopped etcd member's.")
public final class ImportCommand implements Callable<Integer> {
  private static final Path DB_RELATIVE_PATH = Path.of("member", "snap", "db");

  private final CliContext context;

  @Mixin InitialClusterOptions initialCluster = new InitialClusterOptions();

  @Parameters(arity = "0..*", paramLabel = "PATH", description = "Its data directory or db file.")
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
