package io.tidemark.raftcore.ratis.replication;

import io.tidemark.raftcore.ratis.workaround.RatisReflection;
import java.io.IOException;
import org.apache.ratis.grpc.server.GrpcServicesImpl;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.util.PeerProxyMap;

/**
 * Resets the gRPC connection backoff to the other voters while there is no leader.
 *
 * <p>gRPC's backoff grows to two minutes while a peer is unreachable. Ratis resets it only in the
 * leader's appenders, not for RequestVote, so after a long outage the cluster would stay without a
 * leader until a backoff expired. This class resets it on Ratis's client for each voter.
 */
public final class PeerReconnector {
  /** Resets the connection backoff of Ratis's client for one peer. */
  static final RatisReflection RESET_CONNECT_BACKOFF =
      RatisReflection.method("grpc.server.GrpcServerProtocolClient", "resetConnectBackoff");

  private final DivisionLeadership leadership;
  private final PeerProxyMap<?> proxies;

  public PeerReconnector(RaftServer server, DivisionLeadership leadership) {
    this.leadership = leadership;
    this.proxies = ((GrpcServicesImpl) server.getServerRpc()).getProxies();
  }

  /** Immediately retries the connections whose last attempt failed. Does not block. */
  public void reconnect() {
    for (String voter : leadership.otherVoters()) {
      try {
        RESET_CONNECT_BACKOFF.invoke(proxies.getProxy(RaftPeerId.valueOf(voter)));
      } catch (IOException e) {
        return;
      }
    }
  }
}
