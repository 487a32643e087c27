package io.tidemark.raftcore.bootstrap;

import io.tidemark.api.peerpb.DescribeClusterResponse;
import io.tidemark.api.peerpb.JoinResponse;
import io.tidemark.clusterconfig.types.HostPort;
import io.tidemark.raftcore.config.RaftMemberConfig;
import io.tidemark.raftcore.peer.PeerService;
import io.tidemark.raftcore.ratis.transport.PeerTransport;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.thirdparty.io.grpc.HandlerRegistry;
import org.apache.ratis.thirdparty.io.grpc.Server;
import org.apache.ratis.thirdparty.io.grpc.ServerMethodDefinition;
import org.apache.ratis.thirdparty.io.grpc.ServerServiceDefinition;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyServerBuilder;
import org.jspecify.annotations.Nullable;

/**
 * Serves the peer URLs while {@link AutopilotBootstrap} runs, so that the other members can tell a
 * member without data from one that is down. Opened and closed by the starting thread.
 */
final class BootstrapServer implements AutoCloseable {
  private static final int MAX_MESSAGE_BYTES = 16 << 10;
  private static final int MAX_CALLS_PER_CONNECTION = 16;
  private static final long CLOSE_TIMEOUT_SECONDS = 5;

  private final List<Server> servers = new ArrayList<>();
  private final long startNanos = System.nanoTime();
  private volatile long lastMemberCallNanos = startNanos;

  BootstrapServer(RaftMemberConfig config, PeerTransport transport) throws IOException {
    DescribeClusterResponse description =
        DescribeClusterResponse.newBuilder()
            .setClusterId(config.clusterId())
            .setBootstrapping(true)
            .build();
    ServerServiceDefinition service =
        PeerService.defineDiscovery(
            request -> CompletableFuture.completedFuture(description),
            request -> CompletableFuture.completedFuture(JoinResponse.getDefaultInstance()));
    HandlerRegistry memberCalls =
        new HandlerRegistry() {
          @Override
          public @Nullable ServerMethodDefinition<?, ?> lookupMethod(
              String method, @Nullable String authority) {
            lastMemberCallNanos = System.nanoTime();
            return null;
          }
        };
    try {
      for (URI url : config.listenPeerUrls()) {
        HostPort address = HostPort.of(url);
        servers.add(
            NettyServerBuilder.forAddress(new InetSocketAddress(address.host(), address.port()))
                .protocolNegotiator(transport.serverNegotiator(url))
                .directExecutor()
                .maxInboundMessageSize(MAX_MESSAGE_BYTES)
                .maxConcurrentCallsPerConnection(MAX_CALLS_PER_CONNECTION)
                .addService(service)
                .fallbackHandlerRegistry(memberCalls)
                .build()
                .start());
      }
    } catch (IOException | RuntimeException e) {
      close();
      throw e;
    }
  }

  /** Returns whether a running member has called this peer URL, for example with a Raft message. */
  boolean wasCalledByMember() {
    return lastMemberCallNanos != startNanos;
  }

  /** Returns the time since the last such call, or since this server started. */
  Duration idleTime() {
    return Duration.ofNanos(System.nanoTime() - lastMemberCallNanos);
  }

  /** Blocks until the ports are free. */
  @Override
  public void close() {
    servers.forEach(Server::shutdownNow);
    try {
      for (Server server : servers) {
        server.awaitTermination(CLOSE_TIMEOUT_SECONDS, TimeUnit.SECONDS);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
