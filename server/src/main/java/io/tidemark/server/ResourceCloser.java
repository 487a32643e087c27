package io.tidemark.server;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.util.ArrayDeque;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What has to be closed, last one first. A part that fails to close doesn't keep the others open.
 */
final class ResourceCloser {
  private static final Logger LOG = LoggerFactory.getLogger(ResourceCloser.class);

  private record Resource(String name, AutoCloseable closeable) {}

  @GuardedBy("this")
  private final ArrayDeque<Resource> resources = new ArrayDeque<>();

  synchronized void add(String name, AutoCloseable resource) {
    resources.push(new Resource(name, resource));
  }

  /** Blocks until all are closed; later calls find nothing left. */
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
