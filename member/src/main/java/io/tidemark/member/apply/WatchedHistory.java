package io.tidemark.member.apply;

import static com.google.common.base.Preconditions.checkState;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.tidemark.member.store.LocalStore;
import io.tidemark.mvcc.ReadView;
import io.tidemark.statemachine.standby.Standby;
import io.tidemark.watch.history.HistorySource;
import org.jspecify.annotations.Nullable;

/**
 * The store as its watchers see it. While a standby loads a snapshot, the store has gaps and parts
 * of revisions, so they keep seeing the state before the load.
 *
 * <p>Thread-safe. Only the apply thread holds and releases that state.
 */
public final class WatchedHistory implements HistorySource, AutoCloseable {
  private final LocalStore store;

  /** Written under the lock, which keeps it from being closed while it is duplicated. */
  private volatile @Nullable ReadView held;

  @GuardedBy("this")
  private boolean closed;

  /** Starts with the store's current state. */
  public WatchedHistory(LocalStore store) {
    this.store = store;
    update();
  }

  /** Keeps showing the current state, unless an earlier one is held. */
  synchronized void hold() {
    if (held == null && !closed) {
      held = store.view();
    }
  }

  /** Holds a state exactly while the store is loading. Returns whether one has been released. */
  boolean update() {
    if (store.completeRevision() == 0) {
      hold();
      return false;
    }
    return held != null && release();
  }

  boolean isHeld() {
    return held != null;
  }

  /**
   * Returns whether watchers may still read the history that the current entry compacts. That of a
   * load or a forced promotion lacks revisions, which they would miss silently.
   *
   * @param compacting a view of the store after the entry, which has not returned yet
   */
  public boolean mayRetain(ReadView compacting) {
    return !(store.standby() instanceof Standby.Active)
        || (!isHeld() && Standby.read(compacting) instanceof Standby.Active);
  }

  private synchronized boolean release() {
    ReadView view = held;
    held = null;
    if (view != null) {
      view.close();
    }
    return view != null;
  }

  @Override
  public ReadView view() {
    while (true) {
      synchronized (this) {
        ReadView view = held;
        if (view != null) {
          return view.duplicate();
        }
        checkState(!closed, "the store is closed");
      }
      ReadView latest = store.completeView();
      if (latest != null) {
        return latest;
      }
      Thread.yield(); // a load has just begun
    }
  }

  @Override
  public long revision() {
    long latest = store.revision();
    ReadView view = held;
    return view == null ? latest : view.revision();
  }

  @Override
  public long compactRevision() {
    long latest = store.compactRevision();
    ReadView view = held;
    return view == null ? latest : view.compactRevision();
  }

  @Override
  public synchronized void close() {
    closed = true;
    release();
  }
}
