package io.tidemark.raftcore;

import com.google.protobuf.ByteString;
import io.tidemark.api.peerpb.ReadIndexRequest;
import io.tidemark.raftcore.lease.Lessor;
import io.tidemark.raftcore.lease.RenewalTransport;
import io.tidemark.raftcore.peer.PeerClient;
import io.tidemark.raftcore.peer.SubmitResult;
import io.tidemark.raftcore.propose.ProposalTransport;
import io.tidemark.raftcore.ratis.RatisNode;
import io.tidemark.raftcore.readindex.NotLeaderException;
import io.tidemark.raftcore.readindex.ReadIndexSource;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Routes proposals, ReadIndex requests and lease renewals to the leader: in process if this member
 * is the leader, otherwise by peer RPC. A forwarded proposal corresponds to etcd-raft's {@code
 * MsgProp}.
 */
final class LeaderClient implements ProposalTransport, ReadIndexSource, RenewalTransport {
  /** Timeout of a renewal RPC, which needs a quorum. The caller retries after a timeout. */
  private static final long RENEW_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(2);

  private final RatisNode node;
  private final PeerClient peerClient;
  private final Lessor lessor;
  private final long readIndexTimeoutNanos;

  /**
   * Creates a client for the given node.
   *
   * @param readIndexTimeout timeout of a ReadIndex RPC; no read waits longer than this
   */
  LeaderClient(RatisNode node, PeerClient peerClient, Lessor lessor, Duration readIndexTimeout) {
    this.node = node;
    this.peerClient = peerClient;
    this.lessor = lessor;
    this.readIndexTimeoutNanos = readIndexTimeout.toNanos();
  }

  @Override
  public @Nullable String leader() {
    return node.leader();
  }

  @Override
  public CompletableFuture<SubmitResult> send(String leader, ByteString entry, long timeoutNanos) {
    return leader.equals(node.id())
        ? node.submit(entry)
        : peerClient.forward(leader, entry, timeoutNanos);
  }

  @Override
  public CompletableFuture<Long> readIndex() {
    String leader = node.leader();
    if (leader == null) {
      return CompletableFuture.failedFuture(new NotLeaderException());
    }
    return leader.equals(node.id())
        ? node.readIndexCoordinator().readIndex()
        : peerClient.readIndex(
            leader,
            ReadIndexRequest.newBuilder().setPeerId(node.id()).setTerm(node.term()).build(),
            readIndexTimeoutNanos);
  }

  @Override
  public CompletableFuture<long[]> renew(long[] ids) {
    String leader = node.leader();
    if (leader == null) {
      return CompletableFuture.failedFuture(new NotLeaderException());
    }
    return leader.equals(node.id())
        ? lessor.renew(ids)
        : peerClient.keepAlive(leader, ids, RENEW_TIMEOUT_NANOS);
  }
}
