package io.tidemark.ctl.command.lease;

import com.google.protobuf.ByteString;
import io.tidemark.api.etcdserverpb.RangeRequest;
import io.tidemark.api.etcdserverpb.RangeResponse;
import io.tidemark.api.v3electionpb.CampaignRequest;
import io.tidemark.api.v3electionpb.CampaignResponse;
import io.tidemark.api.v3electionpb.ElectionGrpc;
import io.tidemark.api.v3electionpb.LeaderRequest;
import io.tidemark.api.v3electionpb.LeaderResponse;
import io.tidemark.ctl.cli.CommandException;
import io.tidemark.ctl.client.ClusterConnection;
import io.tidemark.ctl.command.CliCommand;
import io.tidemark.ctl.output.Printer;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * The {@code elect NAME PROPOSAL} and {@code elect --listen NAME} commands. Both run until
 * interrupted.
 */
@Command(name = "elect", description = "Campaign in or observe a leader election.")
public final class ElectCommand extends CliCommand implements Callable<Integer> {
  private static final long TTL_SECONDS = 60;

  @Parameters(arity = "0..*", paramLabel = "NAME [PROPOSAL]", hideParamSyntax = true)
  List<String> args = List.of();

  @Option(
      names = {"-l", "--listen"},
      description = "Observe the election and print each new leader.")
  boolean listen;

  /** The mod revision of the leader key that {@code --listen} printed last. */
  private long printedRevision;

  @Override
  public Integer call() throws InterruptedException {
    if (args.isEmpty() || args.size() > 2) {
      throw CommandException.badArguments(
          "elect takes one election name argument and an optional proposal argument");
    }
    if (listen && args.size() == 2) {
      throw CommandException.badArguments("proposal given but -l is set");
    }
    if (!listen && args.size() == 1) {
      throw CommandException.badArguments("no proposal argument but -l not set");
    }
    Printer printer = context().printer();
    try (ClusterConnection connection = context().connect()) {
      if (listen) {
        observe(connection, printer);
      } else {
        campaign(connection, printer);
      }
    }
    return 0;
  }

  private void observe(ClusterConnection connection, Printer printer) {
    // Checks connectivity first. The Observe RPC sends nothing while the election has no leader, so
    // a wrong endpoint would be retried forever.
    var unused =
        connection
            .kv()
            .range(
                RangeRequest.newBuilder()
                    .setKey(ByteString.copyFromUtf8(args.get(0) + "/"))
                    .build());
    throw connection.callWithRetry(() -> true, () -> printLeaders(connection, printer));
  }

  /**
   * Prints each leader until the stream ends. Returns the error to report if the server completes
   * the stream.
   */
  private CommandException printLeaders(ClusterConnection connection, Printer printer) {
    Iterator<LeaderResponse> leaders =
        ElectionGrpc.newBlockingStub(connection.channel())
            .observe(LeaderRequest.newBuilder().setName(name()).build());
    while (leaders.hasNext()) {
      LeaderResponse leader = leaders.next();
      if (leader.getKv().getModRevision() <= printedRevision) {
        continue; // already printed: a reopened stream repeats the current leader
      }
      printedRevision = leader.getKv().getModRevision();
      printer.holder(
          RangeResponse.newBuilder().setHeader(leader.getHeader()).addKvs(leader.getKv()).build());
      out().flush();
    }
    return CommandException.failure("elect: observer lost");
  }

  private void campaign(ClusterConnection connection, Printer printer) throws InterruptedException {
    try (LeaseSession lease = LeaseSession.grant(connection, TTL_SECONDS)) {
      CampaignResponse elected =
          connection.callWithRetry(
              lease::isAlive,
              () ->
                  ElectionGrpc.newBlockingStub(connection.channel())
                      .campaign(
                          CampaignRequest.newBuilder()
                              .setName(name())
                              .setLease(lease.id())
                              .setValue(ByteString.copyFromUtf8(args.get(1)))
                              .build()));
      printer.holder(
          connection.callWithRetry(
              lease::isAlive,
              () ->
                  connection
                      .kv()
                      .range(
                          RangeRequest.newBuilder().setKey(elected.getLeader().getKey()).build())));
      out().flush();
      lease.awaitLoss();
      throw CommandException.failure("session expired");
    }
  }

  private ByteString name() {
    return ByteString.copyFromUtf8(args.get(0));
  }
}
