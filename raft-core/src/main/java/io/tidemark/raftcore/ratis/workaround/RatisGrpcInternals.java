package io.tidemark.raftcore.ratis.workaround;

import java.io.IOException;
import org.apache.ratis.grpc.metrics.GrpcServerMetrics;
import org.apache.ratis.grpc.server.GrpcServicesImpl;
import org.apache.ratis.metrics.RatisMetricRegistry;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc.RaftServerProtocolServiceStub;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.leader.LogAppender;
import org.apache.ratis.thirdparty.io.grpc.stub.CallStreamObserver;
import org.apache.ratis.thirdparty.io.grpc.stub.StreamObserver;

/** Exposes the non-public parts of Ratis's gRPC transport that a custom log appender needs. */
public final class RatisGrpcInternals {
  private RatisGrpcInternals() {}

  /**
   * Returns the metric registry of a gRPC log appender. Ratis removes it when the appender stops.
   */
  public static RatisMetricRegistry metricRegistry(LogAppender appender) {
    return ((GrpcServerMetrics) RatisReflection.getField(appender, "grpcServerMetrics"))
        .getRegistry();
  }

  /**
   * Returns Ratis's client for a peer, which is created on first use. Does not wait for a
   * connection.
   *
   * @throws IOException if the peer is unknown or the server is closed
   */
  public static ProtocolClient client(RaftServer server, RaftPeerId peer) throws IOException {
    return new ProtocolClient(
        ((GrpcServicesImpl) server.getServerRpc()).getProxies().getProxy(peer));
  }

  /** Wraps Ratis's package-private {@code GrpcServerProtocolClient}. Thread-safe. */
  public static final class ProtocolClient {
    private static final String CLASS = "grpc.server.GrpcServerProtocolClient";
    private static final RatisReflection RESET_CONNECT_BACKOFF =
        RatisReflection.method(CLASS, "resetConnectBackoff");
    private static final RatisReflection APPEND_ENTRIES =
        RatisReflection.method(CLASS, "appendEntries", StreamObserver.class, boolean.class);

    private final Object client;

    private ProtocolClient(Object client) {
      this.client = client;
    }

    /** Immediately retries the connections whose last attempt failed. */
    public void resetConnectBackoff() {
      RESET_CONNECT_BACKOFF.invoke(client);
    }

    /**
     * Opens an AppendEntries stream.
     *
     * @param heartbeats whether to use the separate channel for heartbeats
     */
    @SuppressWarnings("unchecked")
    public CallStreamObserver<AppendEntriesRequestProto> appendEntries(
        StreamObserver<AppendEntriesReplyProto> responses, boolean heartbeats) {
      return (CallStreamObserver<AppendEntriesRequestProto>)
          APPEND_ENTRIES.invoke(client, responses, heartbeats);
    }

    /** Returns the stub of the channel that carries entries and snapshots. */
    public RaftServerProtocolServiceStub asyncStub() {
      return (RaftServerProtocolServiceStub) RatisReflection.getField(client, "asyncStub");
    }
  }
}
