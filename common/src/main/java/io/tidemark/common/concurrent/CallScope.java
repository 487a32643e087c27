package io.tidemark.common.concurrent;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Holds the pending work of a call until the call ends. Memory limits count only open calls, so a
 * queue or a future that can outlive a call must refer to its request, headers and connection
 * through this scope. It then retains none of them after a cancellation. Thread-safe.
 */
public final class CallScope {
  @GuardedBy("this")
  private final Queue<AtomicReference<?>> references = new ArrayDeque<>(1);

  private volatile boolean closed;

  /** Returns a supplier that yields a value once, and null after that or after {@link #close}. */
  public synchronized <T> Supplier<@Nullable T> hold(T value) {
    while (!references.isEmpty() && references.element().get() == null) {
      references.remove();
    }
    AtomicReference<@Nullable T> reference = new AtomicReference<>(closed ? null : value);
    references.add(reference);
    return () -> reference.getAndSet(null);
  }

  /** Returns a task that runs an action, unless the scope has been closed by then. */
  public Runnable bind(Runnable action) {
    Supplier<@Nullable Runnable> held = hold(action);
    return () -> {
      Runnable open = held.get();
      if (open != null) {
        open.run();
      }
    };
  }

  /** Returns a future that completes like a stage, or never if the scope is closed first. */
  public <T> CompletableFuture<T> bind(CompletionStage<T> stage) {
    return bind(stage, abandoned -> {});
  }

  /**
   * Like {@link #bind(CompletionStage)}, for a result that needs cleaning up.
   *
   * @param ifClosed receives the result if the future does not; must not refer to the call
   */
  public <T> CompletableFuture<T> bind(CompletionStage<T> stage, Consumer<T> ifClosed) {
    CompletableFuture<T> bound = new CompletableFuture<>();
    Supplier<@Nullable CompletableFuture<T>> held = hold(bound);
    Futures.whenComplete(
        stage,
        (result, failure) -> {
          CompletableFuture<T> open = held.get();
          if (open != null && failure != null) {
            open.completeExceptionally(failure);
          } else if (open != null) {
            open.complete(result);
          } else if (failure == null) {
            ifClosed.accept(result);
          }
        });
    return bound;
  }

  public boolean isClosed() {
    return closed;
  }

  /** Drops all pending work. */
  public synchronized void close() {

    references.forEach(reference -> reference.set(null));
    references.clear();
    closed = true; // last, so that a closed scope yields nothing
  }
}
