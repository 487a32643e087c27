package io.tidemark.raftcore;

import com.google.protobuf.ByteString;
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

/** The way to the leader: this member's own Ratis when it leads, else the peer port of who does. */
final class LeaderClient implements ProposalTransport, ReadIndexSource, RenewalTransport {
  /** A renewal needs a majority; who gets no answer for so long asks again. */
  private static final long RENEW_NANOS = TimeUnit.SECONDS.toNanos(2);

  private final RatisNode node;
  private final PeerClient channels;
  private final Lessor keeper;
  private final long askNanos;

  /**
   * The way from a node.
   *
   * @param asking how long a question for an index may stay open: nobody waits longer for it
   */
  LeaderClient(RatisNode node, PeerClient channels, Lessor keeper, Duration asking) {
    this.node = node;
    this.channels = channels;
    this.keeper = keeper;
    this.askNanos = asking.toNanos();
  }

  @Override
  public @Nullable String leader() {
    return node.leader();
  }

  @Override
  public CompletableFuture<SubmitResult> send(String leader, ByteString entry, long timeoutNanos) {
    return leader.equals(node.id())
        ? node.submit(entry)
        : channels.forward(leader, entry.toByteArray(), timeoutNanos);
  }

  @Override
  public CompletableFuture<Long> ask() {
    String leader = node.leader();
    if (leader == null) {
      return CompletableFuture.failedFuture(new NotLeaderException());
    }
    return leader.equals(node.id())
        ? node.rounds().request()
        : channels.readIndex(leader, askNanos);
  }

  @Override
  public CompletableFuture<long[]> renew(long[] ids) {
    String leader = node.leader();
    if (leader == null) {
      return CompletableFuture.failedFuture(new NotLeaderException());
    }
    return leader.equals(node.id())
        ? keeper.renew(ids)
        : channels.keepAlive(leader, ids, RENEW_NANOS);
  }
}
