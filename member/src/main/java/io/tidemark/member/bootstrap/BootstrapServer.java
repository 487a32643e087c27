package io.tidemark.member.bootstrap;

import io.grpc.Server;
import io.grpc.ServerServiceDefinition;
import io.tidemark.api.peerpb.DescribeClusterRequest;
import io.tidemark.api.peerpb.DescribeClusterResponse;
import io.tidemark.api.peerpb.JoinResponse;
import io.tidemark.clusterconfig.types.HostPort;
import io.tidemark.member.config.DirectoryIdentity;
import io.tidemark.member.config.RaftMemberConfig;
import io.tidemark.member.peer.DiscoveryRpc;
import io.tidemark.raftcore.config.PeerInfo;
import io.tidemark.raftcore.transport.PeerAddressBook;
import io.tidemark.raftcore.transport.PeerTransport;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/**
 * Serves the peer URLs while a member with {@code --autopilot} has no identity, so that the other
 * members can tell a member without data from one that is down. Opened and closed by the starting
 * thread.
 */
final class BootstrapServer implements AutoCloseable {
  private static final int MAX_MESSAGE_BYTES = 16 << 10;
  private static final int MAX_CALLS_PER_CONNECTION = 16;
  private static final int MAX_CALLERS = 16;

  /** Every poll opens a channel to each URL. */
  private static final int MAX_URLS_PER_CALLER = 8;

  private static final long CLOSE_TIMEOUT_SECONDS = 5;

  private final List<Server> servers = new ArrayList<>();
  private final RaftMemberConfig config;

  /**
   * The members that have called this one, by ID. Further ones are not recorded when it is full.
   */
  private final Map<Long, PeerInfo> callers = new ConcurrentHashMap<>();

  private volatile long lastMemberCallNanos = System.nanoTime();
  private volatile DescribeClusterResponse description =
      DescribeClusterResponse.getDefaultInstance();

  BootstrapServer(
      RaftMemberConfig config, DirectoryIdentity directory, long joiningId, PeerTransport transport)
      throws IOException {
    this.config = config;
    announce(directory, joiningId);
    ServerServiceDefinition service =
        DiscoveryRpc.service(
            this::describe,
            request -> CompletableFuture.completedFuture(JoinResponse.getDefaultInstance()));
    try {
      for (URI url : config.listenPeerUrls()) {
        HostPort address = HostPort.of(url);
        servers.add(
            transport
                .newBootstrapServer(url, new InetSocketAddress(address.host(), address.port()))
                .maxInboundMessageSize(MAX_MESSAGE_BYTES)
                .maxConcurrentCallsPerConnection(MAX_CALLS_PER_CONNECTION)
                .addService(service)
                .build()
                .start());
      }
    } catch (IOException | RuntimeException e) {
      close();
      throw e;
    }
  }

  /** Sets the identity that this process reports. */
  void announce(DirectoryIdentity directory, long joiningId) {
    description =
        DescribeClusterResponse.newBuilder()
            .setClusterId(config.clusterId())
            .setDirectory(directory.toProto())
            .addAllPeerUrls(config.initialPeerUrls())
            .setJoiningId(joiningId)
            .build();
  }

  private CompletableFuture<DescribeClusterResponse> describe(DescribeClusterRequest request) {
    DescribeClusterRequest.Caller caller = request.getCaller();
    // A stale name also leads calls here that are meant for another member.
    if (!Collections.disjoint(caller.getRecipientUrlsList(), config.initialPeerUrls())) {
      lastMemberCallNanos = System.nanoTime();
      List<URI> urls =
          PeerAddressBook.dialableUrls(caller.getPeerUrlsList()).stream()
              .limit(MAX_URLS_PER_CALLER)
              .toList();
      long id = caller.getMemberId();
      if (!urls.isEmpty() && callers.size() < MAX_CALLERS) {
        callers.put(id, new PeerInfo(id, Long.toHexString(id), urls));
      }
    }
    return CompletableFuture.completedFuture(description);
  }

  /** Returns the members that have called this peer URL as one of their cluster. */
  Collection<PeerInfo> callers() {
    return callers.values();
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
