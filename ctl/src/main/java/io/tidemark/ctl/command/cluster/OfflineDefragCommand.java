package io.tidemark.ctl.command.cluster;

import io.tidemark.ctl.cli.CommandException;
import io.tidemark.ctl.command.CliCommand;
import java.nio.file.Files;
import java.nio.file.Path;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** The {@code etcdutl defrag} command, which exists so that maintenance scripts keep working. */
@Command(name = "defrag", description = "Do nothing: a running member reclaims its disk space.")
public final class OfflineDefragCommand extends CliCommand implements Runnable {

  @Option(names = "--data-dir", required = true, description = "Data directory of a member.")
  String dataDir = "";

  @Override
  public void run() {
    if (!Files.isDirectory(Path.of(dataDir, "member", "kv"))) {
      throw CommandException.failure(dataDir + " holds no Tidemark member; check --data-dir");
    }
    err()
        .println(
            "Nothing was changed: a running member reclaims disk space in the background, and"
                + " 'etcdctl defrag' waits for that.");
  }
}
