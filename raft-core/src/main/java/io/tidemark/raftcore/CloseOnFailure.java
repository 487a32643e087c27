package io.tidemark.raftcore;

import java.util.ArrayDeque;

/**
 * What a member that is being built has opened so far, so that nothing stays open when a later step
 * fails. One thread.
 */
final class CloseOnFailure {
  private final ArrayDeque<AutoCloseable> resources = new ArrayDeque<>();

  /** Remembers a part that has just been opened. */
  <T extends AutoCloseable> T register(T resource) {
    resources.push(resource);
    return resource;
  }

  /** Closes everything, last one first; what fails on the way is told with the cause. */
  void closeAll(Throwable cause) {
    while (!resources.isEmpty()) {
      try {
        resources.pop().close();
      } catch (Exception e) {
        cause.addSuppressed(e);
      }
    }
  }
}
