package io.tidemark.ctl.command.cluster;

import io.grpc.Metadata;
import io.grpc.stub.MetadataUtils;
import io.tidemark.api.etcdserverpb.Member;
import io.tidemark.api.etcdserverpb.MemberAddRequest;
import io.tidemark.api.etcdserverpb.MemberAddResponse;
import io.tidemark.api.etcdserverpb.MemberListRequest;
import io.tidemark.api.etcdserverpb.MemberPromoteRequest;
import io.tidemark.api.etcdserverpb.MemberRemoveRequest;
import io.tidemark.api.etcdserverpb.MemberUpdateRequest;
import io.tidemark.api.etcdserverpb.ResponseHeader;
import io.tidemark.api.tidemarkpb.MemberView;
import io.tidemark.api.tidemarkpb.MembersRequest;
import io.tidemark.ctl.cli.CommandException;
import io.tidemark.ctl.cli.ConsistencyOption;
import io.tidemark.ctl.cli.GoFormat;
import io.tidemark.ctl.client.ClusterConnection;
import io.tidemark.ctl.command.CliCommand;
import io.tidemark.ctl.output.Printer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * The {@code member list|add|remove|retain|update|promote} commands. Their output matches
 * etcdctl's.
 */
@Command(name = "member", description = "Manage cluster membership.")
public final class MemberCommand extends CliCommand {
  private static final String NO_MEMBER = "member ID is not provided";

  @Command(description = "List all members.")
  void list(
      @Mixin ConsistencyOption consistency,
      @Option(names = "--read-replicas", description = "List only the read replicas.")
          boolean readReplicas) {
    var request =
        MemberListRequest.newBuilder().setLinearizable(!consistency.isSerializable()).build();
    Printer printer = context().printer();
    try (ClusterConnection connection = context().connect()) {
      var response = connection.cluster().memberList(request).toBuilder();
      if (readReplicas) {
        response.clearMembers().addAllMembers(fetchReadReplicas(connection));
      }
      printer.memberList(response.build());
    }
  }

  /** etcd's member list cannot tell a read replica from a learner, but the console's can. */
  private static List<Member> fetchReadReplicas(ClusterConnection connection) {
    return connection
        .console()
        .members(MembersRequest.getDefaultInstance())
        .getMembersList()
        .stream()
        .filter(MemberView::getIsReadReplica)
        .map(MemberView::getMember)
        .toList();
  }

  @Command(description = "Add a member and print the settings to start it with.")
  void add(
      @Parameters(arity = "0..*", paramLabel = "NAME", hideParamSyntax = true)
          @Nullable List<String> args,
      @Option(
              names = "--peer-urls",
              paramLabel = "URLS",
              defaultValue = "",
              description = "Comma-separated peer URLs of the new member.")
          String peerUrls,
      @Option(names = "--learner", description = "Add the member as a non-voting learner.")
          boolean learner,
      @Option(
              names = "--read-replica",
              description =
                  "Add the member as a read replica, which serves clients but never votes.")
          boolean readReplica) {
    String name =
        onlyArgument(
            args,
            args == null || args.isEmpty() ? "member name not provided" : "too many arguments");
    if (learner && readReplica) {
      throw CommandException.badArguments("--learner and --read-replica exclude each other");
    }
    Metadata headers = new Metadata();
    if (readReplica) {
      headers.put(
          Metadata.Key.of("tidemark-read-replica", Metadata.ASCII_STRING_MARSHALLER), "true");
    }
    // A server that ignores the metadata then adds a learner, not a voter.
    var request =
        MemberAddRequest.newBuilder()
            .addAllPeerURLs(parsePeerUrls(peerUrls))
            .setIsLearner(learner || readReplica)
            .build();
    var metadata = MetadataUtils.newAttachHeadersInterceptor(headers);
    Printer printer = context().printer();
    var response =
        context()
            .call(connection -> connection.cluster().withInterceptors(metadata).memberAdd(request));
    String summary =
        formatResult(
            response.getMember().getID(),
            learner ? "added as learner to" : "added to",
            response.getHeader());
    List<String> lines = new ArrayList<>(List.of(summary, ""));
    lines.addAll(formatStartupEnv(response, name, peerUrls));
    printer.memberChange(response, lines);
  }

  private static List<String> formatStartupEnv(
      MemberAddResponse response, String newName, String peerUrls) {
    List<String> initialCluster = new ArrayList<>();
    for (Member member : response.getMembersList()) {
      String name = member.getID() == response.getMember().getID() ? newName : member.getName();
      member.getPeerURLsList().forEach(url -> initialCluster.add(name + "=" + url));
    }
    return List.of(
        "ETCD_NAME=" + GoFormat.quote(newName),
        "ETCD_INITIAL_CLUSTER=" + GoFormat.quote(String.join(",", initialCluster)),
        "ETCD_INITIAL_ADVERTISE_PEER_URLS=" + GoFormat.quote(peerUrls),
        "ETCD_INITIAL_CLUSTER_STATE=\"existing\"");
  }

  @Command(description = "Remove a member. Its ID cannot be reused.")
  void remove(
      @Parameters(
              arity = "0..*",
              paramLabel = "MEMBER",
              hideParamSyntax = true,
              description = MemberArgument.DESCRIPTION)
          @Nullable List<String> args) {
    String member = onlyArgument(args, NO_MEMBER);
    Printer printer = context().printer();
    try (ClusterConnection connection = context().connect()) {
      removeMember(connection, MemberArgument.resolve(member, connection), printer);
    }
  }

  private static void removeMember(ClusterConnection connection, long id, Printer printer) {
    var response =
        connection.cluster().memberRemove(MemberRemoveRequest.newBuilder().setID(id).build());
    printer.memberChange(response, List.of(formatResult(id, "removed from", response.getHeader())));
  }

  /**
   * Scales a cluster down without a script that looks up member IDs. etcdctl has no such command.
   */
  @Command(
      description = "Remove all members except read replicas and those with the given peer URLs.")
  void retain(@Parameters(arity = "1..*", paramLabel = "PEER-URL") List<String> urls) {
    Printer printer = context().printer();
    try (ClusterConnection connection = context().connect()) {
      var request = MemberListRequest.newBuilder().setLinearizable(true).build();
      List<Member> members = connection.cluster().memberList(request).getMembersList();
      List<Long> replicas =
          members.stream().anyMatch(Member::getIsLearner)
              ? fetchReadReplicas(connection).stream().map(Member::getID).toList()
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
            "no member has the peer URLs " + unknown + "; nothing was removed, see `member list`");
      }
      surplus.forEach(member -> removeMember(connection, member.getID(), printer));
    }
  }

  @Command(description = "Update the peer URLs of a member.")
  void update(
      @Parameters(
              arity = "0..*",
              paramLabel = "MEMBER",
              hideParamSyntax = true,
              description = MemberArgument.DESCRIPTION)
          @Nullable List<String> args,
      @Option(
              names = "--peer-urls",
              paramLabel = "URLS",
              defaultValue = "",
              description = "Comma-separated peer URLs that replace the current ones.")
          String peerUrls) {
    String member = onlyArgument(args, NO_MEMBER);
    var request = MemberUpdateRequest.newBuilder().addAllPeerURLs(parsePeerUrls(peerUrls));
    Printer printer = context().printer();
    try (ClusterConnection connection = context().connect()) {
      long id = MemberArgument.resolve(member, connection);
      var response = connection.cluster().memberUpdate(request.setID(id).build());
      printer.memberChange(response, List.of(formatResult(id, "updated in", response.getHeader())));
    }
  }

  @Command(description = "Promote a learner that has caught up to a voting member.")
  void promote(
      @Parameters(
              arity = "0..*",
              paramLabel = "MEMBER",
              hideParamSyntax = true,
              description = MemberArgument.DESCRIPTION)
          @Nullable List<String> args) {
    String member = onlyArgument(args, NO_MEMBER);
    Printer printer = context().printer();
    try (ClusterConnection connection = context().connect()) {
      long id = MemberArgument.resolve(member, connection);
      var response =
          connection.cluster().memberPromote(MemberPromoteRequest.newBuilder().setID(id).build());
      printer.memberChange(
          response, List.of(formatResult(id, "promoted in", response.getHeader())));
    }
  }

  private static String formatResult(long member, String action, ResponseHeader header) {
    return String.format("Member %16x %s cluster %16x", member, action, header.getClusterId());
  }

  private static List<String> parsePeerUrls(String text) {
    if (text.isEmpty()) {
      throw CommandException.badArguments("member peer urls not provided");
    }
    List<String> urls = List.of(text.split(",", -1));
    for (String url : urls) {
      // etcd's server does not check the URLs of an update.
      if (!url.strip().matches("(?i)(https?|unixs?)://.+")) {
        throw CommandException.failure("URL scheme must be http, https, unix, or unixs: " + url);
      }
    }
    return urls;
  }
}
