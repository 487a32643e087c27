package io.tidemark.raftcore.datadir;

import io.tidemark.clusterconfig.types.HostPort;
import io.tidemark.clusterconfig.types.Urls;
import io.tidemark.raftcore.apply.LocalReplica;
import io.tidemark.raftcore.config.RaftMemberConfig;
import io.tidemark.raftcore.metrics.SnapshotMetrics;
import io.tidemark.raftcore.ratis.RatisNode;
import io.tidemark.raftcore.ratis.transport.UnixSocketProbe;
import io.tidemark.raftcore.snapshot.CorruptDataException;
import io.tidemark.raftcore.snapshot.DurableFiles;
import io.tidemark.raftcore.snapshot.StoreDirectory;
import io.tidemark.statemachine.member.InitialCluster;
import java.io.IOException;
import java.net.BindException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;

/**
 * Opens what a directory holds of a member, and says what to do when that can't be trusted. A
 * directory is marked once it has a log: one that came back without it would take itself for new,
 * could vote twice in a term, and would count as having what it has no more.
 */
public final class StorageOpener {
  static final String LOG_CREATED_MARKER = "log-begun";
  private static final String RAFT_META_FILE = "raft-meta";

  private StorageOpener() {}

  public static LocalReplica openReplica(
      Path path,
      StoreDirectory storeDirectory,
      InitialCluster initialCluster,
      SnapshotMetrics metrics)
      throws IOException {
    try {
      return new LocalReplica(storeDirectory, initialCluster, metrics);
    } catch (RuntimeException e) {
      throw RecoveryAdvice.openFailure("the store", path, e);
    }
  }

  /** Opens the log and joins the group. */
  public static void openLog(RaftMemberConfig config, RatisNode node) throws IOException {
    Path member = config.dataDirectory().resolve("member");
    Path raft = member.resolve("raft");
    Path marker = member.resolve(LOG_CREATED_MARKER);
    boolean logCreated = Files.exists(marker);
    try {
      requireLog(member, config.clusterId());
      node.start();
    } catch (IOException | RuntimeException e) {
      if (isBindFailure(e)) {
        throw cannotListen(config.listenPeerUrls(), e);
      }
      throw RecoveryAdvice.openFailure("the log", raft, e);
    }
    if (!logCreated) {
      DurableFiles.writeAtomically(marker, "1\n");
    }
  }

  /** Fails if a {@code member} directory once had a Raft log and now has none. */
  public static void requireLog(Path member, long clusterId) throws IOException {
    Path group = member.resolve("raft").resolve(RatisNode.group(clusterId).toString());
    Path meta = group.resolve("current").resolve(RAFT_META_FILE);
    // Not !exists, which is also true of a file that merely can't be reached.
    if (Files.exists(member.resolve(LOG_CREATED_MARKER)) && Files.notExists(meta)) {
      throw new CorruptDataException("there was a log, and now there is no " + meta);
    }
  }

  /** Ratis would log a failure to bind at length, and name no cause. */
  public static void probePeerPort(RaftMemberConfig config) throws IOException {
    for (URI url : config.listenPeerUrls()) {
      try {
        if (Urls.isUnix(url)) {
          UnixSocketProbe.probe(Path.of(Urls.address(url)));
        } else {
          probe(HostPort.of(url));
        }
      } catch (IOException e) {
        throw cannotListen(List.of(url), e);
      }
    }
  }

  private static void probe(HostPort address) throws IOException {
    try (ServerSocket probe = new ServerSocket()) {
      probe.setReuseAddress(true);
      probe.bind(new InetSocketAddress(address.host(), address.port()));
    }
  }

  /**
   * Somebody else took the port since it was probed; Netty's own transport has no type for that.
   */
  static boolean isBindFailure(Throwable failure) {
    for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
      if (cause instanceof BindException
          || String.valueOf(cause.getMessage()).startsWith("bind(")) {
        return true;
      }
    }
    return false;
  }

  private static IOException cannotListen(List<URI> urls, Exception cause) {
    String addresses = urls.stream().map(Urls::address).collect(Collectors.joining(", "));
    return new IOException(
        "cannot listen for peers on " + addresses + ": " + cause.getMessage(), cause);
  }
}
