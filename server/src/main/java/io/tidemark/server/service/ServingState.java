package io.tidemark.server.service;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/** Holds this member's gRPC health status and notifies listeners of changes. Thread-safe. */
public final class ServingState {
  @GuardedBy("this")
  private final List<Consumer<Boolean>> listeners = new ArrayList<>();

  @GuardedBy("this")
  private boolean serving;

  public synchronized boolean isServing() {
    return serving;
  }

  /** Sets the status. If it changed, notifies all listeners on the calling thread. */
  public void setServing(boolean value) {
    List<Consumer<Boolean>> snapshot;
    synchronized (this) {
      if (serving == value) {
        return;
      }
      serving = value;
      snapshot = List.copyOf(listeners);
    }
    snapshot.forEach(listener -> listener.accept(value));
  }

  /** Adds a listener for later changes, which must not block. */
  public synchronized void addListener(Consumer<Boolean> listener) {
    listeners.add(listener);
  }

  synchronized void removeListener(Consumer<Boolean> listener) {
    listeners.remove(listener);
  }
}
