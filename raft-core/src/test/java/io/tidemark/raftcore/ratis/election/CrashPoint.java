package io.tidemark.raftcore.ratis.election;

import io.tidemark.common.failpoint.Failpoint;
import io.tidemark.raftcore.LogLayout;
import io.tidemark.raftcore.snapshot.SnapshotFiles;
import io.tidemark.raftcore.testing.ToyCluster;
import io.tidemark.raftcore.testing.ToyNetwork;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;

/**
 * Crashes a node of a {@link ToyCluster} at a failpoint. There the node is cut off from the others
 * and its directory is copied. The copy replaces the directory once the node has stopped.
 */
final class CrashPoint {
  private final ToyCluster cluster;
  private final ToyNetwork network;
  private final int node;
  private final Path directory;
  private final Path log;
  private final List<Failpoint> failpoints = new ArrayList<>();
  private boolean reached;
  private boolean logKept;

  CrashPoint(ToyCluster cluster, ToyNetwork network, int node, Failpoint failpoint) {
    this.cluster = cluster;
    this.network = network;
    this.node = node;
    this.directory = cluster.directoryOf(node);
    this.log = LogLayout.groupDirectory(directory, cluster.clusterId()).resolve("current");
    copyAt(failpoint, directory, () -> reached = true);
  }

  /** Leaves the log as it was at an earlier failpoint, as if its changes had not been written. */
  void keepLogOf(Failpoint earlier) {
    copyAt(earlier, log, () -> logKept = true);
  }

  synchronized boolean isReached() {
    return reached;
  }

  /** Stops the node, also if it has not reached the failpoint. */
  void finish() {
    failpoints.forEach(Failpoint::disable);
    network.isolate(node);
    cluster.abort(node);
    network.abandonConnections(node);
    synchronized (this) {
      if (reached) {
        copy(copyOf(directory), directory);
        if (logKept) {
          copy(copyOf(log), log);
        }
      }
    }
  }

  private void copyAt(Failpoint failpoint, Path source, Runnable onCopied) {
    AtomicBoolean due = new AtomicBoolean(true);
    failpoints.add(failpoint);
    failpoint.enable(() -> {
      if (Thread.currentThread().getName().contains(cluster.peerId(node)) && due.getAndSet(false)) {
        synchronized (this) {
          network.isolate(node);
          copy(source, copyOf(source));
          onCopied.run();
        }
      }
    });
  }

  private Path copyOf(Path source) {
    return directory.resolveSibling("copy of " + source.getFileName());
  }

  /** Repeats the copy until no other thread of the node has changed a file during it. */
  private static void copy(Path source, Path target) {
    while (true) {
      try {
        Map<Path, String> files = list(source);
        SnapshotFiles.delete(target);
        for (Path file : files.keySet()) {
          Files.copy(file, target.resolve(source.relativize(file)));
        }
        if (files.equals(list(source))) {
          return;
        }
      } catch (IOException | UncheckedIOException e) {
        if (!(e instanceof NoSuchFileException || e.getCause() instanceof NoSuchFileException)) {
          throw new IllegalStateException(e);
        }
      }
    }
  }

  private static Map<Path, String> list(Path root) throws IOException {
    Map<Path, String> files = new TreeMap<>();
    try (Stream<Path> paths = Files.walk(root)) {
      for (Path path : paths.toList()) {
        files.put(path, Files.size(path) + " " + Files.getLastModifiedTime(path));
      }
    }
    return files;
  }
}
