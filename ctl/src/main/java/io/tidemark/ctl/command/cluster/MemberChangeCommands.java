package io.tidemark.ctl.command.cluster;

import io.grpc.Metadata;
import io.grpc.stub.MetadataUtils;
import io.tidemark.api.etcdserverpb.ClusterGrpc;
import io.tidemark.api.etcdserverpb.Member;
import io.tidemark.api.etcdserverpb.MemberAddRequest;
import io.tidemark.api.etcdserverpb.MemberAddResponse;
import io.tidemark.api.etcdserverpb.MemberListRequest;
import io.tidemark.api.etcdserverpb.MemberPromoteRequest;
import io.tidemark.api.etcdserverpb.MemberPromoteResponse;
import io.tidemark.api.etcdserverpb.MemberRemoveRequest;
import io.tidemark.api.etcdserverpb.MemberRemoveResponse;
import io.tidemark.api.etcdserverpb.MemberUpdateRequest;
import io.tidemark.api.etcdserverpb.MemberUpdateResponse;
import io.tidemark.api.etcdserverpb.ResponseHeader;
import io.tidemark.ctl.cli.CommandException;
import io.tidemark.ctl.cli.GoFormat;
import io.tidemark.ctl.client.ClusterConnection;
import io.tidemark.ctl.command.CliContext;
import io.tidemark.ctl.output.Printer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The {@code member add|remove|retain|update|promote} commands. Their output matches etcdctl's. */
public final class MemberChangeCommands {
  private MemberChangeCommands() {}

  private static ClusterGrpc.ClusterBlockingStub clusterStub(ClusterConnection clusterConnection) {
    return clusterConnection.withCommandTimeout(
        ClusterGrpc.newBlockingStub(clusterConnection.channel()));
  }

  private static String formatResult(long member, String action, ResponseHeader header) {
    return String.format("Member %16x %s cluster %16x", member, action, header.getClusterId());
  }

  private static long parseMemberId(List<String> args) {
    if (args.size() != 1) {
      throw CommandException.badArguments("member ID is not provided");
    }
    try {
      return Long.parseUnsignedLong(args.get(0), 16);
    } catch (NumberFormatException e) {
      throw CommandException.badArguments(
          "bad member ID arg (strconv.ParseUint: parsing "
              + GoFormat.quote(args.get(0))
              + ": invalid syntax), expecting ID in Hex");
    }
  }

  private static List<String> parsePeerUrls(String text) {
    if (text.isEmpty()) {
      throw CommandException.badArguments("member peer urls not provided");
    }
    return List.of(text.split(",", -1));
  }

  /** Adds a member and prints the environment variables to start it with. */
  @Command(name = "add", description = "Add a member and print the settings to start it with.")
  public static final class AddCommand implements Callable<Integer> {
    private final CliContext context;

    @Parameters(arity = "0..*", paramLabel = "NAME", hideParamSyntax = true)
    List<String> args = List.of();

    @Option(
        names = "--peer-urls",
        paramLabel = "URLS",
        description = "Comma-separated peer URLs of the new member.")
    String peerUrls = "";

    @Option(names = "--learner", description = "Add the member as a non-voting learner.")
    boolean learner;

    @Option(
        names = "--read-replica",
        description = "Add the member as a read replica, which serves clients but never votes.")
    boolean readReplica;

    public AddCommand(CliContext context) {
      this.context = context;
    }

    @Override
    public Integer call() {
      if (args.isEmpty()) {
        throw CommandException.badArguments("member name not provided");
      }
      if (args.size() > 1) {
        throw CommandException.badArguments("too many arguments");
      }
      if (learner && readReplica) {
        throw CommandException.badArguments("--learner and --read-replica exclude each other");
      }
      Metadata headers = new Metadata();
      if (readReplica) {
        headers.put(
            Metadata.Key.of("tidemark-read-replica", Metadata.ASCII_STRING_MARSHALLER), "true");
      }
      // A server that ignores the metadata then adds a learner, not a voter.
      MemberAddRequest request =
          MemberAddRequest.newBuilder()
              .addAllPeerURLs(parsePeerUrls(peerUrls))
              .setIsLearner(learner || readReplica)
              .build();
      Printer printer = context.printer();
      try (ClusterConnection clusterConnection = context.connect()) {
        MemberAddResponse response =
            clusterStub(clusterConnection)
                .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(headers))
                .memberAdd(request);
        long id = response.getMember().getID();
        String summary = formatResult(id, "added to", response.getHeader());
        printer.memberChange(response, summary + formatStartupEnv(response));
      }
      return 0;
    }

    private String formatStartupEnv(MemberAddResponse response) {
      List<String> initialCluster = new ArrayList<>();
      for (Member member : response.getMembersList()) {
        boolean isNewMember = member.getID() == response.getMember().getID();
        String name = isNewMember ? args.get(0) : member.getName();
        member.getPeerURLsList().forEach(url -> initialCluster.add(name + "=" + url));
      }
      return "\n\nETCD_NAME="
          + GoFormat.quote(args.get(0))
          + "\nETCD_INITIAL_CLUSTER="
          + GoFormat.quote(String.join(",", initialCluster))
          + "\nETCD_INITIAL_ADVERTISE_PEER_URLS="
          + GoFormat.quote(peerUrls)
          + "\nETCD_INITIAL_CLUSTER_STATE=\"existing\"";
    }
  }

  /** Removes a member permanently. */
  @Command(name = "remove", description = "Remove a member. Its ID cannot be reused.")
  public static final class RemoveCommand implements Callable<Integer> {
    private final CliContext context;

    @Parameters(arity = "0..*", paramLabel = "ID", hideParamSyntax = true)
    List<String> args = List.of();

    public RemoveCommand(CliContext context) {
      this.context = context;
    }

    @Override
    public Integer call() {
      long id = parseMemberId(args);
      Printer printer = context.printer();
      try (ClusterConnection clusterConnection = context.connect()) {
        MemberRemoveResponse response =
            clusterStub(clusterConnection)
                .memberRemove(MemberRemoveRequest.newBuilder().setID(id).build());
        printer.memberChange(response, formatResult(id, "removed from", response.getHeader()));
      }
      return 0;
    }
  }

  /**
   * Scales a cluster down without a script that looks up member IDs. etcdctl has no such command.
   */
  @Command(
      name = "retain",
      description = "Remove all members except read replicas and those with the given peer URLs.")
  public static final class RetainCommand implements Callable<Integer> {
    private final CliContext context;

    @Parameters(arity = "1..*", paramLabel = "PEER-URL")
    List<String> urls = List.of();

    public RetainCommand(CliContext context) {
      this.context = context;
    }

    @Override
    public Integer call() {
      Printer printer = context.printer();
      try (ClusterConnection connection = context.connect()) {
        List<Member> members =
            clusterStub(connection)
                .memberList(MemberListRequest.newBuilder().setLinearizable(true).build())
                .getMembersList();
        List<Long> replicas =
            members.stream().anyMatch(Member::getIsLearner)
                ? MemberCommand.ListCommand.fetchReadReplicas(connection).stream()
                    .map(Member::getID)
                    .toList()
                : List.of();
        List<Member> surplus =
            members.stream()
                .filter(member -> !replicas.contains(member.getID()))
                .filter(member -> Collections.disjoint(member.getPeerURLsList(), urls))
                .toList();
        List<String> unknown = new ArrayList<>(urls);
        members.forEach(member -> unknown.removeAll(member.getPeerURLsList()));
        if (!surplus.isEmpty() && !unknown.isEmpty()) {
          // A mistyped URL would otherwise remove its member.
          throw CommandException.badArguments(
              "no member has the peer URLs "
                  + unknown
                  + "; nothing was removed, see `member list`");
        }
        for (Member member : surplus) {
          MemberRemoveResponse response =
              clusterStub(connection)
                  .memberRemove(MemberRemoveRequest.newBuilder().setID(member.getID()).build());
          printer.memberChange(
              response, formatResult(member.getID(), "removed from", response.getHeader()));
        }
      }
      return 0;
    }
  }

  /** Updates the peer URLs of a member. */
  @Command(name = "update", description = "Update the peer URLs of a member.")
  public static final class UpdateCommand implements Callable<Integer> {
    private final CliContext context;

    @Parameters(arity = "0..*", paramLabel = "ID", hideParamSyntax = true)
    List<String> args = List.of();

    @Option(
        names = "--peer-urls",
        paramLabel = "URLS",
        description = "Comma-separated peer URLs that replace the current ones.")
    String peerUrls = "";

    public UpdateCommand(CliContext context) {
      this.context = context;
    }

    @Override
    public Integer call() {
      long id = parseMemberId(args);
      MemberUpdateRequest request =
          MemberUpdateRequest.newBuilder()
              .setID(id)
              .addAllPeerURLs(parsePeerUrls(peerUrls))
              .build();
      Printer printer = context.printer();
      try (ClusterConnection clusterConnection = context.connect()) {
        MemberUpdateResponse response = clusterStub(clusterConnection).memberUpdate(request);
        printer.memberChange(response, formatResult(id, "updated in", response.getHeader()));
      }
      return 0;
    }
  }

  /** Promotes a learner to a voting member. */
  @Command(
      name = "promote",
      description = "Promote a learner that has caught up to a voting member.")
  public static final class PromoteCommand implements Callable<Integer> {
    private final CliContext context;

    @Parameters(arity = "0..*", paramLabel = "ID", hideParamSyntax = true)
    List<String> args = List.of();

    public PromoteCommand(CliContext context) {
      this.context = context;
    }

    @Override
    public Integer call() {
      long id = parseMemberId(args);
      Printer printer = context.printer();
      try (ClusterConnection clusterConnection = context.connect()) {
        MemberPromoteResponse response =
            clusterStub(clusterConnection)
                .memberPromote(MemberPromoteRequest.newBuilder().setID(id).build());
        printer.memberChange(response, formatResult(id, "promoted in", response.getHeader()));
      }
      return 0;
    }
  }
}
