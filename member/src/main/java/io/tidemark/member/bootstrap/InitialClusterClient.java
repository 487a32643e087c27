package io.tidemark.member.bootstrap;

import io.grpc.Channel;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.tidemark.api.peerpb.DescribeClusterRequest;
import io.tidemark.api.peerpb.DescribeClusterResponse;
import io.tidemark.api.peerpb.JoinRequest;
import io.tidemark.api.peerpb.JoinResponse;
import io.tidemark.clusterconfig.types.HostPort;
import io.tidemark.clusterconfig.types.Urls;
import io.tidemark.member.config.RaftMemberConfig;
import io.tidemark.member.datadir.RecoveryAdvice;
import io.tidemark.member.peer.DiscoveryRpc;
import io.tidemark.raftcore.config.PeerAddressMapper;
import io.tidemark.raftcore.config.PeerInfo;
import io.tidemark.raftcore.transport.PeerTransport;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Sends requests to other members before this one has opened its data directory. Confined to the
 * starting thread; blocks for up to {@link #RPC_TIMEOUT} per request.
 */
final class InitialClusterClient implements AutoCloseable {
  static final Duration RPC_TIMEOUT = Duration.ofSeconds(5);

  private static final int SOCKET_TIMEOUT_MILLIS = 1000;

  private final RaftMemberConfig config;
  private final PeerAddressMapper addressMapper;
  private final Map<URI, String> failures = new LinkedHashMap<>();

  /** The URLs of the targets that responded at none of theirs in the last request. */
  private final Set<URI> unanswered = new LinkedHashSet<>();

  private @Nullable PeerTransport transport;

  InitialClusterClient(RaftMemberConfig config, PeerAddressMapper addressMapper) {
    this.config = config;
    this.addressMapper = addressMapper;
  }

  /** Creates the transport on first use, because an ordinary restart needs none. */
  PeerTransport transport() throws IOException {
    if (transport == null) {
      transport = new PeerTransport(config.name(), config.peerTls());
    }
    return transport;
  }

  /** Returns the error of each peer URL that failed in the last request. */
  Map<URI, String> failures() {
    return new LinkedHashMap<>(failures);
  }

  /** Returns the response of each target that responded, in the order of the targets. */
  Map<PeerInfo, DescribeClusterResponse> describe(
      Collection<PeerInfo> targets, DescribeClusterRequest request, Duration timeout)
      throws IOException {
    Map<PeerInfo, DescribeClusterResponse> responses =
        callAll(targets, channel -> DiscoveryRpc.describe(channel, request, timeout.toNanos()));
    responses.forEach((peer, response) -> {
      if (!PeerView.isFrom(peer, response)) {
        failures.put(
            peer.peerUrls().get(0),
            "leads to the member with peer URLs " + response.getPeerUrlsList());
      }
    });
    return responses;
  }

  Collection<JoinResponse> join(Collection<PeerInfo> targets, JoinRequest request)
      throws IOException {
    return callAll(targets, channel -> DiscoveryRpc.join(channel, request, RPC_TIMEOUT.toNanos()))
        .values();
  }

  /** Uses new channels, so that no reconnect backoff delays a retry. */
  private <R> Map<PeerInfo, R> callAll(
      Collection<PeerInfo> targets, Function<Channel, CompletableFuture<R>> call)
      throws IOException {
    List<ManagedChannel> channels = new ArrayList<>();
    Map<URI, CompletableFuture<R>> inFlight = new HashMap<>();
    Map<PeerInfo, R> responses = new LinkedHashMap<>();
    failures.clear();
    unanswered.clear();
    try {
      for (URI url :
          targets.stream().flatMap(peer -> peer.peerUrls().stream()).distinct().toList()) {
        ManagedChannel channel = transport().openChannel(url, addressMapper);
        channels.add(channel);
        inFlight.put(url, call.apply(channel));
      }
      for (PeerInfo peer : targets) {
        for (URI url : peer.peerUrls()) {
          try {
            responses.put(peer, Objects.requireNonNull(inFlight.get(url)).join());
          } catch (CompletionException e) {
            failures.put(url, describeFailure(e));
          }
        }
        if (!responses.containsKey(peer)) {
          unanswered.addAll(peer.peerUrls());
        }
      }
      return responses;
    } finally {
      channels.forEach(ManagedChannel::shutdownNow);
    }
  }

  /**
   * Returns a URL that failed in the last request although a process serves it, such as a member
   * that is frozen or rejects the local TLS settings. A proxy without its backend closes the
   * connection instead.
   */
  Optional<URI> findUnresponsiveProcess() {
    return unanswered.stream()
        .filter(url -> !Urls.isUnix(url))
        .filter(this::staysConnected)
        .findFirst();
  }

  private boolean staysConnected(URI url) {
    HostPort address = addressMapper.map(HostPort.of(url));
    try (Socket socket = new Socket(Proxy.NO_PROXY)) {
      socket.connect(new InetSocketAddress(address.host(), address.port()), SOCKET_TIMEOUT_MILLIS);
      socket.setSoTimeout(SOCKET_TIMEOUT_MILLIS);
      try {
        return socket.getInputStream().read() >= 0;
      } catch (SocketTimeoutException waitsForTheClient) {
        return true;
      }
    } catch (IOException absent) {
      return false;
    }
  }

  /** Formats the gRPC status together with the underlying socket, DNS or TLS error. */
  private static String describeFailure(Throwable failure) {
    Status status = Status.fromThrowable(failure);
    if (status.getCode() == Status.Code.DEADLINE_EXCEEDED) {
      return "no response within " + RPC_TIMEOUT.toSeconds() + " s";
    }
    Throwable cause = status.getCause();
    return status.getCode()
        + ": "
        + status.getDescription()
        + (cause == null ? "" : ": " + RecoveryAdvice.rootCauseMessage(cause));
  }

  /** Waits before a retry. */
  void backOff(Duration time) throws InterruptedIOException {
    LockSupport.parkNanos(time.toNanos());
    if (Thread.currentThread().isInterrupted()) {
      throw new InterruptedIOException("interrupted while joining the cluster: " + failures);
    }
  }

  @Override
  public void close() {
    if (transport != null) {
      transport.close();
    }
  }
}
