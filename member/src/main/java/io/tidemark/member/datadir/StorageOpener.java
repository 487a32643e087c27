package io.tidemark.member.datadir;

import io.tidemark.clusterconfig.types.HostPort;
import io.tidemark.clusterconfig.types.Urls;
import io.tidemark.member.config.RaftMemberConfig;
import io.tidemark.raftcore.CorruptDataException;
import io.tidemark.raftcore.LogLayout;
import io.tidemark.raftcore.transport.UnixSocketProbe;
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
 * Opens a member's Raft log, and adds {@link RecoveryAdvice} to failures.
 *
 * <p>The metadata records that the data directory has a Raft log. Otherwise, a member that lost its
 * log would start as a new member: it could vote twice in a term, and would count toward the quorum
 * for entries that it no longer has.
 */
public final class StorageOpener {
  private static final String RAFT_META_FILE = "raft-meta";

  private StorageOpener() {}

  /** Starts a replicated log. */
  public interface LogStarter {
    void start() throws IOException;
  }

  /**
   * Starts the replicated log, which opens its files and joins the Raft group, and then records
   * that it exists.
   */
  public static void openLog(RaftMemberConfig config, MetadataFile metadata, LogStarter log)
      throws IOException {
    Path member = config.memberDirectory();
    Path raft = LogLayout.storageDirectory(member);
    try {
      requireLog(member, metadata.get());
      log.start();
    } catch (IOException | RuntimeException e) {
      if (isBindFailure(e)) {
        throw cannotListen(config.listenPeerUrls(), e);
      }
      throw RecoveryAdvice.openFailure("the log", raft, e);
    }
    metadata.update(stored -> stored.withLogCreated(true));
  }

  /** Fails if a {@code member} directory once had a Raft log and now has none. */
  public static void requireLog(Path member, MemberMetadata metadata) throws IOException {
    Path meta = raftMetaFile(member, metadata);
    // Use notExists: !exists is also true for a file that is merely inaccessible.
    if (metadata.fields().getLogCreated() && Files.notExists(meta)) {
      throw new CorruptDataException(
          "the Raft log was created earlier, but is now missing: "
              + meta
              + " (if the member has a --wal-dir, set that flag)");
    }
  }

  /**
   * Lets a stopped member whose Raft log is missing be saved as a snapshot, or forced into a new
   * cluster, with its store alone. It can no longer start in its old cluster.
   *
   * @throws IOException if the log is not missing
   */
  public static void acceptLogLoss(Path member) throws IOException {
    MetadataFile metadata = MetadataFile.open(member);
    if (!Files.notExists(raftMetaFile(member, metadata.get()))) {
      throw new IOException("the Raft log in " + member + " is not missing; nothing was changed");
    }
    metadata.update(stored -> stored.withLogCreated(false).withForceRequired(true));
  }

  private static Path raftMetaFile(Path member, MemberMetadata metadata) {
    Path group = LogLayout.groupDirectory(member, metadata.fields().getClusterId());
    return group.resolve("current").resolve(RAFT_META_FILE);
  }

  /**
   * Checks that the peer listen URLs can be bound. Ratis would report a bind failure with a long
   * log message that omits the cause.
   */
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
   * Returns whether the failure is a bind error, which occurs if another process took the port
   * after the probe. Netty's native transport has no exception type for it, so the message is
   * checked too.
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
