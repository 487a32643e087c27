package io.tidemark.member.datadir;

import io.tidemark.api.metadatapb.MetadataRecord;
import io.tidemark.common.io.DurableFiles;
import io.tidemark.common.io.ResourceCloser;
import io.tidemark.member.config.RaftMemberConfig;
import io.tidemark.member.store.LocalReplica;
import io.tidemark.mvcc.ReadView;
import io.tidemark.raftcore.LogLayout;
import io.tidemark.raftcore.metrics.SnapshotMetrics;
import io.tidemark.statemachine.stamp.ClockBump;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Owns the open files of a member's data directory: the metadata record, the store and the lock on
 * {@code --wal-dir}. The replicated log opens its own. Thread-safe; opening and closing block.
 */
public final class MemberStorage implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(MemberStorage.class);

  private final ResourceCloser opened = new ResourceCloser();
  private final MetadataFile metadata;
  private final LocalReplica replica;
  private volatile boolean flushOnClose = true;
  private volatile boolean inUse;

  /**
   * Checks or writes the member's identity, and opens the store. On failure, releases everything.
   */
  public MemberStorage(RaftMemberConfig config, SnapshotMetrics metrics) throws IOException {
    Path member = config.memberDirectory();
    try {
      Optional<MemberMetadata> stored = MetadataFile.read(member).filter(MemberMetadata::hasMember);
      if (stored.isPresent()) {
        requireSameIds(stored.get().fields(), config);
      }
      WalDirectory wal = WalDirectory.lock(config, stored.orElse(MemberMetadata.of(config)));
      if (wal != null) {
        opened.add("WAL directory", wal);
      }
      DurableFiles.createDirectories(LogLayout.storageDirectory(member));
      restrictPermissions(member); // the store contains password hashes
      if (stored.isEmpty()) {
        requireSameIds(MetadataFile.create(member, MemberMetadata.of(config)).fields(), config);
      }
      EtcdPlaceholders.create(member);
      this.replica = openStore(member, config, metrics);
      opened.add("store", this::closeStore);
      checkPendingBump(replica);
      // Only the store's lock proves that no other member runs in this directory.
      this.metadata = MetadataFile.open(member);
      metadata.update(latest -> latest.withNextIncarnation(System.currentTimeMillis()));
      if (wal != null) {
        wal.link();
      }
    } catch (IOException | RuntimeException | Error e) {
      opened.closeAll();
      throw e;
    }
    metrics.registerStoreGauges(replica::memoryBytes);
  }

  /** Any member may become the leader whose clock a restored cluster uses for its revision. */
  private static void checkPendingBump(LocalReplica replica) throws IOException {
    try (ReadView view = replica.view()) {
      ClockBump bump = ClockBump.load(view);
      if (bump != null && bump.needsClock()) {
        ClockBump.requireClock(
            Math.max(bump.known(), view.revision()),
            System.currentTimeMillis(),
            "restore all members again, with a bump of " + ClockBump.MARGIN);
      }
    }
  }

  /** Under other IDs, a member would mix two logs in one store, and could vote twice in a term. */
  private static void requireSameIds(MetadataRecord stored, RaftMemberConfig config)
      throws IOException {
    if (stored.getMemberId() != config.memberId() || stored.getClusterId() != config.clusterId()) {
      throw new IOException(
          "data directory %s belongs to member %x of cluster %x, not to member %x of cluster %x"
              .formatted(
                  config.dataDirectory(),
                  stored.getMemberId(),
                  stored.getClusterId(),
                  config.memberId(),
                  config.clusterId()));
    }
  }

  /**
   * Sets mode 0700 unless the mode is 0770, which Kubernetes' {@code fsGroup} uses to share a
   * volume between user IDs. As in etcd, a failure does not prevent the start.
   */
  public static void restrictPermissions(Path directory) {
    try {
      String mode = PosixFilePermissions.toString(Files.getPosixFilePermissions(directory));
      if (!mode.equals("rwx------") && !mode.equals("rwxrwx---")) {
        Files.setPosixFilePermissions(directory, PosixFilePermissions.fromString("rwx------"));
      }
    } catch (UnsupportedOperationException noSuchPermissions) {
      // The file system has no POSIX permissions.
    } catch (IOException e) {
      LOG.atWarn()
          .addKeyValue("path", directory)
          .addKeyValue("error", e.toString())
          .log("failed to restrict the permissions of a directory; the recommended mode is 0700");
    }
  }

  private static LocalReplica openStore(
      Path member, RaftMemberConfig config, SnapshotMetrics metrics) throws IOException {
    try {
      return LocalReplica.open(
          member, config.initialCluster(), config.mvccLimits(), config.name(), metrics);
    } catch (RuntimeException e) {
      throw RecoveryAdvice.openFailure("the store", member.resolve("kv"), e);
    }
  }

  public LocalReplica replica() {
    return replica;
  }

  public MetadataFile metadata() {
    return metadata;
  }

  /** Makes {@link #close} discard the writes that are only in memory, as a crash does. */
  public void skipFlush() {
    flushOnClose = false;
  }

  /** Makes {@link #close} do nothing, because the apply thread may still be using the files. */
  public void leaveOpen() {
    inUse = true;
  }

  @Override
  public void close() {
    if (!inUse) {
      opened.closeAll();
    }
  }

  private void closeStore() {
    if (flushOnClose) {
      replica.close();
    } else {
      replica.store().closeWithoutFlush();
    }
  }
}
