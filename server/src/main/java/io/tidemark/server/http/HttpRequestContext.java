package io.tidemark.server.http;

import io.grpc.Attributes;
import org.jspecify.annotations.Nullable;

/**
 * The connection attributes and lifecycle callbacks of one HTTP request. Confined to the
 * connection's event loop.
 */
public final class HttpRequestContext {
  private final Attributes attributes;
  private final OneShotEvent disconnected = new OneShotEvent();
  private final OneShotEvent done = new OneShotEvent();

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
   * Sets the callback that runs once when the client half-closes or closes the connection. It runs
   * immediately if that has already happened. A request has at most one such callback.
   */
  public void onDisconnect(Runnable action) {
    disconnected.subscribe(action);
  }

  /**
   * Sets the callback that runs once when the response has been written or can no longer be
   * written. A request has at most one such callback.
   */
  public void onDone(Runnable action) {
    done.subscribe(action);
  }

  /** Runs the {@link #onDisconnect} callback. Called by the transport. */
  public void markDisconnected() {
    disconnected.fire();
  }

  /** Runs the {@link #onDone} callback. Called by the transport. */
  public void markDone() {
    done.fire();
  }

  private static final class OneShotEvent {
    private boolean fired;
    private @Nullable Runnable action;

    void subscribe(Runnable callback) {
      if (fired) {
        callback.run();
      } else {
        action = callback;
      }
    }

    void fire() {
      fired = true;
      Runnable callback = action;
      action = null;
      if (callback != null) {
        callback.run();
      }
    }
  }
}
