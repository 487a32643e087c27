package io.tidemark.ctl.command.cluster;

import io.tidemark.api.etcdserverpb.ClusterGrpc;
import io.tidemark.api.etcdserverpb.Member;
import io.tidemark.api.etcdserverpb.MemberListRequest;
import io.tidemark.api.etcdserverpb.MemberListResponse;
import io.tidemark.api.tidemarkpb.ConsoleGrpc;
import io.tidemark.api.tidemarkpb.MemberView;
import io.tidemark.api.tidemarkpb.MembersRequest;
import io.tidemark.ctl.cli.ConsistencyOption;
import io.tidemark.ctl.client.ClusterConnection;
import io.tidemark.ctl.command.CliContext;
import io.tidemark.ctl.output.Printer;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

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

    @Option(names = "--read-replicas", description = "List only the read replicas.")
    boolean readReplicas;

    public ListCommand(CliContext context) {
      this.context = context;
    }

    @Override
    public Integer call() {
      MemberListRequest request =
          MemberListRequest.newBuilder().setLinearizable(!consistency.isSerializable()).build();
      Printer printer = context.printer();
      try (ClusterConnection clusterConnection = context.connect()) {
        MemberListResponse response =
            clusterConnection
                .withCommandTimeout(ClusterGrpc.newBlockingStub(clusterConnection.channel()))
                .memberList(request);
        printer.memberList(
            readReplicas
                ? response.toBuilder()
                    .clearMembers()
                    .addAllMembers(fetchReadReplicas(clusterConnection))
                    .build()
                : response);
      }
      return 0;
    }

    /** etcd's member list cannot tell a read replica from a learner, but the console's can. */
    static List<Member> fetchReadReplicas(ClusterConnection connection) {
      return connection
          .withCommandTimeout(ConsoleGrpc.newBlockingStub(connection.channel()))
          .members(MembersRequest.getDefaultInstance())
          .getMembersList()
          .stream()
          .filter(MemberView::getIsReadReplica)
          .map(MemberView::getMember)
          .toList();
    }
  }

  public static MemberCommand group() {
    return new MemberCommand();
  }
}
