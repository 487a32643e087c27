package io.tidemark.server;

import io.tidemark.raftcore.FatalErrorHandler;
import java.util.concurrent.CompletableFuture;

/** How a member's life ends, for whoever waits for it; passes on what it hears. Thread-safe. */
final class TerminationListener implements FatalErrorHandler {
  private final FatalErrorHandler next;
  private final CompletableFuture<Void> ended = new CompletableFuture<>();

  TerminationListener(FatalErrorHandler next) {
    this.next = next;
  }

  @Override
  public void onFatalError(String member, String what, Throwable cause) {
    ended.completeExceptionally(
        new IllegalStateException("member " + member + " can't go on: " + what, cause));
    next.onFatalError(member, what, cause);
  }

  @Override
  public void onRemoved(String member) {
    ended.complete(null);
    next.onRemoved(member);
  }

  void closed() {
    ended.complete(null);
  }

  CompletableFuture<Void> future() {
    return ended.copy();
  }
}
