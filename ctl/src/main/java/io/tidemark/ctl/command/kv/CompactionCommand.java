package io.tidemark.ctl.command.kv;

import io.tidemark.api.etcdserverpb.CompactionRequest;
import io.tidemark.api.etcdserverpb.CompactionResponse;
import io.tidemark.api.etcdserverpb.KVGrpc;
import io.tidemark.ctl.cli.CommandException;
import io.tidemark.ctl.cli.GoFormat;
import io.tidemark.ctl.client.ClusterConnection;
import io.tidemark.ctl.command.CliContext;
import io.tidemark.ctl.output.Printer;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The {@code compaction REVISION} command. */
@Command(
    name = "compaction",
    aliases = "compact",
    description = "Compact the history before a revision.")
public final class CompactionCommand implements Callable<Integer> {
  private final CliContext context;

  @Parameters(arity = "0..*", paramLabel = "REVISION", hideParamSyntax = true)
  List<String> args = List.of();

  @Option(
      names = "--physical",
      description = "Wait until the old revisions are physically removed.")
  boolean physical;

  public CompactionCommand(CliContext context) {
    this.context = context;
  }

  @Override
  public Integer call() {
    if (args.size() != 1) {
      throw CommandException.badArguments("compaction command needs 1 argument");
    }
    long revision;
    try {
      revision = Long.parseLong(args.get(0));
    } catch (NumberFormatException e) {
      throw new CommandException(
          CommandException.ERROR,
          "strconv.ParseInt: parsing " + GoFormat.quote(args.get(0)) + ": invalid syntax");
    }
    Printer printer = context.printer();
    try (ClusterConnection clusterConnection = context.connect()) {
      CompactionResponse response =
          clusterConnection
              .withCommandTimeout(KVGrpc.newBlockingStub(clusterConnection.channel()))
              .compact(
                  CompactionRequest.newBuilder()
                      .setRevision(revision)
                      .setPhysical(physical)
                      .build());
      printer.compaction(response, revision);
    }
    return 0;
  }
}
