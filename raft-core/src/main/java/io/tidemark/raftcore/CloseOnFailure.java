package io.tidemark.raftcore;

import java.util.ArrayDeque;

/**
 * Collects the resources opened while a member is constructed, so that all of them can be closed if
 * a later step fails. Not thread-safe.
 */
final class CloseOnFailure {
  private final ArrayDeque<AutoCloseable> resources = new ArrayDeque<>();

  /** Registers a resource that has just been opened, and returns it. */
  <T extends AutoCloseable> T register(T resource) {
    resources.push(resource);
    return resource;
  }

  /**
   * Closes all resources in reverse order. Failures to close are added to {@code cause} as
   * suppressed exceptions.
   */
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
