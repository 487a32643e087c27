package io.tidemark.server.service.watch;

import com.google.protobuf.ByteString;
import io.grpc.Attributes;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.Status;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.WatchGrpc;
import io.tidemark.common.metrics.BucketHistogram;
import io.tidemark.server.request.Authorizer;
import io.tidemark.server.request.ResponseHeaders;
import io.tidemark.server.request.StreamAuthorizer;
import io.tidemark.server.request.StreamTerminator;
import io.tidemark.server.rpc.CallAttributes;
import io.tidemark.server.rpc.MethodRegistry;
import io.tidemark.server.rpc.RawRequest;
import io.tidemark.server.rpc.RpcStatus;
import io.tidemark.watch.WatchStream;
import io.tidemark.watch.WatchableStore;
import io.tidemark.watch.model.WatchMessage;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ScheduledExecutorService;

/**
 * Implements {@code etcdserverpb.Watch}. Watches are served from this member's store, whether or
 * not it is the leader. {@link StreamTerminator} terminates the streams of clients that require a
 * leader.
 */
public final class WatchService implements AutoCloseable {
  private final WatchableStore watchableStore;
  private final Authorizer authorizer;
  private final MethodRegistry methodRegistry;
  private final ResponseHeaders responseHeaders;

  private final Set<WatchCall> openCalls = ConcurrentHashMap.newKeySet();
  private final StreamTerminator streamTerminator;
  private final BucketHistogram sendDelaySeconds = BucketHistogram.exponential(0.0001, 2, 18);
  private final ConcurrentHashMap<ScheduledExecutorService, WatchSendScheduler> schedulers =
      new ConcurrentHashMap<>();

  /** Creates the service, which accepts calls only after {@link #register}. */
  public WatchService(
      WatchableStore watchableStore,
      Authorizer authorizer,
      StreamTerminator streamTerminator,
      MethodRegistry methodRegistry,
      ResponseHeaders responseHeaders) {
    this.watchableStore = watchableStore;
    this.authorizer = authorizer;
    this.streamTerminator = streamTerminator;
    this.methodRegistry = methodRegistry;
    this.responseHeaders = responseHeaders;
  }

  /**
   * Returns the time from applying a revision to handing its events to the transport, for each
   * response to a synced watcher.
   */
  public BucketHistogram sendDelaySeconds() {
    return sendDelaySeconds;
  }

  public void register() {
    methodRegistry.addClientStreaming(WatchGrpc.getWatchMethod(), this::start);
  }

  /**
   * Closes all streams with "server stopped", so that their clients reconnect to another member.
   */
  @Override
  public void close() {
    Status stopped = RpcStatus.of(EtcdError.STOPPED);
    openCalls.forEach(call -> call.terminate(stopped));
  }

  private ServerCall.Listener<RawRequest> start(
      ServerCall<RawRequest, ByteString> call, Metadata headers) {
    ScheduledExecutorService eventLoop = CallAttributes.eventLoop(call.getAttributes());
    WatchCall watch = new WatchCall(call, headers, this, eventLoop, schedulerFor(eventLoop));
    openCalls.add(watch);

    streamTerminator.register(watch, headers);
    if (authorizer.needsReadBarrier(headers) || authorizer.mayLagBehindAuthEnable(headers)) {
      // This member may not have applied the client's login or AuthEnable yet. Requests wait in the
      // transport until the read barrier completes.
      watch.startAfter(authorizer.readBarrier(), headers);
    } else {
      watch.start(headers);
    }
    return watch;
  }

  /** Opens a watch stream on the store, labelled with the client's remote address. */
  WatchStream openStream(Attributes attributes, StreamAuthorizer authorizer, Runnable onOutbound) {
    String client = CallAttributes.connectionAccount(attributes).name();
    return watchableStore.newWatchStream(
        CallAttributes.eventLoop(attributes), client, authorizer, onOutbound);
  }

  StreamAuthorizer newAuthorizer(Metadata headers, Attributes attributes) {
    return new StreamAuthorizer(authorizer, headers, attributes);
  }

  void recordDelay(long publishedNanos, long nowNanos) {
    if (publishedNanos != WatchMessage.Events.FROM_HISTORY) {
      sendDelaySeconds.observe((nowNanos - publishedNanos) / 1e9);
    }
  }

  void recordSent(int responses, long bytes) {
    methodRegistry
        .grpcMetrics()
        .onMessagesWritten(WatchGrpc.getWatchMethod().getFullMethodName(), responses, bytes);
  }

  MethodRegistry methodRegistry() {
    return methodRegistry;
  }

  private WatchSendScheduler schedulerFor(ScheduledExecutorService eventLoop) {
    return schedulers.computeIfAbsent(
        eventLoop, key -> new WatchSendScheduler(key, new WatchResponseEncoder(responseHeaders)));
  }

  void unregister(WatchCall call) {
    openCalls.remove(call);
    streamTerminator.unregister(call);
  }
}
