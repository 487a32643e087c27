package io.tidemark.watch.model;

import io.tidemark.mvcc.model.KeyRange;
import io.tidemark.watch.WatchableStore;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether a stream's client may read a key range. It is called when a watcher is created,
 * and for every watcher after {@link WatchableStore#permissionsChanged}.
 *
 * <p>Called on the stream's dispatcher thread; must not block.
 */
@FunctionalInterface
public interface WatchAuthorizer {
  /** Allows every range; for streams whose events do not reach a client. */
  WatchAuthorizer ALLOW_ALL = range -> null;

  /**
   * Checks a range against the current users and roles.
   *
   * @return the cancel reason for the client, or null if the range may be read
   */
  @Nullable String denialReason(KeyRange range);

  /** Returns the name of the authenticated user, or an empty string if there is none. */
  default String user() {
    return "";
  }
}
