package io.tidemark.spring;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.NANOSECONDS;

import io.etcd.jetcd.Client;
import io.etcd.jetcd.kv.TxnResponse;
import io.etcd.jetcd.op.Op;
import io.etcd.jetcd.options.GetOption;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.tidemark.spring.EtcdPropertySource.Content;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicReference;
import org.springframework.core.NestedExceptionUtils;

/** Reads prefixes at one revision, in a linearizable transaction. Owns a client. Thread-safe. */
final class EtcdConfigReader implements AutoCloseable {
  private static final GetOption PREFIX = GetOption.builder().isPrefix(true).build();
  private static final long HEDGING_DELAY_NANOS = MILLISECONDS.toNanos(500);

  private final Client client;
  private final long timeoutNanos;
  private volatile boolean closed;

  EtcdConfigReader(EtcdProperties properties) {
    timeoutNanos = properties.timeout().toNanos();
    client =
        properties
            .clientBuilder()
            .maxInboundMessageSize(Integer.MAX_VALUE)
            .interceptor(new DeadlineInterceptor(timeoutNanos))
            .build();
  }

  Client client() {
    return client;
  }

  /**
   * Returns the current content of the given prefixes. An optional prefix that has never been read
   * stays unread while the user lacks the permission, so that it does not block the others.
   */
  Map<EtcdConfigResource, Content> read(Map<EtcdConfigResource, Content> previous)
      throws ExecutionException, InterruptedException {
    List<EtcdConfigResource> resources = new ArrayList<>();
    for (var entry : previous.entrySet()) {
      EtcdConfigResource resource = entry.getKey();
      if (!resource.optional() || entry.getValue().revision() > 0 || isPermitted(resource)) {
        resources.add(resource);
      }
    }
    TxnResponse response =
        commit(resources.stream().map(each -> Op.get(each.prefix(), PREFIX)).toArray(Op[]::new));
    long revision = response.getHeader().getRevision();
    Map<EtcdConfigResource, Content> next = new HashMap<>(previous);
    for (int i = 0; i < resources.size(); i++) {
      EtcdConfigResource resource = resources.get(i);
      next.put(
          resource, Content.of(resource, revision, response.getGetResponses().get(i).getKvs()));
    }
    return next;
  }

  private boolean isPermitted(EtcdConfigResource resource)
      throws ExecutionException, InterruptedException {
    try {
      commit(
          Op.get(
              resource.prefix(), GetOption.builder().isPrefix(true).withCountOnly(true).build()));
      return true;
    } catch (ExecutionException e) {
      if (statusOf(e).getCode() == Status.Code.PERMISSION_DENIED) {
        return false;
      }
      throw e;
    }
  }

  /**
   * Repeats the request at growing intervals, and takes the first response. jetcd sends each call
   * to the next endpoint, so a frozen or isolated member costs one interval.
   */
  private TxnResponse commit(Op... reads) throws ExecutionException, InterruptedException {
    CompletableFuture<TxnResponse> first = new CompletableFuture<>();
    AtomicReference<Throwable> lastError =
        new AtomicReference<>(new TimeoutException("no response within etcd.timeout"));
    long deadline = System.nanoTime() + timeoutNanos;
    for (int attempt = 1; !closed && deadline - System.nanoTime() > 0; attempt++) {
      var unused =
          client
              .getKVClient()
              .txn()
              .Then(reads)
              .commit()
              .whenComplete((response, error) -> {
                if (error == null) {
                  first.complete(response);
                } else if (isPermanent(statusOf(error))) {
                  first.completeExceptionally(error);
                } else {
                  lastError.set(error);
                }
              });
      long interval = Math.min(attempt * HEDGING_DELAY_NANOS, timeoutNanos / 5);
      try {
        return first.get(Math.min(interval, deadline - System.nanoTime()), NANOSECONDS);
      } catch (TimeoutException expected) {
        // The earlier attempts stay in flight, because their members may only be slow.
      }
    }
    throw new ExecutionException(lastError.get());
  }

  /** Finds the innermost status, because jetcd reports any failure to log in as UNAUTHENTICATED. */
  private static Status statusOf(Throwable error) {
    return Status.fromThrowable(NestedExceptionUtils.getMostSpecificCause(error));
  }

  private static boolean isPermanent(Status status) {
    return switch (status.getCode()) {
      case PERMISSION_DENIED, UNIMPLEMENTED -> true;
      case FAILED_PRECONDITION -> !String.valueOf(status.getDescription()).contains("learner");
      case INVALID_ARGUMENT ->
          !String.valueOf(status.getDescription()).contains("auth store is old");
      default -> false;
    };
  }

  boolean isClosed() {
    return closed;
  }

  @Override
  public void close() {
    closed = true;
    client.close();
  }

  /** Ends the requests that a frozen member holds, because jetcd cannot cancel them. */
  private record DeadlineInterceptor(long nanos) implements ClientInterceptor {
    @Override
    public <Q, R> ClientCall<Q, R> interceptCall(
        MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
      boolean unary = method.getType() == MethodDescriptor.MethodType.UNARY;
      return next.newCall(method, unary ? options.withDeadlineAfter(nanos, NANOSECONDS) : options);
    }
  }
}
