package io.tidemark.ctl.command.cluster;

import io.tidemark.api.etcdserverpb.ClusterGrpc;
import io.tidemark.api.etcdserverpb.Member;
import io.tidemark.api.etcdserverpb.MemberAddRequest;
import io.tidemark.api.etcdserverpb.MemberAddResponse;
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
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code member add|remove|update|promote}, worded as etcdctl words them. */
public final class MemberChangeCommands {
  private MemberChangeCommands() {}

  private static ClusterGrpc.ClusterBlockingStub cluster(ClusterConnection connection) {
    return connection.limited(ClusterGrpc.newBlockingStub(connection.channel()));
  }

  private static String words(long member, String what, ResponseHeader header) {
    return String.format("Member %16x %s cluster %16x", member, what, header.getClusterId());
  }

  private static long id(List<String> words) {
    if (words.size() != 1) {
      throw CommandException.badArguments("member ID is not provided");
    }
    try {
      return Long.parseUnsignedLong(words.get(0), 16);
    } catch (NumberFormatException e) {
      throw CommandException.badArguments(
          "bad member ID arg (strconv.ParseUint: parsing "
              + GoFormat.quote(words.get(0))
              + ": invalid syntax), expecting ID in Hex");
    }
  }

  private static List<String> urls(String text) {
    if (text.isEmpty()) {
      throw CommandException.badArguments("member peer urls not provided");
    }
    return List.of(text.split(",", -1));
  }

  /** Adds a member, and prints what it is to be started with. */
  @Command(name = "add", description = "Add a member, which is then started with what this prints.")
  public static final class AddCommand implements Callable<Integer> {
    private final CliContext session;

    @Parameters(arity = "0..*", paramLabel = "NAME")
    List<String> words = List.of();

    @Option(names = "--peer-urls", paramLabel = "URLS", description = "Its peer URLs.")
    String peerUrls = "";

    @Option(names = "--learner", description = "Without a vote at first.")
    boolean learner;

    public AddCommand(CliContext session) {
      this.session = session;
    }

    @Override
    public Integer call() {
      if (words.isEmpty()) {
        throw CommandException.badArguments("member name not provided");
      }
      if (words.size() > 1) {
        throw CommandException.badArguments("too many arguments");
      }
      MemberAddRequest request =
          MemberAddRequest.newBuilder()
              .addAllPeerURLs(urls(peerUrls))
              .setIsLearner(learner)
              .build();
      Printer printer = session.printer();
      try (ClusterConnection connection = session.connect()) {
        MemberAddResponse response = cluster(connection).memberAdd(request);
        long id = response.getMember().getID();
        String first = words(id, "added to", response.getHeader());
        printer.membersChanged(response, first + settings(response));
      }
      return 0;
    }

    private String settings(MemberAddResponse response) {
      List<String> initial = new ArrayList<>();
      for (Member member : response.getMembersList()) {
        boolean fresh = member.getID() == response.getMember().getID();
        String name = fresh ? words.get(0) : member.getName();
        member.getPeerURLsList().forEach(url -> initial.add(name + "=" + url));
      }
      return "\n\nETCD_NAME="
          + GoFormat.quote(words.get(0))
          + "\nETCD_INITIAL_CLUSTER="
          + GoFormat.quote(String.join(",", initial))
          + "\nETCD_INITIAL_ADVERTISE_PEER_URLS="
          + GoFormat.quote(peerUrls)
          + "\nETCD_INITIAL_CLUSTER_STATE=\"existing\"";
    }
  }

  /** Removes a member for ever. */
  @Command(name = "remove", description = "Remove a member; its id never comes back.")
  public static final class RemoveCommand implements Callable<Integer> {
    private final CliContext session;

    @Parameters(arity = "0..*", paramLabel = "ID")
    List<String> words = List.of();

    public RemoveCommand(CliContext session) {
      this.session = session;
    }

    @Override
    public Integer call() {
      long id = id(words);
      Printer printer = session.printer();
      try (ClusterConnection connection = session.connect()) {
        MemberRemoveResponse response =
            cluster(connection).memberRemove(MemberRemoveRequest.newBuilder().setID(id).build());
        printer.membersChanged(response, words(id, "removed from", response.getHeader()));
      }
      return 0;
    }
  }

  /** Tells where a member listens for others now. */
  @Command(name = "update", description = "Replace a member's peer URLs.")
  public static final class UpdateCommand implements Callable<Integer> {
    private final CliContext session;

    @Parameters(arity = "0..*", paramLabel = "ID")
    List<String> words = List.of();

    @Option(names = "--peer-urls", paramLabel = "URLS", description = "All its peer URLs.")
    String peerUrls = "";

    public UpdateCommand(CliContext session) {
      this.session = session;
    }

    @Override
    public Integer call() {
      long id = id(words);
      MemberUpdateRequest request =
          MemberUpdateRequest.newBuilder().setID(id).addAllPeerURLs(urls(peerUrls)).build();
      Printer printer = session.printer();
      try (ClusterConnection connection = session.connect()) {
        MemberUpdateResponse response = cluster(connection).memberUpdate(request);
        printer.membersChanged(response, words(id, "updated in", response.getHeader()));
      }
      return 0;
    }
  }

  /** Gives a learner its vote. */
  @Command(name = "promote", description = "Give a learner a vote, once it is in sync.")
  public static final class PromoteCommand implements Callable<Integer> {
    private final CliContext session;

    @Parameters(arity = "0..*", paramLabel = "ID")
    List<String> words = List.of();

    public PromoteCommand(CliContext session) {
      this.session = session;
    }

    @Override
    public Integer call() {
      long id = id(words);
      Printer printer = session.printer();
      try (ClusterConnection connection = session.connect()) {
        MemberPromoteResponse response =
            cluster(connection).memberPromote(MemberPromoteRequest.newBuilder().setID(id).build());
        printer.membersChanged(response, words(id, "promoted in", response.getHeader()));
      }
      return 0;
    }
  }
}
