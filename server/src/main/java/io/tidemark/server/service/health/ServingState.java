package io.tidemark.server.service.health;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/** Whether this member serves, and who wants to hear about it. Any thread. */
public final class ServingState {
  @GuardedBy("this")
  private final List<Consumer<Boolean>> listeners = new ArrayList<>();

  @GuardedBy("this")
  private boolean serving;

  public synchronized boolean isServing() {
    return serving;
  }

  /** Tells all listeners when the state is another one. */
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

  synchronized void addListener(Consumer<Boolean> listener) {
    listeners.add(listener);
  }

  synchronized void removeListener(Consumer<Boolean> listener) {
    listeners.remove(listener);
  }
}
