package io.tidemark.ctl.command.kv;

import com.google.protobuf.ByteString;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.ctl.cli.ArgumentBytes;
import io.tidemark.ctl.cli.CommandException;
import io.tidemark.ctl.cli.GoFormat;
import io.tidemark.ctl.command.CliCommand;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The {@code put KEY [VALUE]} command. If the value is omitted, it is read from standard input. */
@Command(
    name = "put",
    description = "Put a key. If VALUE is omitted, it is read from standard input.")
public final class PutCommand extends CliCommand implements Callable<Integer> {

  @Parameters(arity = "0..*", paramLabel = "KEY [VALUE]", hideParamSyntax = true)
  List<String> args = List.of();

  @Option(names = "--lease", description = "ID of the lease to attach the key to, in hex.")
  String lease = "0";

  @Option(names = "--prev-kv", description = "Print the previous key-value pair.")
  boolean prevKv;

  @Option(names = "--ignore-value", description = "Keep the key's current value.")
  boolean ignoreValue;

  @Option(names = "--ignore-lease", description = "Keep the key's current lease.")
  boolean ignoreLease;

  @Override
  public Integer call() throws IOException {
    PutRequest request =
        buildRequest(
            args.size() == 1 && !ignoreValue
                ? ByteString.readFrom(context().in())
                : ByteString.EMPTY);
    context().printer().put(context().call(connection -> connection.kv().put(request)));
    return 0;
  }

  /** Builds the request, with {@code input} as the value if no value argument was given. */
  PutRequest buildRequest(ByteString input) {
    if (args.isEmpty()
        || args.size() > 2
        || (args.size() == 1 && !ignoreValue && input.isEmpty())) {
      throw CommandException.badArguments(
          "put command needs 1 argument and input from stdin or 2 arguments");
    }
    if (ignoreValue && args.size() > 1) {
      throw CommandException.badArguments(
          "put command needs only 1 argument when 'ignore-value' is set");
    }
    PutRequest.Builder request =
        PutRequest.newBuilder()
            .setKey(ArgumentBytes.encode(args.get(0)))
            .setValue(args.size() > 1 ? ArgumentBytes.encode(args.get(1)) : input)
            .setPrevKv(prevKv)
            .setIgnoreValue(ignoreValue)
            .setIgnoreLease(ignoreLease);
    return request
        .setLease(
            GoFormat.parseInteger(
                lease,
                16,
                true,
                error ->
                    CommandException.badArguments(
                        "bad lease ID (" + error + "), expecting ID in Hex")))
        .build();
  }
}
