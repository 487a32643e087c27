package io.tidemark.ctl.command.cluster;

import io.tidemark.api.etcdserverpb.ClusterGrpc;
import io.tidemark.api.etcdserverpb.MemberListRequest;
import io.tidemark.ctl.cli.ConsistencyOption;
import io.tidemark.ctl.client.ClusterConnection;
import io.tidemark.ctl.command.CliContext;
import io.tidemark.ctl.output.Printer;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/**
 * The {@code member} command group and {@code member list}. The other subcommands are in {@link
 * MemberChangeCommands}.
 */
@Command(name = "member", description = "Manage cluster membership.")
public final class MemberCommand {
  private MemberCommand() {}

  /** Prints the members. */
  @Command(name = "list", description = "List all members.")
  public static final class ListCommand implements Callable<Integer> {
    private final CliContext context;

    @Mixin ConsistencyOption consistency = new ConsistencyOption();

    public ListCommand(CliContext context) {
      this.context = context;
    }

    @Override
    public Integer call() {
      MemberListRequest request =
          MemberListRequest.newBuilder().setLinearizable(!consistency.isSerializable()).build();
      Printer printer = context.printer();
      try (ClusterConnection clusterConnection = context.connect()) {
        printer.memberList(
            clusterConnection
                .withCommandTimeout(ClusterGrpc.newBlockingStub(clusterConnection.channel()))
                .memberList(request));
      }
      return 0;
    }
  }

  public static MemberCommand group() {
    return new MemberCommand();
  }
}
