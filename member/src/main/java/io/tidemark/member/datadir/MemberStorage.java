package io.tidemark.member.datadir;

import io.tidemark.common.io.DurableFiles;
import io.tidemark.common.io.ResourceCloser;
import io.tidemark.member.config.RaftMemberConfig;
import io.tidemark.member.store.LocalReplica;
import io.tidemark.raftcore.metrics.SnapshotMetrics;
import io.tidemark.raftcore.ratis.RatisNode;
import java.io.IOException;
import java.nio.file.Path;

/**
 * Owns the open files of a member's data directory: the store and the lock on {@code --wal-dir}.
 * The replicated log opens its own. Thread-safe; opening and closing block.
 */
public final class MemberStorage implements AutoCloseable {
  private final ResourceCloser opened = new ResourceCloser();
  private final TimelineFile timelineFile;
  private final LocalReplica replica;
  private volatile boolean flushOnClose = true;
  private volatile boolean inUse;

  /**
   * Checks or writes the member's identity, and opens the store. On failure, releases everything.
   */
  public MemberStorage(RaftMemberConfig config, SnapshotMetrics metrics) throws IOException {
    Path member = config.memberDirectory();
    try {
      WalDirectory wal = WalDirectory.lock(config);
      if (wal != null) {
        opened.add("WAL directory", wal);
      }
      DurableFiles.createDirectories(RatisNode.storageDirectory(member));
      MemberIdentityFile.verifyOrCreate(member, config);
      this.timelineFile = TimelineFile.open(member, config.clusterId());
      FenceFile.requireNotFenced(member, timelineFile.timeline());
      this.replica = openStore(member, config, metrics);
      opened.add("store", this::closeStore);
      if (wal != null) {
        // Link only now: holding the store's lock proves that no other member runs in this
        // directory.
        wal.link();
      }
    } catch (IOException | RuntimeException | Error e) {
      opened.closeAll();
      throw e;
    }
    metrics.registerStoreGauges(replica::memoryBytes);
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

  public TimelineFile timelineFile() {
    return timelineFile;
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
