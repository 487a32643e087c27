package io.tidemark.server.http;

import io.grpc.Attributes;
import org.jspecify.annotations.Nullable;

/**
 * Who asked, for as long as one request and its answer take. Thread: the connection's event loop.
 */
public final class HttpRequestContext {
  private final Attributes attributes;
  private final OneShotEvent disconnected = new OneShotEvent();
  private final OneShotEvent done = new OneShotEvent();

  /**
   * A caller.
   *
   * @param attributes what a gRPC call of the same connection would carry
   */
  public HttpRequestContext(Attributes attributes) {
    this.attributes = attributes;
  }

  /** A caller without a connection. */
  public static HttpRequestContext detached() {
    return new HttpRequestContext(Attributes.EMPTY);
  }

  public Attributes attributes() {
    return attributes;
  }

  /**
   * Runs once when the caller has closed its half of the connection, or all of it; at once when it
   * has done so already. One action a request.
   */
  public void onDisconnect(Runnable action) {
    disconnected.subscribe(action);
  }

  /** Runs once when the answer is written or can't be written any more. One action a request. */
  public void onDone(Runnable action) {
    done.subscribe(action);
  }

  /** For the transport. */
  public void markDisconnected() {
    disconnected.fire();
  }

  /** For the transport. */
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
