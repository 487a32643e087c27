package io.tidemark.watch;

import java.util.LinkedHashSet;
import java.util.Set;

/**
 * Cancels the watchers whose owners have lost read permission.
 *
 * <p>A change of permissions is announced before any later revision becomes readable. The
 * dispatcher calls {@link #checkIfRequested} after it has fixed which revisions it delivers and
 * before it delivers them, so no event that follows the change reaches a watcher that the change
 * excludes.
 *
 * <p>Thread: dispatcher; {@link #requestCheck} any.
 */
final class WatchPermissionChecker {
  private final WatcherRegistry registry;
  private final Set<WatchStream> streams = new LinkedHashSet<>();
  private volatile boolean requested;

  WatchPermissionChecker(WatcherRegistry registry) {
    this.registry = registry;
  }

  void add(WatchStream stream) {
    streams.add(stream);
  }

  void remove(WatchStream stream) {
    streams.remove(stream);
  }

  void requestCheck() {
    requested = true;
  }

  /** Checks every watcher if permissions have changed since the last call. */
  void checkIfRequested() {
    if (!requested) {
      return;
    }
    requested = false;
    for (WatchStream stream : streams) {
      stream.watchers.forEach(this::check);
    }
  }

  private void check(Watcher watcher) {
    String denialReason =
        watcher.isActive() ? watcher.stream.authorizer.denialReason(watcher.spec.range()) : null;
    if (denialReason != null) {
      registry.cancelWithReason(watcher, denialReason);
    }
  }
}
