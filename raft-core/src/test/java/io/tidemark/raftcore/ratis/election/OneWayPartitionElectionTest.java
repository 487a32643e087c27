package io.tidemark.raftcore.ratis.election;

import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import io.tidemark.raftcore.LogLayout;
import io.tidemark.raftcore.config.PeerInfo;
import io.tidemark.raftcore.testing.ToyCluster;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.ratis.proto.RaftProtos.RaftGroupIdProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.RaftProtos.TermIndexProto;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc;
import org.apache.ratis.protocol.RaftGroupId;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the election after a one-way partition: the old leader can send but not receive, and keeps
 * requesting pre-votes.
 */
@Timeout(120)
@Tag("slow")
class OneWayPartitionElectionTest {
  /**
   * Far below the election timeout, so a member that resets its timer on each pre-vote never
   * campaigns.
   */
  private static final long INTERVAL_MILLIS = 200;

  @TempDir Path directory;

  @Test
  void electsLeaderDespitePreVotesFromPartitionedMember() throws Exception {
    try (ToyCluster cluster = new ToyCluster(directory, 3).startAll()) {
      int oldLeader = cluster.awaitLeader(-1);
      cluster.append(oldLeader, "v");
      long term = cluster.leadership(oldLeader).term();
      PeerInfo old = cluster.initialMembers().get(oldLeader);
      // Keep the others from electing a leader until the port no longer refuses connections.
      cluster.partition((oldLeader + 1) % 3, (oldLeader + 2) % 3);
      cluster.abort(oldLeader);

      try (ServerSocket silent = listenAt(old.peerUrls().get(0).getPort());
          Candidate partitioned = new Candidate(cluster, old.id(), term)) {
        for (PeerInfo other : cluster.initialMembers()) {
          if (other.id() != old.id()) {
            partitioned.keepRequestingPreVotes(other);
          }
        }
        ToyCluster.await("granted pre-votes", () -> partitioned.granted.get() >= 2);
        cluster.heal();

        int newLeader = cluster.awaitLeader(oldLeader);
        cluster.append(newLeader, "w");
        assertTrue(silent.isBound());
      }
    }
  }

  /** Listens without responding, once the aborted member has released its port. */
  private static ServerSocket listenAt(int port) {
    AtomicReference<ServerSocket> socket = new AtomicReference<>();
    ToyCluster.await(
        "a free port",
        () -> {
          try {
            socket.set(new ServerSocket(port, 50, InetAddress.getLoopbackAddress()));
            return true;
          } catch (IOException inUse) {
            return false;
          }
        });
    return Objects.requireNonNull(socket.get());
  }

  /** Sends PreVote requests on behalf of a member and never starts an election. */
  private static final class Candidate implements AutoCloseable {
    private final ToyCluster cluster;
    private final long memberId;
    private final long term;
    private final ScheduledExecutorService timer = Executors.newScheduledThreadPool(2);
    private final List<ManagedChannel> channels = new ArrayList<>();
    final AtomicInteger granted = new AtomicInteger();

    Candidate(ToyCluster cluster, long memberId, long term) {
      this.cluster = cluster;
      this.memberId = memberId;
      this.term = term;
    }

    void keepRequestingPreVotes(PeerInfo voter) {
      ManagedChannel channel = cluster.openPeerChannel(voter.peerUrls().get(0).getPort());
      channels.add(channel);
      var stub = RaftServerProtocolServiceGrpc.newBlockingStub(channel);
      RequestVoteRequestProto request = request(voter);
      var unused =
          timer.scheduleAtFixedRate(
              () -> {
                try {
                  if (stub.requestVote(request).getServerReply().getSuccess()) {
                    granted.incrementAndGet();
                  }
                } catch (StatusRuntimeException rejected) {
                  return; // a partitioned candidate would not see the error
                }
              },
              0,
              INTERVAL_MILLIS,
              TimeUnit.MILLISECONDS);
    }

    private RequestVoteRequestProto request(PeerInfo voter) {
      RaftGroupId group = RaftGroupId.valueOf(LogLayout.groupId(cluster.clusterId()));
      return RequestVoteRequestProto.newBuilder()
          .setServerRequest(
              RaftRpcRequestProto.newBuilder()
                  .setRequestorId(ratisId(memberId))
                  .setReplyId(ratisId(voter.id()))
                  .setRaftGroupId(RaftGroupIdProto.newBuilder().setId(group.toByteString())))
          .setCandidateTerm(term)
          .setCandidateLastEntry(TermIndexProto.newBuilder().setTerm(term).setIndex(1L << 40))
          .setPreVote(true)
          .build();
    }

    private static ByteString ratisId(long member) {
      return ByteString.copyFromUtf8(Long.toHexString(member));
    }

    @Override
    public void close() {
      timer.shutdownNow();
      channels.forEach(ManagedChannel::shutdownNow);
    }
  }
}
