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
   * Behind and blocked by backpressure; resumes at its {@code minRev} when the send queue has
   * drained.
   */
  VICTIM,
  /**
   * Receives no more events. Its ID stays in use until the client cancels it or the stream closes.
   */
  ENDED
}
