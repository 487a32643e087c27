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
    long revision;
    try {
      revision = Long.parseLong(arg);
    } catch (NumberFormatException e) {
      throw CommandException.failure(
          "strconv.ParseInt: parsing " + GoFormat.quote(arg) + ": invalid syntax");
    }
    CompactionRequest request =
        CompactionRequest.newBuilder().setRevision(revision).setPhysical(physical).build();
    context()
        .printer()
        .compaction(context().call(connection -> connection.kv().compact(request)), revision);
  }
}
