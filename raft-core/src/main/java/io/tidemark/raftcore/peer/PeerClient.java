package io.tidemark.raftcore.peer;

import com.google.protobuf.InvalidProtocolBufferException;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.tidemarkpb.MemberFigures;
import io.tidemark.raftcore.metrics.PeerMetrics;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import org.apache.ratis.thirdparty.io.grpc.Attributes;
import org.apache.ratis.thirdparty.io.grpc.ClientStreamTracer;
import org.apache.ratis.thirdparty.io.grpc.ConnectivityState;
import org.apache.ratis.thirdparty.io.grpc.ManagedChannel;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.MethodDescriptor;
import org.apache.ratis.thirdparty.io.grpc.Status;

/**
 * The client side of {@link PeerRpcMethods}, with one lazily opened channel per peer. Requests to
 * the leader use the streams in {@link ReverseStreamRegistry} if the leader has opened them.
 * Thread-safe; no method blocks. Unless stated otherwise, a returned future fails if the RPC fails.
 */
public final class PeerClient implements AutoCloseable {
  private final PeerRpcMethods methods;
  private final Function<String, ManagedChannel> channelFactory;
  private final ReverseStreamRegistry reverseStreams;
  private final PeerMetrics metrics;
  private final Map<String, ManagedChannel> channels = new ConcurrentHashMap<>();

  /** Requests to the leader that are in flight on a connection that this member opened. */
  private final Set<DialedCall> dialed = ConcurrentHashMap.newKeySet();

  private record DialedCall(
      String peerId, String method, SendTracer tracer, CompletableFuture<byte[]> response) {}

  /**
   * Creates a client for the members of a Raft group.
   *
   * @param channelFactory creates the channel for a peer ID
   */
  public PeerClient(
      UUID group,
      Function<String, ManagedChannel> channelFactory,
      ReverseStreamRegistry reverseStreams,
      PeerMetrics metrics) {
    this.methods = new PeerRpcMethods(group);
    this.channelFactory = channelFactory;
    this.reverseStreams = reverseStreams;
    this.metrics = metrics;
  }

  /** Forwards a proposal to the presumed leader. The future never completes exceptionally. */
  public CompletableFuture<SubmitResult> forward(String peerId, byte[] entry, long timeoutNanos) {
    SendTracer tracer = new SendTracer();
    return callLeader(peerId, PeerRpcMethods.FORWARD, entry, timeoutNanos, tracer)
        .handle(
            (response, failure) -> {
              if (failure != null) {
                return tracer.wasNeverSent() || isUnimplemented(failure)
                    ? SubmitResult.REJECTED
                    : SubmitResult.UNKNOWN;
              }
              return response.length == 1
                  ? SubmitResult.fromCode(response[0])
                  : SubmitResult.UNKNOWN;
            });
  }

  /** Sends a ReadIndex request. The future fails if the peer is not the leader. */
  public CompletableFuture<Long> readIndex(String peerId, long timeoutNanos) {
    return callLeader(
            peerId, PeerRpcMethods.READ_INDEX, new byte[0], timeoutNanos, new SendTracer())
        .thenApply(
            response -> {
              if (response.length != Long.BYTES) {
                throw Status.FAILED_PRECONDITION
                    .withDescription(peerId + " is not the leader")
                    .asRuntimeException();
              }
              return ByteBuffer.wrap(response).getLong();
            });
  }

  /**
   * Sends a lease renewal request. The result has one TTL per lease, or is empty if the peer could
   * not renew them.
   */
  public CompletableFuture<long[]> keepAlive(String peerId, long[] ids, long timeoutNanos) {
    return callLeader(
            peerId,
            PeerRpcMethods.KEEP_ALIVE,
            LongArrayCodec.toBytes(ids),
            timeoutNanos,
            new SendTracer())
        .thenApply(LongArrayCodec::fromBytes);
  }

  /**
   * Has the leader validate a membership change. The future holds the rejection, if any, and fails
   * if the peer is not the leader.
   */
  public CompletableFuture<Optional<EtcdError>> validateMemberChange(
      String peerId, byte[] change, long timeoutNanos) {
    return callLeader(
            peerId, PeerRpcMethods.VALIDATE_MEMBER_CHANGE, change, timeoutNanos, new SendTracer())
        .thenApply(
            response -> {
              if (response.length != 1) {
                throw Status.FAILED_PRECONDITION
                    .withDescription(peerId + " is not the leader")
                    .asRuntimeException();
              }
              return response[0] == 0 ? Optional.empty() : Optional.of(EtcdError.byId(response[0]));
            });
  }

  /** Requests a peer's KV hash. */
  public CompletableFuture<PeerHashKvResponse> hashKv(
      String peerId, PeerHashKvRequest request, long timeoutNanos) {
    return call(peerId, methods.hashKv(), request.encode(), timeoutNanos, new SendTracer())
        .thenApply(PeerHashKvResponse::decode);
  }

  /** Requests a peer's status and statistics. */
  public CompletableFuture<MemberFigures> memberStats(String peerId, long timeoutNanos) {
    return call(peerId, methods.memberStats(), new byte[0], timeoutNanos, new SendTracer())
        .thenApply(
            response -> {
              try {
                return MemberFigures.parseFrom(response);
              } catch (InvalidProtocolBufferException e) {
                throw Status.INTERNAL.withCause(e).asRuntimeException();
              }
            });
  }

  /** Requests a peer's view of the cluster. */
  public CompletableFuture<DescribeClusterResponse> describe(
      String peerId, DescribeClusterRequest request, long timeoutNanos) {
    return call(
            peerId, DescribeClusterRequest.METHOD, request.encode(), timeoutNanos, new SendTracer())
        .thenApply(DescribeClusterResponse::decode);
  }

  /**
   * Enforces the deadlines of reverse streams. Once a reverse stream is open, also fails the
   * requests in flight on this member's own connection, which may be blocked, so that their callers
   * retry on the stream. Called several times a second.
   */
  public void tick() {
    reverseStreams.tick();
    for (DialedCall call : dialed) {
      if (reverseStreams.isOpen(call.peerId(), call.method())) {
        call.tracer().maybeSent = true; // the RPC is not cancelled and may still arrive
        call.response().completeExceptionally(Status.ABORTED.asRuntimeException());
      }
    }
  }

  @Override
  public void close() {
    channels.values().forEach(ManagedChannel::shutdownNow);
  }

  ManagedChannel channel(String peerId) {
    return channels.computeIfAbsent(peerId, channelFactory);
  }

  private CompletableFuture<byte[]> callLeader(
      String peerId, String method, byte[] request, long timeoutNanos, SendTracer tracer) {
    CompletableFuture<byte[]> streamed = reverseStreams.call(peerId, method, request, timeoutNanos);
    if (streamed != null) {
      tracer.maybeSent = true;
      return recordTraffic(peerId, request, streamed);
    }
    // A copy, so that tick() can complete it without disturbing the RPC's own accounting.
    CompletableFuture<byte[]> response =
        call(peerId, methods.unary(method), request, timeoutNanos, tracer).copy();
    DialedCall call = new DialedCall(peerId, method, tracer, response);
    dialed.add(call);
    return response.whenComplete((bytes, failure) -> dialed.remove(call));
  }

  private CompletableFuture<byte[]> call(
      String peerId,
      MethodDescriptor<byte[], byte[]> method,
      byte[] request,
      long timeoutNanos,
      SendTracer tracer) {
    ManagedChannel channel = channel(peerId);
    if (channel.getState(false) == ConnectivityState.TRANSIENT_FAILURE) {
      // The peer may have recovered, and gRPC's reconnect backoff grows to minutes.
      channel.resetConnectBackoff();
    }
    return recordTraffic(
        peerId,
        request,
        DescribeClusterRequest.unaryCall(
            channel,
            method,
            request,
            DescribeClusterRequest.callOptions(timeoutNanos).withStreamTracerFactory(tracer)));
  }

  private CompletableFuture<byte[]> recordTraffic(
      String peerId, byte[] request, CompletableFuture<byte[]> response) {
    PeerMetrics.Peer peer = metrics.peer(peerId);
    peer.recordSent(request.length);
    return response.whenComplete(
        (bytes, failure) -> {
          if (failure == null) {
            peer.recordReceived(bytes.length);
          } else {
            peer.recordSendFailure();
          }
        });
  }

  private static boolean isUnimplemented(Throwable failure) {
    return Status.fromThrowable(failure).getCode() == Status.Code.UNIMPLEMENTED;
  }

  /**
   * Tracks whether a call reached a connection. If it did not, the peer cannot have received it.
   */
  private static final class SendTracer extends ClientStreamTracer.Factory {
    private volatile boolean maybeSent;

    boolean wasNeverSent() {
      return !maybeSent;
    }

    @Override
    public ClientStreamTracer newClientStreamTracer(
        ClientStreamTracer.StreamInfo info, Metadata headers) {
      return new ClientStreamTracer() {
        @Override
        public void streamCreated(Attributes transport, Metadata sentHeaders) {
          maybeSent = true;
        }

        @Override
        public void outboundHeaders() {
          maybeSent = true;
        }
      };
    }
  }
}
