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
 * The client side of {@link PeerRpcMethods}: one lazily opened channel per peer. Requests to the
 * leader use its {@link ReverseStreamRegistry} where it has opened them. Thread-safe; calls don't
 * block.
 */
public final class PeerClient implements AutoCloseable {
  private final PeerRpcMethods methods;
  private final Function<String, ManagedChannel> channelFactory;
  private final ReverseStreamRegistry reverseStreams;
  private final PeerMetrics metrics;
  private final Map<String, ManagedChannel> channels = new ConcurrentHashMap<>();

  /** Requests to the leader that are in flight on a connection of this member's own. */
  private final Set<DialedCall> dialed = ConcurrentHashMap.newKeySet();

  private record DialedCall(
      String peerId, String method, SendTracer tracer, CompletableFuture<byte[]> response) {}

  /**
   * Channels to the members of a group.
   *
   * @param channelFactory makes the channel to a peer id
   * @param metrics counts what goes and comes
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

  /** Hands an entry to the member that is thought to lead. Never completes exceptionally. */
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

  /** Asks a member for a confirmed index; exceptional when there is none. */
  public CompletableFuture<Long> readIndex(String peerId, long timeoutNanos) {
    return callLeader(
            peerId, PeerRpcMethods.READ_INDEX, new byte[0], timeoutNanos, new SendTracer())
        .thenApply(
            response -> {
              if (response.length != Long.BYTES) {
                throw Status.FAILED_PRECONDITION
                    .withDescription(peerId + " doesn't lead")
                    .asRuntimeException();
              }
              return ByteBuffer.wrap(response).getLong();
            });
  }

  /** Has a member renew leases; exceptional when it can't, or doesn't lead. */
  public CompletableFuture<long[]> keepAlive(String peerId, long[] ids, long timeoutNanos) {
    return callLeader(
            peerId,
            PeerRpcMethods.KEEP_ALIVE,
            LongArrayCodec.toBytes(ids),
            timeoutNanos,
            new SendTracer())
        .thenApply(LongArrayCodec::fromBytes);
  }

  /** Asks the leader for the error that forbids a change of members; exceptional without one. */
  public CompletableFuture<Optional<EtcdError>> validateMemberChange(
      String peerId, byte[] change, long timeoutNanos) {
    return callLeader(
            peerId, PeerRpcMethods.VALIDATE_MEMBER_CHANGE, change, timeoutNanos, new SendTracer())
        .thenApply(
            response -> {
              if (response.length != 1) {
                throw Status.FAILED_PRECONDITION
                    .withDescription(peerId + " doesn't lead")
                    .asRuntimeException();
              }
              return response[0] == 0 ? Optional.empty() : Optional.of(EtcdError.byId(response[0]));
            });
  }

  /** Asks a member for the hash of its data; exceptional when there is no answer. */
  public CompletableFuture<PeerHashKvResponse> hashKv(
      String peerId, PeerHashKvRequest request, long timeoutNanos) {
    return call(peerId, methods.hashKv(), request.encode(), timeoutNanos, new SendTracer())
        .thenApply(PeerHashKvResponse::decode);
  }

  /** Asks a member about itself; exceptional when there is no answer. */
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

  /** Asks a member about its cluster; exceptional when there is no answer. */
  public CompletableFuture<DescribeClusterResponse> describe(
      String peerId, DescribeClusterRequest request, long timeoutNanos) {
    return call(
            peerId, DescribeClusterRequest.METHOD, request.encode(), timeoutNanos, new SendTracer())
        .thenApply(DescribeClusterResponse::decode);
  }

  /**
   * Enforces the deadlines of reverse streams. Also fails requests that went over this member's own
   * connection, which may be blocked, once a reverse stream is open: their callers retry there.
   * Called several times a second.
   */
  public void tick() {
    reverseStreams.tick();
    for (DialedCall call : dialed) {
      if (reverseStreams.isOpen(call.peerId(), call.method())) {
        call.tracer().maybeSent = true; // the RPC isn't cancelled, and may still arrive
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
      // The peer may be back; gRPC's own pause between attempts grows to minutes.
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

  /** Whether a call got as far as a connection: before that, the peer can't have seen it. */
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
