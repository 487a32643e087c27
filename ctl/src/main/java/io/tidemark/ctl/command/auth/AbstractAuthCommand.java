package io.tidemark.ctl.command.auth;

import io.tidemark.api.etcdserverpb.AuthGrpc;
import io.tidemark.api.etcdserverpb.AuthGrpc.AuthBlockingStub;
import io.tidemark.ctl.cli.CommandException;
import io.tidemark.ctl.client.ClusterConnection;
import io.tidemark.ctl.command.CliContext;
import io.tidemark.ctl.output.Printer;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Parameters;

/**
 * Base class of the commands that call the Auth service. Validates the arguments and opens the
 * connection.
 */
abstract class AbstractAuthCommand implements Callable<Integer> {
  final CliContext context;
  private final int minArgs;
  private final int maxArgs;
  private final String usageError;

  @Parameters(arity = "0..*", hidden = true)
  List<String> args = List.of();

  /**
   * Creates a command that accepts {@code minArgs} to {@code maxArgs} positional arguments.
   *
   * @param usageError the error message for any other number of arguments
   */
  AbstractAuthCommand(CliContext context, int minArgs, int maxArgs, String usageError) {
    this.context = context;
    this.minArgs = minArgs;
    this.maxArgs = maxArgs;
    this.usageError = usageError;
  }

  @Override
  public final Integer call() {
    if (args.size() < minArgs || args.size() > maxArgs) {
      throw CommandException.badArguments(usageError);
    }
    validateArgs();
    Printer printer = context.printer();
    try (ClusterConnection clusterConnection = context.connect()) {
      run(new StubFactory(clusterConnection), printer);
    }
    return 0;
  }

  String arg(int index) {
    return index < args.size() ? args.get(index) : "";
  }

  /** Validates the arguments and options before the connection is opened. */
  void validateArgs() {}

  abstract void run(StubFactory stubFactory, Printer printer);

  /** Creates a stub per RPC, so that each RPC gets the full command timeout. */
  record StubFactory(ClusterConnection clusterConnection) {
    AuthBlockingStub auth() {
      return clusterConnection.withCommandTimeout(
          AuthGrpc.newBlockingStub(clusterConnection.channel()));
    }
  }
}
