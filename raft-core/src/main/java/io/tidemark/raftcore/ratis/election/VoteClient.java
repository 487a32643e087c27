package io.tidemark.raftcore.ratis.election;

import io.grpc.Context;
import io.grpc.ManagedChannel;
import io.tidemark.raftcore.PeerIds;
import io.tidemark.raftcore.election.Action;
import io.tidemark.raftcore.election.VoteRequest;
import io.tidemark.raftcore.peer.PeerClient;
import io.tidemark.raftcore.peer.PeerRpcMethods;
import io.tidemark.raftcore.ratis.rpc.RaftTransport;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;

/**
 * Makes the calls of a candidate, with Ratis's messages. Thread-safe.
 *
 * @param newChannel opens a channel to a peer
 */
public record VoteClient(
    RaftServer server,
    RaftGroupId group,
    Function<String, ManagedChannel> newChannel,
    Duration electionTimeout) {
  /**
   * The deadline of a request for a vote, in election timeouts: two messages, two fsyncs for the
   * vote and two for a term that the voter may be persisting, each below one election timeout.
   */
  private static final int VOTE_TIMEOUTS = 6;

  /** A failed call counts as a rejection. Does not block. */
  CompletableFuture<Action.Respond> requestVote(long voter, VoteRequest vote) {
    RaftPeerId recipient = RaftPeerId.valueOf(PeerIds.of(voter));
    RequestVoteRequestProto.Builder request =
        RequestVoteRequestProto.newBuilder()
            .setCandidateTerm(vote.term())
            .setPreVote(vote.preVote());
    request
        .getCandidateLastEntryBuilder()
        .setTerm(vote.lastEntry().term())
        .setIndex(vote.lastEntry().index());
    request
        .getServerRequestBuilder()
        .setRequestorId(server.getId().toByteString())
        .setReplyId(recipient.toByteString())
        .getRaftGroupIdBuilder()
        .setId(group.toByteString());
    ManagedChannel channel = RaftTransport.channels(server, recipient).heartbeats();
    channel.resetConnectBackoff(); // a new voter may have been started long after it was added
    // gRPC would cancel the request when a TimeoutNow call that has caused it ends.
    Context caller = Context.ROOT.attach();
    try {
      return PeerClient.call(
              channel,
              RaftServerProtocolServiceGrpc.getRequestVoteMethod(),
              request.build(),
              VOTE_TIMEOUTS * electionTimeout.toNanos())
          .exceptionally(failure -> RequestVoteReplyProto.getDefaultInstance())
          .thenApply(
              reply -> new Action.Respond(reply.getServerReply().getSuccess(), reply.getTerm()));
    } finally {
      Context.ROOT.detach(caller);
    }
  }

  /** Returns whether a new connection to a member is refused within the timeout. Blocks. */
  boolean isRefused(long member, long timeoutNanos) {
    ManagedChannel channel = newChannel.apply(PeerIds.of(member));
    try {
      return PeerClient.isRefused(channel, new PeerRpcMethods(group.getUuid()), timeoutNanos);
    } catch (InterruptedException e) {
      throw new IllegalStateException("the election thread was interrupted", e);
    }
  }
}
