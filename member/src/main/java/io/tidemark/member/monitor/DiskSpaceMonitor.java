package io.tidemark.member.monitor;

import io.tidemark.api.etcdserverpb.AlarmRequest;
import io.tidemark.member.config.RaftMemberConfig;
import io.tidemark.member.datadir.DiskUsage;
import io.tidemark.member.propose.Proposals;
import io.tidemark.member.store.LocalReplica;
import io.tidemark.raftcore.snapshot.Snapshotter;
import io.tidemark.statemachine.command.Command;
import java.io.File;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps what a member stores beside its data in proportion to the free disk space: the Raft log,
 * the files that only snapshots hold, and the store's obsolete rows. It never affects the writes of
 * the cluster.
 *
 * <p>The log and the old files are released by newer snapshots. Only an applied entry starts one,
 * so the monitor proposes an entry that changes nothing.
 *
 * <p>{@link #tick} is confined to one thread, and blocks on the file system.
 */
public final class DiskSpaceMonitor {
  /** How soon {@link #tick} follows an applied entry. */
  public static final Duration WRITE_DELAY = Duration.ofMillis(100);

  /** The interval between the other calls, which notice what other processes have written. */
  public static final Duration INTERVAL = Duration.ofSeconds(1);

  private static final Logger LOG = LoggerFactory.getLogger(DiskSpaceMonitor.class);

  // The time between requests for a snapshot doubles while they do not help.
  private static final long MIN_RETRY_NANOS = Duration.ofMillis(250).toNanos();
  private static final long MAX_RETRY_NANOS = Duration.ofSeconds(16).toNanos();

  private final RaftMemberConfig config;
  private final LocalReplica replica;
  private final Proposals proposals;
  private final Snapshotter snapshotter;
  private CompletableFuture<?> proposal = CompletableFuture.completedFuture(null);
  private long retryNanos = MIN_RETRY_NANOS;
  private long nextRequestNanos = System.nanoTime();
  private long snapshotBytes;
  private boolean wasLow;

  public DiskSpaceMonitor(
      RaftMemberConfig config, LocalReplica replica, Proposals proposals, Snapshotter snapshotter) {
    this.config = config;
    this.replica = replica;
    this.proposals = proposals;
    this.snapshotter = snapshotter;
  }

  /**
   * Returns the free space of the fuller of a member's file systems, or {@link Long#MAX_VALUE} if
   * they do not report it.
   */
  public static long availableBytes(Path dataDirectory, @Nullable Path walDirectory) {
    return Stream.of(dataDirectory, walDirectory)
        .filter(Objects::nonNull)
        .map(Path::toFile)
        .filter(directory -> directory.getTotalSpace() > 0)
        .mapToLong(File::getUsableSpace)
        .reduce(Long.MAX_VALUE, Math::min);
  }

  /** Checks the free space. */
  public void tick() {
    long available =
        Math.max(
            0,
            availableBytes(config.dataDirectory(), config.wal().directory())
                - replica.store().unflushedBytes());
    snapshotter.setAvailableDiskBytes(available);
    // With more than this, nothing that the member keeps is out of proportion.
    boolean low = available / 4 < config.limits().snapshotBytes() + replica.logicalBytes();
    if (low && !wasLow) {
      LOG.atInfo()
          .addKeyValue("available-bytes", available)
          .log("disk space is limited; keeping less of the Raft log and of obsolete data");
    }
    if (low || wasLow) {
      replica.store().checkDiskSpace();
    }
    wasLow = low;
    if (low && proposal.isDone() && System.nanoTime() - nextRequestNanos >= 0) {
      requestSnapshotIfDue(available);
    }
  }

  private void requestSnapshotIfDue(long available) {
    DiskUsage usage = DiskUsage.of(config);
    long segment = config.limits().segmentBytes();
    boolean due =
        usage.logBytes() > Math.max(available / 2, 4 * segment)
            || usage.snapshotBytes() > Math.max(available / 4, segment);
    if (due) {
      snapshotter.triggerAtNextEntry();
      proposal = proposals.propose(new Command.Alarm(AlarmRequest.getDefaultInstance()));
    }
    boolean inVain = due && usage.snapshotBytes() == snapshotBytes;
    snapshotBytes = usage.snapshotBytes();
    retryNanos = inVain ? Math.min(2 * retryNanos, MAX_RETRY_NANOS) : MIN_RETRY_NANOS;
    nextRequestNanos = System.nanoTime() + retryNanos;
  }
}
