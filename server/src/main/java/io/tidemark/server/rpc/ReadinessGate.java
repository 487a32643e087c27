package io.tidemark.server.rpc;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/**
 * Holds client requests back until a member has caught up with a leader after its start.
 *
 * <p>The store has no write-ahead log of its own, so after a crash it is older than what the member
 * has served: older data, and older users and roles. The Raft log has the rest, but only a leader
 * can say how much of that is committed. etcd, too, serves its client URLs only once the member has
 * published itself through the log. The gate opens once and stays open when the leader is lost.
 *
 * <p>Thread-safe; nothing blocks. There is one waiter per held connection or gateway request, and
 * the transport bounds both.
 */
public final class ReadinessGate {
  /** The error text for a request that has waited for the gate in vain. */
  public static final String NOT_READY =
      "etcdserver: member is not ready: it has not caught up with a leader since it started";

  @GuardedBy("this")
  private final Set<Runnable> waiters = new LinkedHashSet<>();

  private volatile boolean open;

  /** Returns a gate that holds nothing back. */
  public static ReadinessGate alreadyOpen() {
    ReadinessGate gate = new ReadinessGate();
    gate.open();
    return gate;
  }

  public boolean isOpen() {
    return open;
  }

  /** Opens the gate and runs the waiters on the calling thread. */
  public void open() {
    List<Runnable> released;
    synchronized (this) {
      open = true;
      released = List.copyOf(waiters);
      waiters.clear();
    }
    released.forEach(Runnable::run);
  }

  /**
   * Runs {@code waiter} once when the gate opens, or at once if it is open.
   *
   * @param waiter must not block; adding the same instance again has no effect while it waits
   */
  public void whenOpen(Runnable waiter) {
    synchronized (this) {
      if (!open) {
        waiters.add(waiter);
        return;
      }
    }
    waiter.run();
  }

  /** Removes a waiter whose client is gone or has timed out. */
  public synchronized void cancel(Runnable waiter) {
    waiters.remove(waiter);
  }
}
