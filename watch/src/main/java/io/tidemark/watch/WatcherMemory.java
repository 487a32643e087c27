package io.tidemark.watch;

/**
 * The limit to which the heap of one stream's watchers is charged. A watcher that the server has
 * canceled counts until its client cancels it too or closes the stream.
 */
@FunctionalInterface
public interface WatcherMemory {
  /** The reason with which a watcher is rejected that has no room. */
  String EXHAUSTED = "etcdserver: too many requests";

  /** For a stream whose watchers the caller has accounted for. */
  WatcherMemory UNLIMITED = bytes -> true;

  /**
   * Sets the bytes of all watchers of the stream. Runs on the dispatcher thread, and must not
   * block.
   *
   * @return false if there is no room for an increase; the new watcher is then rejected
   */
  boolean tryResize(long bytes);
}
