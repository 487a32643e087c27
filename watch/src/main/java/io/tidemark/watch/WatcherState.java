package io.tidemark.watch;

/** The state of a watcher, which determines how it receives events. */
public enum WatcherState {
  /**
   * Has been sent every revision dispatched so far; receives new events from {@code
   * SyncedWatcherNotifier}.
   */
  SYNCED,
  /**
   * Behind; catch-up tasks read its events from the in-memory cache of recent revisions or from
   * disk.
   */
  UNSYNCED,
  /**
   * Its client did not take its events before they were evicted; it reads them again when its
   * stream has room.
   */
  VICTIM,
  /**
   * Receives no more events. Its ID stays in use until the client cancels it or the stream closes.
   */
  ENDED
}
