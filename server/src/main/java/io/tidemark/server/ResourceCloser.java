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

  private record Resource(String name, AutoCloseable close) {}

  @GuardedBy("this")
  private final ArrayDeque<Resource> parts = new ArrayDeque<>();

  synchronized void add(String name, AutoCloseable part) {
    parts.push(new Resource(name, part));
  }

  /** Blocks until all are closed; later calls find nothing left. */
  void run() {
    for (Resource part = next(); part != null; part = next()) {
      try {
        part.close().close();
      } catch (Exception e) {
        LOG.atWarn()
            .addKeyValue("component", part.name())
            .setCause(e)
            .log("failed to close a component");
      }
    }
  }

  private synchronized Resource next() {
    return parts.poll();
  }
}
