package io.tidemark.server.service.watch;

import io.grpc.Attributes;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.Status;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.WatchGrpc;
import io.tidemark.raftcore.concurrent.Futures;
import io.tidemark.server.request.Authorizer;
import io.tidemark.server.request.LeaderLossMonitor;
import io.tidemark.server.request.Replica;
import io.tidemark.server.request.ResponseHeaders;
import io.tidemark.server.request.StreamAuthorizer;
import io.tidemark.server.rpc.CallAttributes;
import io.tidemark.server.rpc.CompositeMessage;
import io.tidemark.server.rpc.MethodRegistry;
import io.tidemark.server.rpc.RawRequest;
import io.tidemark.server.rpc.RpcStatus;
import io.tidemark.server.transport.limits.InboundBytesLimiter;
import io.tidemark.watch.WatchStream;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ScheduledExecutorService;

/**
 * {@code etcdserverpb.Watch}. Watches are served from this member's own copy, whoever leads. {@link
 * LeaderLossMonitor} ends the streams of clients that want a leader.
 */
public final class WatchService implements AutoCloseable {
  private final Replica replica;
  private final Authorizer guard;
  private final MethodRegistry methods;
  private final WatchResponseEncoder replies;
  private final WatchSendBudget budget;
  private final Set<WatchCall> open = ConcurrentHashMap.newKeySet();
  private final LeaderLossMonitor leaderLoss;
  private final ConcurrentHashMap<ScheduledExecutorService, WatchSendScheduler> turns =
      new ConcurrentHashMap<>();

  /**
   * Not served before it is registered.
   *
   * @param unwrittenBytesMax bytes of large lists of events in network buffers, over all calls;
   *     small ones may have as much again
   */
  public WatchService(
      Replica replica,
      Authorizer guard,
      LeaderLossMonitor leaderLoss,
      MethodRegistry methods,
      ResponseHeaders headers,
      long unwrittenBytesMax) {
    this.replica = replica;
    this.guard = guard;
    this.leaderLoss = leaderLoss;
    this.methods = methods;
    this.replies = new WatchResponseEncoder(headers);
    this.budget =
        new WatchSendBudget(unwrittenBytesMax, () -> replica.watch().isQueueBudgetExhausted());
  }

  public void register() {
    methods.addStream(WatchGrpc.getWatchMethod(), this::start);
  }

  /** Sends every client to another member. */
  @Override
  public void close() {
    Status stopped = RpcStatus.of(EtcdError.STOPPED);
    open.forEach(call -> call.terminate(stopped));
  }

  private ServerCall.Listener<RawRequest> start(
      ServerCall<RawRequest, CompositeMessage> call, Metadata headers) {
    EtcdError refusal = guard.gate().refusal(headers);
    if (refusal != null) {
      call.close(RpcStatus.of(refusal), new Metadata());
      return new ServerCall.Listener<>() {};
    }
    ScheduledExecutorService loop = CallAttributes.of(call.getAttributes());
    WatchCall watch = new WatchCall(call, headers, this, loop, turnsOf(loop));
    open.add(watch);
    InboundBytesLimiter.whenTooMany(
        () -> watch.terminate(RpcStatus.of(EtcdError.TOO_MANY_REQUESTS)));
    leaderLoss.add(watch, headers);
    if (guard.needsBarrier(headers) || guard.mayLagBehindAuthEnable(headers)) {
      // A login that this member hasn't heard of: requests wait in the transport until it has.
      Futures.whenComplete(guard.barrier(), (passed, failed) -> watch.startLater());
    } else {
      watch.start();
    }
    return watch;
  }

  /** A stream in the name of whoever is at the other end of the connection. */
  WatchStream open(Attributes attributes, StreamAuthorizer authorizer, Runnable onOutbound) {
    return replica.watch().newWatchStream(address(attributes), authorizer, onOutbound);
  }

  private static String address(Attributes attributes) {
    SocketAddress remote = attributes.get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR);
    return remote instanceof InetSocketAddress inet
        ? inet.getAddress().getHostAddress() + ":" + inet.getPort()
        : String.valueOf(remote);
  }

  StreamAuthorizer authorizer(Metadata headers, Attributes attributes) {
    return new StreamAuthorizer(guard, headers, attributes);
  }

  MethodRegistry methods() {
    return methods;
  }

  WatchSendBudget budget() {
    return budget;
  }

  private WatchSendScheduler turnsOf(ScheduledExecutorService loop) {
    return turns.computeIfAbsent(loop, key -> new WatchSendScheduler(key, replies));
  }

  void forget(WatchCall call) {
    open.remove(call);
    leaderLoss.remove(call);
  }
}
