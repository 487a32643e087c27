package io.tidemark.raftcore.ratis.replication;

import io.tidemark.raftcore.ratis.workaround.RatisGrpcInternals;
import java.io.IOException;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;

/**
 * Resets the gRPC connection backoff to the other voters while there is no leader.
 *
 * <p>gRPC's backoff grows to two minutes while a peer is unreachable. Ratis resets it only in the
 * leader's appenders, not for RequestVote, so after a long outage the cluster would stay without a
 * leader until a backoff expired. This class resets it on Ratis's client for each voter.
 */
public final class PeerReconnector {
  private final DivisionLeadership leadership;
  private final RaftServer server;

  public PeerReconnector(RaftServer server, DivisionLeadership leadership) {
    this.leadership = leadership;
    this.server = server;
  }

  /** Immediately retries the connections whose last attempt failed. Does not block. */
  public void reconnect() {
    for (String voter : leadership.otherVoters()) {
      try {
        RatisGrpcInternals.client(server, RaftPeerId.valueOf(voter)).resetConnectBackoff();
      } catch (IOException e) {
        return;
      }
    }
  }
}
