package io.tidemark.watch;

import io.tidemark.mvcc.model.KeyRange;

/**
 * A snapshot of an unsynced or victim watcher, for diagnostics.
 *
 * @param watchId the watch ID within its stream
 * @param owner the client name given when the stream was opened
 * @param range the watched keys
 * @param victim true if the watcher is blocked by backpressure, false if it is unsynced and
 *     catching up
 * @param minRev the next revision that the watcher needs
 */
public record SlowWatcherInfo(
    long watchId, String owner, KeyRange range, boolean victim, long minRev) {
  static SlowWatcherInfo of(Watcher watcher) {
    return new SlowWatcherInfo(
        watcher.id,
        watcher.stream.owner(),
        watcher.spec.range(),
        watcher.state == WatcherState.VICTIM,
        watcher.minRev());
  }
}
