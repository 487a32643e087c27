package io.tidemark.testkit.compat;

import io.tidemark.testkit.ClusterBuilder;
import io.tidemark.testkit.TidemarkCluster;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.testcontainers.utility.PathUtils;

/**
 * A cluster with the life cycle of containers: it can be started again after it was closed, and
 * need not be closed at all. Thread-safe; all methods but {@link #cluster} block.
 */
final class Deployment {
  private static final Logger LOG = LoggerFactory.getLogger(Deployment.class);

  /** Configures the cluster, whose data and other files belong in the given temporary directory. */
  interface Configurer {
    ClusterBuilder configure(Path directory) throws IOException;
  }

  /**
   * An open cluster.
   *
   * @param cleanup a shutdown hook that deletes the directory. It leaves the members running,
   *     because the application's hooks may still use them.
   */
  private record Open(TidemarkCluster cluster, Path directory, Thread cleanup) {}

  /** Written under this object's lock. */
  private volatile @Nullable Open open;

  /** Returns the cluster, or empty if it is closed. */
  Optional<TidemarkCluster> cluster() {
    return Optional.ofNullable(open).map(Open::cluster);
  }

  /** Returns the cluster, after creating a stopped one if there is none. */
  synchronized TidemarkCluster open(Configurer configurer) {
    if (open != null) {
      return open.cluster();
    }
    try {
      Path directory = Files.createTempDirectory("tidemark-");
      try {
        TidemarkCluster cluster = configurer.configure(directory).build();
        Thread cleanup =
            new Thread(() -> PathUtils.recursiveDeleteDir(directory), "tidemark-cleanup");
        open = new Open(cluster, directory, cleanup);
        Runtime.getRuntime().addShutdownHook(cleanup);
        return cluster;
      } finally {
        if (open == null) {
          PathUtils.recursiveDeleteDir(directory);
        }
      }
    } catch (IOException e) {
      throw new UncheckedIOException("failed to write the files of the cluster", e);
    }
  }

  /** Starts all members, and closes the cluster if that fails. */
  synchronized void start(Configurer configurer) {
    try {
      open(configurer).start();
    } catch (RuntimeException failure) {
      close();
      throw failure;
    }
  }

  /** Kills the members, and deletes their data. */
  synchronized void close() {
    Open closing = open;
    if (closing == null) {
      return;
    }
    open = null;
    closing.cluster().kill();
    closing.cluster().close();
    PathUtils.recursiveDeleteDir(closing.directory());
    try {
      Runtime.getRuntime().removeShutdownHook(closing.cleanup());
    } catch (IllegalStateException shuttingDown) {
      LOG.trace("closed by a shutdown hook", shuttingDown);
    }
  }
}
