package io.tidemark.server.http;

import io.grpc.Attributes;
import io.tidemark.common.concurrent.Futures;
import java.util.concurrent.CompletableFuture;

/**
 * The connection attributes and lifecycle callbacks of one HTTP request. Confined to the
 * connection's event loop.
 */
public final class HttpRequestContext {
  private final Attributes attributes;
  private final CompletableFuture<Boolean> disconnected = new CompletableFuture<>();
  private final CompletableFuture<Boolean> bodyDropped = new CompletableFuture<>();
  private final CompletableFuture<Boolean> done = new CompletableFuture<>();

  /**
   * Creates a context.
   *
   * @param attributes the attributes that a gRPC call on the same connection would carry
   */
  public HttpRequestContext(Attributes attributes) {
    this.attributes = attributes;
  }

  /** Returns a context that is not attached to a connection. */
  public static HttpRequestContext detached() {
    return new HttpRequestContext(Attributes.EMPTY);
  }

  public Attributes attributes() {
    return attributes;
  }

  /**
   * Adds a callback that runs once when the client half-closes or closes the connection. It runs
   * immediately if that has already happened.
   */
  public void onDisconnect(Runnable action) {
    Futures.logFailure(disconnected.thenRun(action));
  }

  /**
   * Adds a callback that runs once when the response has been written or can no longer be written.
   */
  public void onDone(Runnable action) {
    Futures.logFailure(done.thenRun(action));
  }

  /** Adds a callback that runs once when nothing refers to the request's body any more. */
  public void onBodyDropped(Runnable action) {
    Futures.logFailure(bodyDropped.thenRun(action));
  }

  /** Runs the {@link #onBodyDropped} callback. A handler may call it before it is done. */
  public void markBodyDropped() {
    bodyDropped.complete(true);
  }

  /** Runs the {@link #onDisconnect} callback. Called by the transport. */
  public void markDisconnected() {
    disconnected.complete(true);
  }

  /** Runs the {@link #onDone} callback. Called by the transport. */
  public void markDone() {
    markBodyDropped();
    done.complete(true);
  }
}
