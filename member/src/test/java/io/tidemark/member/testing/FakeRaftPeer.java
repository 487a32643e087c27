package io.tidemark.member.testing;

import com.google.protobuf.ByteString;
import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.StreamObserver;
import io.tidemark.raftcore.ratis.RatisNode;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotReplyProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.MetadataProto;
import org.apache.ratis.proto.RaftProtos.RaftGroupIdProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.RaftProtos.TermIndexProto;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc;
import org.apache.ratis.protocol.RaftGroupId;

/**
 * Sends Raft messages to a real member on behalf of an initial member that is down. Its entries
 * change only the applied index. Each request uses its own stream.
 */
public final class FakeRaftPeer implements AutoCloseable {
  public static final long NO_INDEX = -1;

  private final long term;
  private final RaftRpcRequestProto header;
  private final ManagedChannel channel;

  public FakeRaftPeer(TestCluster cluster, int leader, long term, int follower) {
    this(cluster, leader, term, follower, follower);
  }

  /** Addresses its messages to {@code follower}, but connects to the port of {@code dialed}. */
  public FakeRaftPeer(TestCluster cluster, int leader, long term, int follower, int dialed) {
    RaftGroupId group =
        RaftGroupId.valueOf(RatisNode.group(cluster.initialMemberConfig(follower).clusterId()));
    this.term = term;
    this.header =
        RaftRpcRequestProto.newBuilder()
            .setRequestorId(id(cluster, leader))
            .setReplyId(id(cluster, follower))
            .setRaftGroupId(RaftGroupIdProto.newBuilder().setId(group.toByteString()))
            .build();
    int port = cluster.initialMembers().get(dialed).peerUrls().get(0).getPort();
    this.channel = NettyChannelBuilder.forAddress("127.0.0.1", port).usePlaintext().build();
  }

  private static ByteString id(TestCluster cluster, int memberIndex) {
    return ByteString.copyFromUtf8(
        RatisNode.peerId(cluster.initialMembers().get(memberIndex).id()));
  }

  /** Sends the entries {@code first} to {@code last} in this peer's term. */
  public CompletableFuture<AppendEntriesReplyProto> append(
      long previousTerm, long first, long last) {
    return send(request(previousTerm, first, last));
  }

  /** Sends one entry on a stream that the follower has already accepted. */
  public AppendEntriesReplyProto appendOnIdleStream(long previousTerm, long index) {
    ReplyObserver<AppendEntriesReplyProto> observer =
        new ReplyObserver<>(new CompletableFuture<>());
    StreamObserver<AppendEntriesRequestProto> stream = stub().appendEntries(observer);
    var unused = grantsPreVote(); // a round trip on the same connection
    stream.onNext(request(previousTerm, index, index).build());
    return await(observer.reply());
  }

  /** Returns whether the follower has this leader's entry at {@code index}, fsynced or not. */
  public boolean hasEntry(long index) {
    return await(append(term, index + 1, index)).getResult()
        == AppendEntriesReplyProto.AppendResult.SUCCESS;
  }

  /** Retransmits one entry and returns the response. */
  public AppendEntriesReplyProto resend(long index) {
    return await(append(term, index, index));
  }

  /** Sends a heartbeat with {@code index} as the commit index and returns the response. */
  public AppendEntriesReplyProto commit(long index) {
    return await(send(request(term, index + 1, index).setLeaderCommit(index)));
  }

  private static AppendEntriesReplyProto await(CompletableFuture<AppendEntriesReplyProto> reply) {
    return reply.orTimeout(20, TimeUnit.SECONDS).join();
  }

  private AppendEntriesRequestProto.Builder request(long previousTerm, long first, long last) {
    AppendEntriesRequestProto.Builder request =
        AppendEntriesRequestProto.newBuilder()
            .setServerRequest(header)
            .setLeaderTerm(term)
            .setLeaderCommit(NO_INDEX);
    if (first > 0) {
      request.setPreviousLog(TermIndexProto.newBuilder().setTerm(previousTerm).setIndex(first - 1));
    }
    for (long index = first; index <= last; index++) {
      request.addEntries(
          LogEntryProto.newBuilder()
              .setTerm(term)
              .setIndex(index)
              .setMetadataEntry(MetadataProto.newBuilder().setCommitIndex(NO_INDEX)));
    }
    return request;
  }

  private CompletableFuture<AppendEntriesReplyProto> send(
      AppendEntriesRequestProto.Builder request) {
    ReplyObserver<AppendEntriesReplyProto> observer =
        new ReplyObserver<>(new CompletableFuture<>());
    stub().appendEntries(observer).onNext(request.build());
    return observer.reply();
  }

  /** Requests a vote as a candidate whose log ends at the given term and index. */
  public CompletableFuture<RequestVoteReplyProto> requestVote(long lastTerm, long lastIndex) {
    return requestVote(lastTerm, lastIndex, false);
  }

  /** Returns whether the follower grants a pre-vote to a candidate whose log is up to date. */
  public boolean grantsPreVote() {
    return requestVote(term, 1L << 40, true).join().getServerReply().getSuccess();
  }

  private CompletableFuture<RequestVoteReplyProto> requestVote(
      long lastTerm, long lastIndex, boolean preVote) {
    ReplyObserver<RequestVoteReplyProto> observer = new ReplyObserver<>(new CompletableFuture<>());
    RequestVoteRequestProto request =
        RequestVoteRequestProto.newBuilder()
            .setServerRequest(header)
            .setCandidateTerm(term)
            .setPreVote(preVote)
            .setCandidateLastEntry(
                TermIndexProto.newBuilder().setTerm(lastTerm).setIndex(lastIndex))
            .build();
    stub().requestVote(request, observer);
    return observer.reply();
  }

  /** Sends an empty first chunk of a snapshot. */
  public CompletableFuture<InstallSnapshotReplyProto> sendChunk() {
    ReplyObserver<InstallSnapshotReplyProto> observer =
        new ReplyObserver<>(new CompletableFuture<>());
    InstallSnapshotRequestProto.Builder request =
        InstallSnapshotRequestProto.newBuilder().setServerRequest(header).setLeaderTerm(term);
    request.getSnapshotChunkBuilder().setRequestId("fake-transfer");
    stub().installSnapshot(observer).onNext(request.build());
    return observer.reply();
  }

  private RaftServerProtocolServiceGrpc.RaftServerProtocolServiceStub stub() {
    return RaftServerProtocolServiceGrpc.newStub(channel).withWaitForReady();
  }

  @Override
  public void close() {
    channel.shutdownNow();
  }

  private record ReplyObserver<RespT>(CompletableFuture<RespT> reply)
      implements StreamObserver<RespT> {
    @Override
    public void onNext(RespT value) {
      reply.complete(value);
    }

    @Override
    public void onError(Throwable cause) {
      reply.completeExceptionally(cause);
    }

    @Override
    public void onCompleted() {
      onError(new IllegalStateException("the stream completed without a response"));
    }
  }
}
