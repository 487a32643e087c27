package io.tidemark.raftcore.peer;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.grpc.MethodDescriptor;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.ServerCalls;
import io.grpc.stub.StreamObserver;
import io.tidemark.api.peerpb.ReverseRequest;
import io.tidemark.api.peerpb.ReverseResponse;
import io.tidemark.common.memory.MessageEncoder;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Holds the reverse streams that other members have opened to this member, over which this member
 * sends requests to them.
 *
 * <p>A leader keeps its quorum over connections that it opens itself, so it may remain leader
 * although no follower can connect to it. As in etcd, a follower therefore sends its requests over
 * a connection that the leader opened: any follower that receives the log can also reach the
 * leader, without an election. {@link ReverseStreamDialer} is the other end. Each method has its
 * own stream, so a read or a keep-alive never queues behind a large proposal.
 *
 * <p>There is at most one stream per known member and method, and it holds only the requests in
 * flight. A stream is closed if its pings stop, or if a request times out while the transport is
 * not writable. Thread-safe; never blocks.
 */
public final class ReverseStreamRegistry {
  /** A stream without pings for this many election timeouts is presumed dead. */
  private static final int IDLE_ELECTION_TIMEOUTS = 3;

  private final PeerRpcMethods methods;
  private final String self;
  private final Predicate<String> isKnownMember;
  private final long idleTimeoutNanos;
  private final Map<Key, Stream> streams = new ConcurrentHashMap<>();

  private record Key(String peerId, String method) {}

  private record Call(CompletableFuture<ByteString> response, long deadlineNanos) {}

  /**
   * Creates an empty registry.
   *
   * @param self this member's peer ID
   * @param isKnownMember whether a peer ID may register streams; must not block
   */
  public ReverseStreamRegistry(
      PeerRpcMethods methods,
      String self,
      Predicate<String> isKnownMember,
      Duration electionTimeout) {
    this.methods = methods;
    this.self = self;
    this.isKnownMember = isKnownMember;
    this.idleTimeoutNanos = electionTimeout.multipliedBy(IDLE_ELECTION_TIMEOUTS).toNanos();
  }

  /** Returns the service that accepts the streams, to be added to the peer port. */
  public ServerServiceDefinition service(List<PeerHandler<?, ?>> leaderMethods) {
    ServerServiceDefinition.Builder service =
        ServerServiceDefinition.builder(methods.reverseService);
    for (PeerHandler<?, ?> handler : leaderMethods) {
      MethodDescriptor<?, ?> method = handler.descriptor();
      service.addMethod(
          methods.reverse(method),
          ServerCalls.asyncBidiStreamingCall(out ->
              new Stream(
                  method.getFullMethodName(), (ServerCallStreamObserver<ReverseRequest>) out)));
    }
    return service.build();
  }

  boolean isOpen(String peerId, MethodDescriptor<?, ?> method) {
    return streams.containsKey(new Key(peerId, method.getFullMethodName()));
  }

  /**
   * Sends a request over the stream that the peer opened to this member for the method. Returns
   * null, without sending, if there is no such stream.
   */
  @Nullable CompletableFuture<ByteString> call(
      String peerId, MethodDescriptor<?, ?> method, Message request, long timeoutNanos) {
    Stream stream = streams.get(new Key(peerId, method.getFullMethodName()));
    // An idle member may not have closed a dead stream yet.
    return stream == null || stream.isSilent(System.nanoTime())
        ? null
        : stream.call(MessageEncoder.encode(request), timeoutNanos);
  }

  /** Fails overdue requests and closes dead streams. */
  void tick() {
    long now = System.nanoTime();
    streams.values().forEach(stream -> stream.expire(now));
  }

  /**
   * A stream that a peer opened, on which this member sends requests. Guarded by its own lock;
   * futures are completed outside the lock.
   */
  private final class Stream implements StreamObserver<ReverseResponse> {
    private final String method;
    private final ServerCallStreamObserver<ReverseRequest> out;
    private volatile long lastPingNanos;

    @GuardedBy("this")
    private final Map<Long, Call> inFlight = new HashMap<>();

    @GuardedBy("this")
    private long lastCallId;

    @GuardedBy("this")
    private boolean closed;

    Stream(String method, ServerCallStreamObserver<ReverseRequest> out) {
      this.method = method;
      this.out = out;
      // With a cancel handler set, gRPC drops messages sent on a cancelled stream instead of
      // throwing.
      out.setOnCancelHandler(() -> close(Status.CANCELLED));
    }

    synchronized @Nullable CompletableFuture<ByteString> call(
        ByteString request, long timeoutNanos) {
      if (closed) {
        return null;
      }
      Call call = new Call(new CompletableFuture<>(), System.nanoTime() + timeoutNanos);
      inFlight.put(++lastCallId, call);
      out.onNext(ReverseRequest.newBuilder().setCallId(lastCallId).setRequest(request).build());
      return call.response();
    }

    @Override
    public void onNext(ReverseResponse message) {
      if (message.hasPing()) {
        onPing(message.getPing().getSender(), message.getPing().getRecipient());
        return;
      }
      Call call;
      synchronized (this) {
        call = inFlight.remove(message.getCallId());
      }
      if (call != null) {
        call.response().complete(message.getResponse());
      }
    }

    private void onPing(String sender, String recipient) {
      if (!recipient.equals(self)) {
        close(Status.FAILED_PRECONDITION.withDescription("this is member " + self));
        return;
      }
      if (!isKnownMember.test(sender)) {
        // Reject unknown senders. A newly added member retries until this member has applied its
        // addition.
        close(Status.FAILED_PRECONDITION.withDescription("the sender is not a known member"));
        return;
      }
      lastPingNanos = System.nanoTime();
      Stream previous;
      synchronized (this) {
        previous = closed ? null : streams.put(new Key(sender, method), this);
      }
      if (previous != null && previous != this) {
        previous.close(Status.ABORTED.withDescription("replaced by a newer stream"));
      }
    }

    boolean isSilent(long now) {
      return now - lastPingNanos > idleTimeoutNanos;
    }

    void expire(long now) {
      List<Call> expired = new ArrayList<>();
      synchronized (this) {
        inFlight.values().removeIf(call -> now - call.deadlineNanos() >= 0 && expired.add(call));
      }
      fail(expired, Status.DEADLINE_EXCEEDED);
      if (isSilent(now) || (!expired.isEmpty() && !out.isReady())) {
        close(Status.UNAVAILABLE.withDescription("the stream has stalled"));
      }
    }

    @Override
    public void onError(Throwable cause) {
      close(Status.fromThrowable(cause));
    }

    @Override
    public void onCompleted() {
      close(Status.UNAVAILABLE.withDescription("the peer ended the stream"));
    }

    private void close(Status status) {
      List<Call> lost;
      synchronized (this) {
        if (closed) {
          return;
        }
        closed = true;
        streams.values().removeIf(stream -> stream == this);
        lost = List.copyOf(inFlight.values());
        inFlight.clear();
        out.onError(status.asRuntimeException());
      }
      fail(lost, status);
    }

    private void fail(List<Call> failed, Status status) {
      failed.forEach(call -> call.response().completeExceptionally(status.asRuntimeException()));
    }
  }
}
