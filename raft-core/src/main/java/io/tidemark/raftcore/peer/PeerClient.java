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
  private final PeerRpcMethods calls;
  private final Function<String, ManagedChannel> opener;
  private final ReverseStreamRegistry reverse;
  private final PeerMetrics traffic;
  private final Map<String, ManagedChannel> channels = new ConcurrentHashMap<>();

  /** Requests to the leader that are in flight on a connection of this member's own. */
  private final Set<DialedCall> dialed = ConcurrentHashMap.newKeySet();

  private record DialedCall(
      String peerId, String method, SendTracer departure, CompletableFuture<byte[]> response) {}

  /**
   * Channels to the members of a group.
   *
   * @param opener makes the channel to a peer id
   * @param traffic counts what goes and comes
   */
  public PeerClient(
      UUID group,
      Function<String, ManagedChannel> opener,
      ReverseStreamRegistry reverse,
      PeerMetrics traffic) {
    this.calls = new PeerRpcMethods(group);
    this.opener = opener;
    this.reverse = reverse;
    this.traffic = traffic;
  }

  /** Hands an entry to the member that is thought to lead. Never completes exceptionally. */
  public CompletableFuture<SubmitResult> forward(String peerId, byte[] entry, long timeoutNanos) {
    SendTracer departure = new SendTracer();
    return callLeader(peerId, PeerRpcMethods.FORWARD, entry, timeoutNanos, departure)
        .handle(
            (answer, failure) -> {
              if (failure != null) {
                return departure.neverLeft() || unimplemented(failure)
                    ? SubmitResult.REFUSED
                    : SubmitResult.UNKNOWN;
              }
              return answer.length == 1 ? SubmitResult.of(answer[0]) : SubmitResult.UNKNOWN;
            });
  }

  /** Asks a member for a confirmed index; exceptional when there is none. */
  public CompletableFuture<Long> readIndex(String peerId, long timeoutNanos) {
    return callLeader(
            peerId, PeerRpcMethods.READ_INDEX, new byte[0], timeoutNanos, new SendTracer())
        .thenApply(
            answer -> {
              if (answer.length != Long.BYTES) {
                throw Status.FAILED_PRECONDITION
                    .withDescription(peerId + " doesn't lead")
                    .asRuntimeException();
              }
              return ByteBuffer.wrap(answer).getLong();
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
  public CompletableFuture<Optional<EtcdError>> permit(
      String peerId, byte[] change, long timeoutNanos) {
    return callLeader(peerId, PeerRpcMethods.PERMIT, change, timeoutNanos, new SendTracer())
        .thenApply(
            answer -> {
              if (answer.length != 1) {
                throw Status.FAILED_PRECONDITION
                    .withDescription(peerId + " doesn't lead")
                    .asRuntimeException();
              }
              return answer[0] == 0 ? Optional.empty() : Optional.of(EtcdError.byId(answer[0]));
            });
  }

  /** Asks a member for the hash of its data; exceptional when there is no answer. */
  public CompletableFuture<PeerHashKvResponse> digest(
      String peerId, PeerHashKvRequest question, long timeoutNanos) {
    return call(peerId, calls.digest(), question.encode(), timeoutNanos, new SendTracer())
        .thenApply(PeerHashKvResponse::decode);
  }

  /** Asks a member about itself; exceptional when there is no answer. */
  public CompletableFuture<MemberFigures> figures(String peerId, long timeoutNanos) {
    return call(peerId, calls.figures(), new byte[0], timeoutNanos, new SendTracer())
        .thenApply(
            answer -> {
              try {
                return MemberFigures.parseFrom(answer);
              } catch (InvalidProtocolBufferException e) {
                throw Status.INTERNAL.withCause(e).asRuntimeException();
              }
            });
  }

  /** Asks a member about its cluster; exceptional when there is no answer. */
  public CompletableFuture<DescribeClusterResponse> describe(
      String peerId, DescribeClusterRequest question, long timeoutNanos) {
    return call(
            peerId,
            DescribeClusterRequest.METHOD,
            question.encode(),
            timeoutNanos,
            new SendTracer())
        .thenApply(DescribeClusterResponse::decode);
  }

  /**
   * Enforces the deadlines of reverse streams. Also fails requests that went over this member's own
   * connection, which may be blocked, once a reverse stream is open: their callers retry there.
   * Called several times a second.
   */
  public void tick() {
    reverse.tick();
    for (DialedCall call : dialed) {
      if (reverse.isOpen(call.peerId(), call.method())) {
        call.departure().left = true; // the RPC isn't cancelled, and may still arrive
        call.response().completeExceptionally(Status.ABORTED.asRuntimeException());
      }
    }
  }

  @Override
  public void close() {
    channels.values().forEach(ManagedChannel::shutdownNow);
  }

  ManagedChannel channel(String peerId) {
    return channels.computeIfAbsent(peerId, opener);
  }

  private CompletableFuture<byte[]> callLeader(
      String peerId, String method, byte[] request, long timeoutNanos, SendTracer departure) {
    CompletableFuture<byte[]> streamed = reverse.call(peerId, method, request, timeoutNanos);
    if (streamed != null) {
      departure.left = true;
      return counted(peerId, request, streamed);
    }
    // A copy, so that tick() can complete it without disturbing the RPC's own accounting.
    CompletableFuture<byte[]> response =
        call(peerId, calls.unary(method), request, timeoutNanos, departure).copy();
    DialedCall call = new DialedCall(peerId, method, departure, response);
    dialed.add(call);
    return response.whenComplete((bytes, failure) -> dialed.remove(call));
  }

  private CompletableFuture<byte[]> call(
      String peerId,
      MethodDescriptor<byte[], byte[]> method,
      byte[] request,
      long timeoutNanos,
      SendTracer departure) {
    ManagedChannel channel = channel(peerId);
    if (channel.getState(false) == ConnectivityState.TRANSIENT_FAILURE) {
      // The peer may be back; gRPC's own pause between attempts grows to minutes.
      channel.resetConnectBackoff();
    }
    return counted(
        peerId,
        request,
        DescribeClusterRequest.raw(
            channel,
            method,
            request,
            DescribeClusterRequest.options(timeoutNanos).withStreamTracerFactory(departure)));
  }

  private CompletableFuture<byte[]> counted(
      String peerId, byte[] request, CompletableFuture<byte[]> response) {
    PeerMetrics.Peer peer = traffic.peer(peerId);
    peer.sends(request.length);
    return response.whenComplete(
        (answer, failure) -> {
          if (failure == null) {
            peer.receives(answer.length);
          } else {
            peer.failsToSend();
          }
        });
  }

  private static boolean unimplemented(Throwable failure) {
    return Status.fromThrowable(failure).getCode() == Status.Code.UNIMPLEMENTED;
  }

  /** Whether a call got as far as a connection: before that, the peer can't have seen it. */
  private static final class SendTracer extends ClientStreamTracer.Factory {
    private volatile boolean left;

    boolean neverLeft() {
      return !left;
    }

    @Override
    public ClientStreamTracer newClientStreamTracer(
        ClientStreamTracer.StreamInfo info, Metadata headers) {
      return new ClientStreamTracer() {
        @Override
        public void streamCreated(Attributes transport, Metadata sent) {
          left = true;
        }

        @Override
        public void outboundHeaders() {
          left = true;
        }
      };
    }
  }
}
