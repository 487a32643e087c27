package io.tidemark.watch;

import java.util.LinkedHashSet;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Cancels the watchers whose clients have lost read permission.
 *
 * <p>A permission change is signaled before any later revision becomes readable. The dispatcher
 * calls {@link #checkIfRequested} after it has chosen the revisions to deliver and before it
 * delivers them, so a watcher that lost permission never receives a later event.
 *
 * <p>Confined to the dispatcher thread, except for {@link #requestCheck}, which is thread-safe.
 */
final class WatchPermissionChecker {
  private static final Logger LOG = LoggerFactory.getLogger(WatchPermissionChecker.class);
  private final WatcherRegistry registry;
  private final Set<WatchStream> streams = new LinkedHashSet<>();
  private volatile boolean requested;

  /** The watchers of the current stream that have been canceled. */
  private int canceled;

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
      canceled = 0;
      stream.watchers.forEach(this::check);
      if (canceled > 0) {
        LOG.atWarn()
            .addKeyValue("client", stream.owner())
            .addKeyValue("watchers", canceled)
            .log(
                "canceled watches without read permission, because authentication was enabled or"
                    + " access was revoked; the client must watch again as a permitted user");
      }
    }
  }

  private void check(Watcher watcher) {
    String denialReason =
        watcher.isActive() ? watcher.stream.authorizer.denialReason(watcher.spec.range()) : null;
    if (denialReason != null) {
      registry.cancelWithReason(watcher, denialReason);
      canceled++;
    }
  }
}
