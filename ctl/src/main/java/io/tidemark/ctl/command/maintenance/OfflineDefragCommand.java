package io.tidemark.ctl.command.maintenance;

import io.tidemark.ctl.cli.CommandException;
import io.tidemark.ctl.command.CliContext;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** The {@code etcdutl defrag} command, which exists so that maintenance scripts keep working. */
@Command(name = "defrag", description = "Do nothing: a running member reclaims its disk space.")
public final class OfflineDefragCommand implements Callable<Integer> {
  private final CliContext context;

  @Option(names = "--data-dir", required = true, description = "Data directory of a member.")
  String dataDir = "";

  public OfflineDefragCommand(CliContext context) {
    this.context = context;
  }

  @Override
  public Integer call() {
    if (!Files.isDirectory(Path.of(dataDir, "member", "kv"))) {
      throw new CommandException(
          CommandException.ERROR, dataDir + " holds no Tidemark member; check --data-dir");
    }
    context
        .err()
        .println(
            "Nothing was changed: a running member reclaims disk space in the background, and"
                + " 'etcdctl defrag' waits for that.");
    return 0;
  }
}
