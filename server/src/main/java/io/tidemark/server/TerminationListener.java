package io.tidemark.server;

import io.tidemark.member.FatalErrorHandler;
import java.util.concurrent.CompletableFuture;

/**
 * Completes a future when the member terminates, and forwards fatal errors and member removal to a
 * delegate. Thread-safe.
 */
final class TerminationListener implements FatalErrorHandler {
  private final FatalErrorHandler delegate;
  private final CompletableFuture<Void> terminated = new CompletableFuture<>();

  TerminationListener(FatalErrorHandler delegate) {
    this.delegate = delegate;
  }

  @Override
  public void onFatalError(String member, String what, Throwable cause) {
    terminated.completeExceptionally(
        new IllegalStateException("member " + member + " failed: " + what, cause));
    delegate.onFatalError(member, what, cause);
  }

  @Override
  public void onRemoved(String member) {
    terminated.complete(null);
    delegate.onRemoved(member);
  }

  void onClosed() {
    terminated.complete(null);
  }

  CompletableFuture<Void> future() {
    return terminated.copy();
  }
}
