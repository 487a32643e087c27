package io.tidemark.ctl.command.kv;

import io.tidemark.api.etcdserverpb.DeleteRangeRequest;
import io.tidemark.ctl.cli.CommandException;
import io.tidemark.ctl.cli.KeyRangeArgument;
import io.tidemark.ctl.command.CliCommand;
import io.tidemark.mvcc.model.KeyRange;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The {@code del KEY [RANGE_END]} command. */
@Command(name = "del", description = "Delete a key or a range of keys.")
public final class DeleteCommand extends CliCommand implements Runnable {

  @Parameters(arity = "0..*", paramLabel = "KEY [RANGE_END]", hideParamSyntax = true)
  List<String> args = List.of();

  @Option(names = "--prefix", description = "Delete all keys with the prefix KEY.")
  boolean prefix;

  @Option(names = "--from-key", description = "Delete all keys greater than or equal to KEY.")
  boolean fromKey;

  @Option(names = "--prev-kv", description = "Print the deleted key-value pairs.")
  boolean prevKv;

  @Override
  public void run() {
    DeleteRangeRequest request = buildRequest();
    context().printer().delete(context().call(connection -> connection.kv().deleteRange(request)));
  }

  DeleteRangeRequest buildRequest() {
    if (args.isEmpty() || args.size() > 2) {
      throw CommandException.badArguments(
          "del command needs one argument as key and an optional argument as range_end");
    }
    String end = args.size() > 1 ? args.get(1) : "";
    KeyRange range = KeyRangeArgument.of(args.get(0), end, prefix, fromKey);
    return DeleteRangeRequest.newBuilder()
        .setKey(range.key())
        .setRangeEnd(range.rangeEnd())
        .setPrevKv(prevKv)
        .build();
  }
}
