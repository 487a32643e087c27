package io.tidemark.ctl.command.cluster;

import io.tidemark.api.etcdserverpb.ClusterGrpc;
import io.tidemark.api.etcdserverpb.MemberListRequest;
import io.tidemark.ctl.client.ClusterConnection;
import io.tidemark.ctl.command.CliContext;
import io.tidemark.ctl.output.Printer;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code member}, and its {@code list}; the changes are {@link MemberChangeCommands}. */
@Command(name = "member", description = "Membership.")
public final class MemberCommand {
  private MemberCommand() {}

  /** Prints the members. */
  @Command(name = "list", description = "List the members.")
  public static final class ListCommand implements Callable<Integer> {
    private final CliContext session;

    @Option(names = "--consistency", defaultValue = "l", description = "l or s.")
    String consistency = "l";

    public ListCommand(CliContext session) {
      this.session = session;
    }

    @Override
    public Integer call() {
      Printer printer = session.printer();
      try (ClusterConnection connection = session.connect()) {
        printer.members(
            connection
                .limited(ClusterGrpc.newBlockingStub(connection.channel()))
                .memberList(
                    MemberListRequest.newBuilder()
                        .setLinearizable(!consistency.equals("s"))
                        .build()));
      }
      return 0;
    }
  }

  public static MemberCommand group() {
    return new MemberCommand();
  }
}
