package io.tidemark.raftcore.ratis;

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
final class VoterLines {
  /** Ends the pause of Ratis's client for one member. */
  static final Unexported CONNECT_NOW =
      Unexported.method("grpc.server.GrpcServerProtocolClient", "resetConnectBackoff");

  private final DivisionLeadership leadership;
  private final PeerProxyMap<?> lines;

  VoterLines(RaftServer server, DivisionLeadership leadership) {
    this.leadership = leadership;
    this.lines = ((GrpcServicesImpl) server.getServerRpc()).getProxies();
  }

  /** Tries at once to connect where the last attempt failed. Doesn't block. */
  void connect() {
    for (String voter : leadership.voters()) {
      try {
        CONNECT_NOW.call(lines.getProxy(RaftPeerId.valueOf(voter)));
      } catch (IOException closing) {
        return;
      }
    }
  }
}
