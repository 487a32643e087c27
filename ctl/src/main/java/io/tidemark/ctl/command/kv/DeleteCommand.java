package io.tidemark.ctl.command.kv;

import io.tidemark.api.etcdserverpb.DeleteRangeRequest;
import io.tidemark.api.etcdserverpb.KVGrpc;
import io.tidemark.ctl.cli.CommandException;
import io.tidemark.ctl.cli.KeyRangeArgument;
import io.tidemark.ctl.client.ClusterConnection;
import io.tidemark.ctl.command.CliContext;
import io.tidemark.ctl.output.Printer;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code del KEY [RANGE_END]}. */
@Command(name = "del", description = "Delete a key or a range of keys.")
public final class DeleteCommand implements Callable<Integer> {
  private final CliContext session;

  @Parameters(arity = "0..*", paramLabel = "KEY [RANGE_END]")
  List<String> words = List.of();

  @Option(names = "--prefix", description = "All keys with this prefix.")
  boolean prefix;

  @Option(names = "--from-key", description = "All keys from this one on.")
  boolean fromKey;

  @Option(names = "--range", description = "Accepted; RANGE_END makes it a range.")
  boolean range;

  @Option(names = "--prev-kv", description = "Print the pairs that were deleted.")
  boolean prevKv;

  public DeleteCommand(CliContext session) {
    this.session = session;
  }

  @Override
  public Integer call() {
    DeleteRangeRequest request = request();
    Printer printer = session.printer();
    try (ClusterConnection connection = session.connect()) {
      printer.delete(
          connection.limited(KVGrpc.newBlockingStub(connection.channel())).deleteRange(request));
    }
    return 0;
  }

  DeleteRangeRequest request() {
    if (words.isEmpty() || words.size() > 2) {
      throw CommandException.badArguments(
          "del command needs one argument as key and an optional argument as range_end");
    }
    String end = words.size() > 1 ? words.get(1) : "";
    KeyRangeArgument span = KeyRangeArgument.of(words.get(0), end, prefix, fromKey);
    return DeleteRangeRequest.newBuilder()
        .setKey(span.key())
        .setRangeEnd(span.end())
        .setPrevKv(prevKv)
        .build();
  }
}
