package io.tidemark.server.service.concurrency;

import io.tidemark.api.errors.EtcdError;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/**
 * Tracks this member's waiting Lock and Campaign calls, so that their keys can be deleted on
 * shutdown. The keys would otherwise outlive the member and block later waiters until their leases
 * expire. Thread-safe.
 */
final class WaiterRegistry implements AutoCloseable {
  private static final long CLEANUP_TIMEOUT_MILLIS = 300;

  private final Set<WaiterCall> calls = ConcurrentHashMap.newKeySet();
  private volatile boolean closed;

  void start(WaiterCall call) {
    calls.add(call);
    if (closed) {
      call.responder.fail(EtcdError.STOPPED);
      return;
    }
    call.start(() -> calls.remove(call));
  }

  /**
   * Deletes the keys of all waiting calls, then fails the calls with "server stopped" so that their
   * clients retry on another member. Blocks for at most {@value #CLEANUP_TIMEOUT_MILLIS} ms.
   */
  @Override
  public void close() {
    closed = true;
    CompletableFuture.allOf(
            calls.stream().map(WaiterCall::dequeue).toArray(CompletableFuture[]::new))
        .completeOnTimeout(null, CLEANUP_TIMEOUT_MILLIS, TimeUnit.MILLISECONDS)
        .join();
    calls.forEach(call -> call.responder.fail(EtcdError.STOPPED));
  }
}
