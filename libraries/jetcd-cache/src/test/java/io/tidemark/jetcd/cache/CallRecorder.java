package io.tidemark.jetcd.cache;

import io.etcd.jetcd.api.RangeRequest;
import io.etcd.jetcd.api.WatchResponse;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ForwardingClientCall.SimpleForwardingClientCall;
import io.grpc.ForwardingClientCallListener.SimpleForwardingClientCallListener;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;

/** Observes the calls of a client, and lets a test change the store just before a chosen call. */
final class CallRecorder implements ClientInterceptor {
  /** Counts the first pages of lists, which are the only reads without a revision. */
  final AtomicInteger lists = new AtomicInteger();

  /** New calls wait for this future. */
  volatile CompletableFuture<Void> gate = CompletableFuture.completedFuture(null);

  /** By method, a channel to use instead of the client's. */
  final Map<String, Channel> routes = new ConcurrentHashMap<>();

  final AtomicInteger events = new AtomicInteger();
  final AtomicInteger openCalls = new AtomicInteger();
  final AtomicLong watchedMemberId = new AtomicLong();
  private final Map<String, Integer> counts = new ConcurrentHashMap<>();
  private final Map<String, Runnable> actions = new ConcurrentHashMap<>();

  /** Runs an action before a call of a method, counting from 1. */
  void before(String method, int call, Runnable action) {
    actions.put(method + call, action);
  }

  int count(String method) {
    return counts.getOrDefault(method, 0);
  }

  @Override
  public <Q, R> ClientCall<Q, R> interceptCall(
      MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
    String name = String.valueOf(method.getBareMethodName());
    actions.getOrDefault(name + counts.merge(name, 1, Integer::sum), () -> {}).run();
    CacheTestSupport.join(gate);
    return new SimpleForwardingClientCall<>(
        routes.getOrDefault(name, next).newCall(method, options)) {
      @Override
      public void sendMessage(Q message) {
        if (message instanceof RangeRequest range && range.getRevision() == 0) {
          lists.incrementAndGet();
        }
        super.sendMessage(message);
      }

      @Override
      public void start(ClientCall.Listener<R> listener, Metadata headers) {
        openCalls.incrementAndGet();
        super.start(recording(listener), headers);
      }
    };
  }

  private <R> ClientCall.Listener<R> recording(ClientCall.Listener<R> listener) {
    return new SimpleForwardingClientCallListener<>(listener) {
      @Override
      public void onMessage(R message) {
        super.onMessage(message);
        if (message instanceof WatchResponse response) {
          watchedMemberId.set(response.getHeader().getMemberId());
          events.addAndGet(response.getEventsCount());
        }
      }

      @Override
      public void onClose(Status status, Metadata trailers) {
        openCalls.decrementAndGet();
        super.onClose(status, trailers);
      }
    };
  }
}
