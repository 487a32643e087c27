package io.tidemark.raftcore;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.raftcore.ratis.RatisNode;
import io.tidemark.raftcore.settings.RaftLimits;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftGroupIdProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.StateMachineLogEntryProto;
import org.apache.ratis.proto.RaftProtos.TermIndexProto;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.io.grpc.ManagedChannel;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyChannelBuilder;
import org.apache.ratis.thirdparty.io.grpc.stub.StreamObserver;
import org.apache.ratis.util.CodeInjectionForTesting;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * A real follower whose disk stands still gets entries on one stream, and the last of them again on
 * another, as after a line has failed. The test speaks for the leaders; nothing is ever committed.
 */
@Timeout(120)
final class SecondCopyTest {
  private static final String LOG_WORKER = "SegmentedRaftLogWorker.runWorker";
  private static final long NOTHING = -1;

  @TempDir Path directory;

  /**
   * The new leader's entries are 2 to 4.
   *
   * @param staleEnd up to where the disk has an old leader's entries
   */
  @ParameterizedTest
  @ValueSource(longs = {1, 3, 4, 9})
  void theCopyIsNotConfirmedBeforeTheFirstIsOnTheDisk(long staleEnd) throws Exception {
    CompletableFuture<Void> disk = new CompletableFuture<>();
    RaftLimits limits = RaftLimits.defaults(1 << 20);
    try (TestCluster cluster =
        new TestCluster(directory, 3, 1 << 20, limits, Duration.ofSeconds(50))) {
      cluster.start(0);
      try (Leader old = new Leader(cluster, 1)) {
        assertEquals(staleEnd, old.append(0, 0, staleEnd).get().getMatchIndex());
      }
      cluster.stop(0);
      CodeInjectionForTesting.put(LOG_WORKER, (local, remote, none) -> disk.join() != null);
      try (Leader next = new Leader(cluster, 2)) {
        cluster.start(0);
        CompletableFuture<AppendEntriesReplyProto> first = next.append(1, 2, 4);
        TestCluster.await("the first copies", () -> next.probe(4));

        assertEquals(NOTHING, next.again(4).getMatchIndex());

        disk.complete(null);
        assertEquals(4, first.get().getMatchIndex());
        assertEquals(4, next.again(4).getMatchIndex());
      } finally {
        disk.complete(null);
        CodeInjectionForTesting.remove(LOG_WORKER);
      }
    }
  }

  /** The founder whose number is the term. Each request has a stream of its own. */
  private static final class Leader implements AutoCloseable {
    private final int term;
    private final RaftRpcRequestProto header;
    private final ManagedChannel channel;

    Leader(TestCluster cluster, int term) {
      RaftGroupId group =
          RaftGroupId.valueOf(RatisNode.group(cluster.founderSettings(0).clusterId()));
      this.term = term;
      this.header =
          RaftRpcRequestProto.newBuilder()
              .setRequestorId(
                  ByteString.copyFromUtf8(RatisNode.peerId(cluster.founders().get(term).id())))
              .setReplyId(ByteString.copyFromUtf8(RatisNode.peerId(cluster.founders().get(0).id())))
              .setRaftGroupId(RaftGroupIdProto.newBuilder().setId(group.toByteString()))
              .build();
      int port = cluster.founders().get(0).peerUrls().get(0).getPort();
      this.channel = NettyChannelBuilder.forAddress("127.0.0.1", port).usePlaintext().build();
    }

    /** Whether the follower has this leader's entry, on the disk or not. */
    boolean probe(long index) {
      return answer(append(term, index + 1, index)).getResult()
          == AppendEntriesReplyProto.AppendResult.SUCCESS;
    }

    /** The answer to one entry that comes again. */
    AppendEntriesReplyProto again(long index) {
      return answer(append(term, index, index));
    }

    private static AppendEntriesReplyProto answer(
        CompletableFuture<AppendEntriesReplyProto> reply) {
      return reply.orTimeout(20, TimeUnit.SECONDS).join();
    }

    CompletableFuture<AppendEntriesReplyProto> append(long previousTerm, long first, long last) {
      AppendEntriesRequestProto.Builder request =
          AppendEntriesRequestProto.newBuilder()
              .setServerRequest(header)
              .setLeaderTerm(term)
              .setLeaderCommit(NOTHING);
      if (first > 0) {
        request.setPreviousLog(
            TermIndexProto.newBuilder().setTerm(previousTerm).setIndex(first - 1));
      }
      StateMachineLogEntryProto data =
          StateMachineLogEntryProto.newBuilder()
              .setClientId(ClientId.randomId().toByteString())
              .setLogData(ByteString.copyFromUtf8("never applied"))
              .build();
      for (long index = first; index <= last; index++) {
        request.addEntries(
            LogEntryProto.newBuilder().setTerm(term).setIndex(index).setStateMachineLogEntry(data));
      }
      Answer answer = new Answer(new CompletableFuture<>());
      RaftServerProtocolServiceGrpc.newStub(channel)
          .withWaitForReady()
          .appendEntries(answer)
          .onNext(request.build());
      return answer.reply();
    }

    @Override
    public void close() {
      channel.shutdownNow();
    }
  }

  private record Answer(CompletableFuture<AppendEntriesReplyProto> reply)
      implements StreamObserver<AppendEntriesReplyProto> {
    @Override
    public void onNext(AppendEntriesReplyProto value) {
      reply.complete(value);
    }

    @Override
    public void onError(Throwable cause) {
      reply.completeExceptionally(cause);
    }

    @Override
    public void onCompleted() {
      onError(new IllegalStateException("no answer"));
    }
  }
}
