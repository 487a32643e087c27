package io.tidemark.raftcore.ratis.replication;

import io.tidemark.raftcore.ratis.workaround.RatisReflection;
import java.io.IOException;
import org.apache.ratis.grpc.server.GrpcServicesImpl;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.util.PeerProxyMap;

/**
 * Ratis's connections to the other voters while nobody leads.
 *
 * <p>gRPC pauses between attempts to connect, for up to two minutes when a member was away for
 * long. A leader's appenders end these pauses; who asks for votes doesn't, and members that find
 * each other again would stay without a leader until the first pause is over.
 */
public final class PeerReconnector {
  /** Ends the pause of Ratis's client for one member. */
  static final RatisReflection RESET_CONNECT_BACKOFF =
      RatisReflection.method("grpc.server.GrpcServerProtocolClient", "resetConnectBackoff");

  private final DivisionLeadership leadership;
  private final PeerProxyMap<?> proxies;

  public PeerReconnector(RaftServer server, DivisionLeadership leadership) {
    this.leadership = leadership;
    this.proxies = ((GrpcServicesImpl) server.getServerRpc()).getProxies();
  }

  /** Tries at once to connect where the last attempt failed. Doesn't block. */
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
