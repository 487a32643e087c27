package io.tidemark.member.bootstrap;

import io.grpc.Channel;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.tidemark.api.peerpb.DescribeClusterRequest;
import io.tidemark.api.peerpb.DescribeClusterResponse;
import io.tidemark.api.peerpb.JoinRequest;
import io.tidemark.api.peerpb.JoinResponse;
import io.tidemark.member.config.RaftMemberConfig;
import io.tidemark.member.datadir.RecoveryAdvice;
import io.tidemark.member.peer.DiscoveryRpc;
import io.tidemark.member.timeline.PeerView;
import io.tidemark.raftcore.config.PeerAddressMapper;
import io.tidemark.raftcore.config.PeerInfo;
import io.tidemark.raftcore.ratis.transport.PeerTransport;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;

/**
 * Sends requests to the other members of {@code --initial-cluster} before this member has an
 * identity. Confined to the starting thread; blocks for up to {@value #RPC_TIMEOUT_SECONDS} s per
 * request.
 */
final class InitialClusterClient implements AutoCloseable {
  private static final long RPC_TIMEOUT_SECONDS = 5;
  private static final long RPC_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(RPC_TIMEOUT_SECONDS);

  private final PeerTransport transport;
  private final PeerAddressMapper addressMapper;
  private final List<PeerInfo> peers;
  private final Map<URI, String> failures = new LinkedHashMap<>();

  InitialClusterClient(RaftMemberConfig config, PeerAddressMapper addressMapper)
      throws IOException {
    this.transport = new PeerTransport(config.name(), config.peerTls());
    this.addressMapper = addressMapper;
    this.peers =
        config.initialMembers().stream()
            .filter(peer -> !peer.name().equals(config.name()))
            .toList();
  }

  /** Returns the other members of the initial cluster, with the IDs that follow from the flags. */
  List<PeerInfo> peers() {
    return peers;
  }

  PeerTransport transport() {
    return transport;
  }

  /** Returns the error of each peer URL that failed in the last request. */
  Map<URI, String> failures() {
    return new LinkedHashMap<>(failures);
  }

  /** Returns the response of each target that responded, in the order of the targets. */
  Map<PeerInfo, DescribeClusterResponse> describe(
      Collection<PeerInfo> targets, DescribeClusterRequest request) {
    return describe(targets, request, Duration.ofNanos(RPC_TIMEOUT_NANOS));
  }

  Map<PeerInfo, DescribeClusterResponse> describe(
      Collection<PeerInfo> targets, DescribeClusterRequest request, Duration timeout) {
    Map<PeerInfo, DescribeClusterResponse> responses =
        callAll(targets, channel -> DiscoveryRpc.describe(channel, request, timeout.toNanos()));
    responses.forEach(
        (peer, response) -> {
          if (!PeerView.isFrom(peer, response)) {
            failures.put(
                peer.peerUrls().get(0),
                "leads to the member with peer URLs " + response.getPeerUrlsList());
          }
        });
    return responses;
  }

  Collection<JoinResponse> join(Collection<PeerInfo> targets, JoinRequest request) {
    return callAll(targets, channel -> DiscoveryRpc.join(channel, request, RPC_TIMEOUT_NANOS))
        .values();
  }

  /** Uses new channels, so that no reconnect backoff delays a retry. */
  private <R> Map<PeerInfo, R> callAll(
      Collection<PeerInfo> targets, Function<Channel, CompletableFuture<R>> call) {
    List<ManagedChannel> channels = new ArrayList<>();
    Map<URI, CompletableFuture<R>> inFlight = new HashMap<>();
    Map<PeerInfo, R> responses = new LinkedHashMap<>();
    failures.clear();
    try {
      for (URI url :
          targets.stream().flatMap(peer -> peer.peerUrls().stream()).distinct().toList()) {
        ManagedChannel channel = transport.openChannel(url, addressMapper);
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
      }
      return responses;
    } finally {
      channels.forEach(ManagedChannel::shutdownNow);
    }
  }

  /** Formats the gRPC status together with the underlying socket, DNS or TLS error. */
  private static String describeFailure(Throwable failure) {
    Status status = Status.fromThrowable(failure);
    if (status.getCode() == Status.Code.DEADLINE_EXCEEDED) {
      return "no response within " + RPC_TIMEOUT_SECONDS + " s";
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
    transport.close();
  }
}
