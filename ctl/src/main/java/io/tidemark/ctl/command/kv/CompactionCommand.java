package io.tidemark.ctl.command.kv;

import io.tidemark.api.etcdserverpb.CompactionRequest;
import io.tidemark.ctl.cli.CommandException;
import io.tidemark.ctl.cli.GoFormat;
import io.tidemark.ctl.command.CliCommand;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The {@code compaction REVISION} command. */
@Command(
    name = "compaction",
    aliases = "compact",
    description = "Compact the history before a revision.")
public final class CompactionCommand extends CliCommand implements Runnable {

  @Parameters(arity = "0..*", paramLabel = "REVISION", hideParamSyntax = true)
  List<String> args = List.of();

  @Option(
      names = "--physical",
      description = "Wait until the old revisions are physically removed.")
  boolean physical;

  @Override
  public void run() {
    String arg = onlyArgument(args, "compaction command needs 1 argument");
    long revision = GoFormat.parseInteger(arg, 10, true, CommandException::failure);
    CompactionRequest request =
        CompactionRequest.newBuilder().setRevision(revision).setPhysical(physical).build();
    context().call(connection -> connection.kv().compact(request));
    out().print("compacted revision " + revision + "\n"); // As in etcdctl, in every format.
  }
}
