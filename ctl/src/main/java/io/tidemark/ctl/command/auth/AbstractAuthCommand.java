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
  final CliContext session;
  private final int least;
  private final int most;
  private final String complaint;

  @Parameters(arity = "0..*")
  List<String> words = List.of();

  /**
   * @param least words that are needed
   * @param most words that are taken
   * @param complaint what to say otherwise
   */
  AbstractAuthCommand(CliContext session, int least, int most, String complaint) {
    this.session = session;
    this.least = least;
    this.most = most;
    this.complaint = complaint;
  }

  @Override
  public final Integer call() {
    if (words.size() < least || words.size() > most) {
      throw CommandException.badArguments(complaint);
    }
    check();
    Printer printer = session.printer();
    try (ClusterConnection connection = session.connect()) {
      run(new StubFactory(connection), printer);
    }
    return 0;
  }

  String word(int index) {
    return index < words.size() ? words.get(index) : "";
  }

  /** Looks at the words and options before anything is opened. */
  void check() {}

  abstract void run(StubFactory stubs, Printer printer);

  /** Each call has the whole time-out for itself. */
  record StubFactory(ClusterConnection connection) {
    AuthBlockingStub auth() {
      return connection.limited(AuthGrpc.newBlockingStub(connection.channel()));
    }
  }
}
