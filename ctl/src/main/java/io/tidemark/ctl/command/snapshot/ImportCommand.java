package io.tidemark.ctl.command.snapshot;

import io.tidemark.backup.EtcdDatabase;
import io.tidemark.ctl.cli.CommandException;
import io.tidemark.ctl.command.CliCommand;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * The {@code import PATH} command. Works like {@code snapshot restore}, but reads the database of a
 * stopped etcd member, which has no integrity hash.
 */
@Command(
    name = "import",
    description = "Create a data directory for a new cluster from a stopped etcd member's data.")
public final class ImportCommand extends CliCommand implements Runnable {
  @Mixin InitialClusterOptions initialCluster = new InitialClusterOptions();

  @Option(
      names = "--etcd-wal-dir",
      paramLabel = "DIRECTORY",
      description = "The etcd member's --wal-dir, if it has one.")
  @Nullable Path etcdWalDir;

  @Parameters(
      arity = "0..*",
      paramLabel = "PATH",
      hideParamSyntax = true,
      description = "Data directory or db file of the etcd member.")
  List<String> args = List.of();

  @Override
  public void run() {
    Path path = Path.of(onlyArgument(args, "import requires exactly one argument"));
    try (EtcdDatabase database = EtcdDatabase.open(path, etcdWalDir)) {
      initialCluster.restore(context(), database.file(), false);
    } catch (IOException e) {
      throw CommandException.of(e);
    }
  }
}
