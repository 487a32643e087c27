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

/** {@code snapshot restore FILE}: makes the data directory of one founder of a new cluster. */
@Command(
    name = "restore",
    description = "Make a new cluster's data directory out of a snapshot, of ours or of etcd's.")
public final class SnapshotRestoreCommand implements Callable<Integer> {
  private final CliContext context;

  @Mixin InitialClusterOptions initialCluster = new InitialClusterOptions();

  @Option(
      names = "--skip-hash-check",
      description = "Take a file without its digest, or a wrong one.")
  boolean skipHashCheck;

  @Parameters(arity = "0..*", paramLabel = "FILE")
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
