package io.tidemark.server;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.util.ArrayDeque;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Closes resources in reverse order of registration. A failure is logged, and the remaining
 * resources are still closed. Thread-safe.
 */
final class ResourceCloser {
  private static final Logger LOG = LoggerFactory.getLogger(ResourceCloser.class);

  private record Resource(String name, AutoCloseable closeable) {}

  @GuardedBy("this")
  private final ArrayDeque<Resource> resources = new ArrayDeque<>();

  synchronized void add(String name, AutoCloseable resource) {
    resources.push(new Resource(name, resource));
  }

  /** Closes all registered resources and blocks until they are closed. Idempotent. */
  void closeAll() {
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
  }

  private synchronized Resource pollNext() {
    return resources.poll();
  }
}
