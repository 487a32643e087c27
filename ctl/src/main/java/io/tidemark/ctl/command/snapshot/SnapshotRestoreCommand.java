package io.tidemark.ctl.command.snapshot;

import io.tidemark.ctl.cli.CommandException;
import io.tidemark.ctl.command.CliContext;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * The {@code snapshot restore FILE} command, which creates the data directory of one initial member
 * of a new cluster.
 */
@Command(
    name = "restore",
    description = "Create a data directory for a new cluster from a Tidemark or etcd snapshot.")
public final class SnapshotRestoreCommand implements Callable<Integer> {
  private final CliContext context;

  @Mixin InitialClusterOptions initialCluster = new InitialClusterOptions();

  @Option(
      names = "--skip-hash-check",
      description = "Accept a snapshot whose integrity hash is missing or wrong.")
  boolean skipHashCheck;

  @Parameters(arity = "0..*", paramLabel = "FILE", hideParamSyntax = true)
  List<String> args = List.of();

  public SnapshotRestoreCommand(CliContext context) {
    this.context = context;
  }

  @Override
  public Integer call() {
    if (args.size() != 1) {
      throw CommandException.badArguments("snapshot restore requires exactly one argument");
    }
    initialCluster.restore(context, Path.of(args.get(0)), !skipHashCheck);
    return 0;
  }
}
