package io.tidemark.common.io;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.util.ArrayDeque;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Closes resources in reverse order of registration. A failure is logged, and the remaining
 * resources are still closed. Thread-safe.
 */
public final class ResourceCloser {
  private static final Logger LOG = LoggerFactory.getLogger(ResourceCloser.class);

  private record Resource(String name, AutoCloseable closeable) {}

  @GuardedBy("this")
  private final ArrayDeque<Resource> resources = new ArrayDeque<>();

  /** Registers a resource under a name for the log, and returns the resource. */
  public synchronized <T extends AutoCloseable> T add(String name, T resource) {
    resources.push(new Resource(name, resource));
    return resource;
  }

  /**
   * Closes all registered resources and blocks until they are closed, even if the calling thread
   * has been interrupted; it then stays interrupted. Idempotent.
   */
  public void closeAll() {
    boolean interrupted = Thread.interrupted();
    for (Resource resource = pollNext(); resource != null; resource = pollNext()) {
      try {
        resource.closeable().close();
      } catch (Exception e) {
        LOG.atWarn()
            .addKeyValue("component", resource.name())
            .setCause(e)
            .log("failed to close a component");
      }
    }
    if (interrupted) {
      Thread.currentThread().interrupt();
    }
  }

  private synchronized @Nullable Resource pollNext() {
    return resources.poll();
  }
}
