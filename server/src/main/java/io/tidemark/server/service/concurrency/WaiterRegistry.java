package io.tidemark.server.service.concurrency;

import io.tidemark.api.errors.EtcdError;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/**
 * The calls of this member that stand in queues. Their keys may live on without the member, and
 * would stop all behind them until their leases end. Any thread.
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
   * Gives up the places of all that wait, and then sends their clients to another member. Blocks
   * until the log has decided, for a moment at most.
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
