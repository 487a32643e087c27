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

/** A command that makes one call of the Auth service, after its words were counted. */
abstract class AbstractAuthCommand implements Callable<Integer> {
  final CliContext context;
  private final int minArgs;
  private final int maxArgs;
  private final String usageError;

  @Parameters(arity = "0..*")
  List<String> args = List.of();

  /**
   * @param minArgs words that are needed
   * @param maxArgs words that are taken
   * @param usageError what to say otherwise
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

  /** Looks at the words and options before anything is opened. */
  void validateArgs() {}

  abstract void run(StubFactory stubFactory, Printer printer);

  /** Each call has the whole time-out for itself. */
  record StubFactory(ClusterConnection clusterConnection) {
    AuthBlockingStub auth() {
      return clusterConnection.withCommandTimeout(
          AuthGrpc.newBlockingStub(clusterConnection.channel()));
    }
  }
}
