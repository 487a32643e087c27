package io.tidemark.raftcore.peer;

import com.google.common.base.Throwables;
import com.google.protobuf.ByteString;
import com.google.protobuf.Empty;
import com.google.protobuf.Message;
import io.grpc.Attributes;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientStreamTracer;
import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.StreamObserver;
import io.netty.channel.ConnectTimeoutException;
import io.tidemark.api.peerpb.ForwardRequest;
import io.tidemark.api.peerpb.ReadIndexRequest;
import io.tidemark.raftcore.metrics.PeerMetrics;
import java.io.FileNotFoundException;
import java.net.ConnectException;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * The client of the unary peer RPCs, with one lazily opened channel per peer. Requests to the
 * leader use the streams in {@link ReverseStreamRegistry} if the leader has opened them.
 * Thread-safe. Unless stated otherwise, no method blocks, and a returned future fails if the RPC
 * fails.
 */
public final class PeerClient implements AutoCloseable {
  private final PeerRpcMethods methods;
  private final Function<String, ManagedChannel> channelFactory;
  private final ReverseStreamRegistry reverseStreams;
  private final PeerMetrics metrics;
  private final Map<String, ManagedChannel> channels = new ConcurrentHashMap<>();
  private volatile boolean closed;

  /** Requests to the leader that are in flight on a connection that this member opened. */
  private final Set<DialedCall> dialed = ConcurrentHashMap.newKeySet();

  private record DialedCall(
      String peerId,
      MethodDescriptor<?, ?> method,
      SendTracer tracer,
      CompletableFuture<?> response) {}

  /**
   * Creates a client for the members of a Raft group.
   *
   * @param channelFactory creates the channel for a peer ID
   */
  public PeerClient(
      PeerRpcMethods methods,
      Function<String, ManagedChannel> channelFactory,
      ReverseStreamRegistry reverseStreams,
      PeerMetrics metrics) {
    this.methods = methods;
    this.channelFactory = channelFactory;
    this.reverseStreams = reverseStreams;
    this.metrics = metrics;
  }

  public PeerRpcMethods methods() {
    return methods;
  }

  /** Forwards a proposal to the presumed leader. The future never completes exceptionally. */
  public CompletableFuture<SubmitResult> forward(
      String peerId, ByteString entry, long timeoutNanos) {
    SendTracer tracer = new SendTracer();
    ForwardRequest request = ForwardRequest.newBuilder().setEntry(entry).build();
    return callLeader(peerId, methods.forward, request, timeoutNanos, tracer)
        .handle((response, failure) -> {
          if (failure != null) {
            return tracer.wasNeverSent() || isUnimplemented(failure)
                ? SubmitResult.REJECTED
                : SubmitResult.UNKNOWN;
          }
          return SubmitResult.fromProto(response);
        });
  }

  /** Sends a ReadIndex request. The future fails if the peer is not the leader. */
  public CompletableFuture<Long> readIndex(
      String peerId, ReadIndexRequest request, long timeoutNanos) {
    return callLeader(peerId, methods.readIndex, request, timeoutNanos, new SendTracer())
        .thenApply(response -> {
          if (!response.hasIndex()) {
            throw Status.FAILED_PRECONDITION
                .withDescription(peerId + " is not the leader")
                .asRuntimeException();
          }
          return response.getIndex();
        });
  }

  /** Calls one of the {@link PeerServices#leaderMethods}, over a reverse stream if there is one. */
  public <Q extends Message, R extends Message> CompletableFuture<R> callLeader(
      String peerId, MethodDescriptor<Q, R> method, Q request, long timeoutNanos) {
    return callLeader(peerId, method, request, timeoutNanos, new SendTracer());
  }

  /** Calls a method over this member's own connection to a peer. */
  public <Q extends Message, R extends Message> CompletableFuture<R> call(
      String peerId, MethodDescriptor<Q, R> method, Q request, long timeoutNanos) {
    return call(peerId, method, request, timeoutNanos, new SendTracer());
  }

  /** Calls a method over a given channel. */
  public static <Q, R> CompletableFuture<R> call(
      Channel channel, MethodDescriptor<Q, R> method, Q request, long timeoutNanos) {
    return unaryCall(channel.newCall(method, callOptions(timeoutNanos)), request);
  }

  /**
   * Returns whether nothing listens at the address of a new channel, and closes the channel.
   * Blocks.
   */
  public static boolean isRefused(ManagedChannel channel, PeerRpcMethods methods, long timeoutNanos)
      throws InterruptedException {
    try {
      call(channel, methods.ping, Empty.getDefaultInstance(), timeoutNanos).get();
      return false;
    } catch (ExecutionException e) {
      // Netty reports a missing Unix domain socket as a missing file.
      return Throwables.getCausalChain(e).stream()
          .anyMatch(cause ->
              (cause instanceof ConnectException && !(cause instanceof ConnectTimeoutException))
                  || cause instanceof FileNotFoundException);
    } finally {
      channel.shutdownNow();
    }
  }

  /**
   * Connects a channel that is not connected, without gRPC's backoff, which grows to two minutes.
   * The call has no effect.
   */
  public void connect(ManagedChannel channel, long timeoutNanos) {
    if (channel.getState(false) != ConnectivityState.READY) {
      channel.resetConnectBackoff();
      CallOptions options = callOptions(timeoutNanos).withWaitForReady();
      var unused = unaryCall(channel.newCall(methods.ping, options), Empty.getDefaultInstance());
    }
  }

  /**
   * Times out the requests on reverse streams, which the peers opened to this member. Once a peer
   * has opened one, also fails the requests in flight on this member's own connection to it, which
   * may be blocked, so that their callers retry on the stream. Called several times a second while
   * reads or writes are pending, and otherwise twice per election timeout.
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

  /** Closes the channels to the peers whose IDs match. */
  public void removePeers(Predicate<String> ids) {
    channels.forEach((id, channel) -> {
      if (ids.test(id) && channels.remove(id, channel)) {
        channel.shutdownNow();
      }
    });
  }

  /** Closes all channels. Later requests fail. */
  @Override
  public void close() {
    closed = true;
    channels.values().forEach(ManagedChannel::shutdownNow);
  }

  ManagedChannel channel(String peerId) {
    ManagedChannel channel = channels.computeIfAbsent(peerId, channelFactory);
    if (closed) {
      // A timer task or a request can race with close(), which would then miss this channel.
      channel.shutdownNow();
    }
    return channel;
  }

  private <Q extends Message, R extends Message> CompletableFuture<R> callLeader(
      String peerId,
      MethodDescriptor<Q, R> method,
      Q request,
      long timeoutNanos,
      SendTracer tracer) {
    CompletableFuture<ByteString> streamed =
        reverseStreams.call(peerId, method, request, timeoutNanos);
    if (streamed != null) {
      tracer.maybeSent = true;
      return recordTraffic(
          peerId,
          request,
          streamed.thenApply(
              bytes -> ProtoMarshaller.parse(method.getResponseMarshaller(), bytes)));
    }
    // Return a copy, so that tick() can abort it while the original still records the RPC's traffic
    // metrics.
    CompletableFuture<R> response = call(peerId, method, request, timeoutNanos, tracer).copy();
    DialedCall call = new DialedCall(peerId, method, tracer, response);
    dialed.add(call);
    return response.whenComplete((result, failure) -> dialed.remove(call));
  }

  private <Q extends Message, R extends Message> CompletableFuture<R> call(
      String peerId,
      MethodDescriptor<Q, R> method,
      Q request,
      long timeoutNanos,
      SendTracer tracer) {
    ManagedChannel channel = channel(peerId);
    if (channel.getState(false) == ConnectivityState.TRANSIENT_FAILURE) {
      // The peer may have recovered, and gRPC's reconnect backoff grows to minutes.
      channel.resetConnectBackoff();
    }
    CallOptions options = callOptions(timeoutNanos).withStreamTracerFactory(tracer);
    return recordTraffic(peerId, request, unaryCall(channel.newCall(method, options), request));
  }

  private static CallOptions callOptions(long timeoutNanos) {
    return CallOptions.DEFAULT.withDeadlineAfter(Math.max(1, timeoutNanos), TimeUnit.NANOSECONDS);
  }

  /** Starts a unary call and returns its response as a future. */
  private static <Q, R> CompletableFuture<R> unaryCall(ClientCall<Q, R> call, Q request) {
    CompletableFuture<R> future = new CompletableFuture<>();
    ClientCalls.asyncUnaryCall(
        call,
        request,
        new StreamObserver<>() {
          @Override
          public void onNext(R response) {
            future.complete(response);
          }

          @Override
          public void onError(Throwable failure) {
            future.completeExceptionally(failure);
          }

          @Override
          public void onCompleted() {
            future.completeExceptionally(
                Status.INTERNAL
                    .withDescription("call completed without a response")
                    .asRuntimeException());
          }
        });
    return future;
  }

  private <R extends Message> CompletableFuture<R> recordTraffic(
      String peerId, Message request, CompletableFuture<R> response) {
    PeerMetrics.Peer peer = metrics.peer(peerId);
    peer.recordSent(request.getSerializedSize());
    return response.whenComplete((result, failure) -> {
      if (failure == null) {
        peer.recordReceived(result.getSerializedSize());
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
