package io.tidemark.raftcore.snapshot;

import io.tidemark.clusterconfig.types.GoDuration;
import io.tidemark.common.failpoint.Failpoint;
import io.tidemark.common.log.LogPosition;
import io.tidemark.raftcore.CheckpointSource;
import io.tidemark.raftcore.config.RaftLimits;
import io.tidemark.raftcore.metrics.SnapshotMetrics;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongConsumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Takes snapshots and purges the Raft log, like etcd's {@code triggerSnapshot}.
 *
 * <p>A snapshot is triggered when enough entries or bytes have been applied since the last one, or
 * after a membership change if a new member would have many entries to apply. It is taken as a
 * checkpoint in the background and published, and the log is then purged up to the previous
 * snapshot. The entries between the last two triggers are always retained: a busy disk can delay
 * one checkpoint until the next is due, which would leave almost no log for a briefly disconnected
 * follower. etcd decides this in {@code shouldSnapshotToDisk} and {@code compactRaftLog}. A {@code
 * --snapshot-count} below 10,000 sets the number of entries, and {@code --snapshot-catchup-entries}
 * can retain more.
 *
 * <p>Ratis's own snapshot requests are not used. They run on its apply thread, which may not get to
 * them under steady writes, so the log would never be purged.
 *
 * <p>Counting is confined to the apply thread. Checkpoints run on the background executor, one at a
 * time, and block only on disk I/O.
 */
public final class Snapshotter {
  private static final Logger LOG = LoggerFactory.getLogger(Snapshotter.class);

  /** The approximate on-disk overhead of a Ratis log record: IDs, term, index and checksum. */
  private static final int ENTRY_OVERHEAD_BYTES = 100;

  /**
   * A membership change triggers a snapshot if a new member would have to apply at least this many
   * entries. A new member runs on a cold JVM, and applies entries more slowly than the leader
   * writes them.
   */
  private static final int NEW_MEMBER_MAX_ENTRIES = 2_000;

  private final CheckpointSource store;
  private final SnapshotStorage storage;
  private final Path stagingDir;
  private final RaftLimits limits;
  private final Executor background;
  private final LongConsumer purge;
  private final SnapshotMetrics metrics;
  private final AtomicBoolean running = new AtomicBoolean();
  private volatile boolean forced;
  private volatile long availableDiskBytes = Long.MAX_VALUE;
  private long bytesSinceSnapshot;
  private long entriesSinceSnapshot;

  /** Whether a snapshot was triggered and has not started yet. */
  private boolean requested;

  /** The applied index when a snapshot was last requested. */
  private long lastTriggerIndex = Long.MAX_VALUE;

  /**
   * The applied index at the snapshot request before the last. The log is not purged beyond it, so
   * that lagging followers can catch up. Read by the background thread.
   */
  private volatile long previousTriggerIndex = Long.MAX_VALUE;

  /**
   * Creates the snapshotter of a store.
   *
   * @param stagingDir the directory in which checkpoints are built; must be on the same file system
   *     as the snapshots
   * @param purge purges the log up to an index; may block
   */
  public Snapshotter(
      CheckpointSource store,
      SnapshotStorage storage,
      Path stagingDir,
      RaftLimits limits,
      Executor background,
      LongConsumer purge,
      SnapshotMetrics metrics) {
    this.store = store;
    this.storage = storage;
    this.stagingDir = stagingDir;
    this.limits = limits;
    this.background = background;
    this.purge = purge;
    this.metrics = metrics;
  }

  /** Counts an applied entry and starts a snapshot if one is due. Called on the apply thread. */
  public void onApplied(int entryBytes) {
    bytesSinceSnapshot += entryBytes + ENTRY_OVERHEAD_BYTES;
    entriesSinceSnapshot++;
    boolean due =
        bytesSinceSnapshot >= Math.min(limits.snapshotBytes(), affordableBytes())
            || (limits.snapshotEntries() > 0 && entriesSinceSnapshot >= limits.snapshotEntries());
    if (due || forced) {
      forced = false;
      requestSnapshot();
    }
    startIfRequested();
  }

  /**
   * Triggers a snapshot if many entries follow the latest one, because a new member would have to
   * apply them all. Every member does this, since any of them may be the leader by then. Called on
   * the apply thread, before {@link #onApplied} for the same entry.
   */
  public void onMembersChanged() {
    if (entriesSinceSnapshot >= NEW_MEMBER_MAX_ENTRIES) {
      requestSnapshot();
    }
  }

  /** Makes snapshots follow each other sooner while little disk space is free. Thread-safe. */
  public void setAvailableDiskBytes(long bytes) {
    availableDiskBytes = bytes;
  }

  /** The log holds two intervals, and only whole segments are purged. */
  private long affordableBytes() {
    return Math.max(limits.segmentBytes(), availableDiskBytes / 8);
  }

  /** Makes the next applied entry trigger a snapshot. Thread-safe. */
  public void triggerAtNextEntry() {
    forced = true;
  }

  private void requestSnapshot() {
    requested = true;
    bytesSinceSnapshot = 0;
    entriesSinceSnapshot = 0;
    previousTriggerIndex = lastTriggerIndex;
    lastTriggerIndex = store.applied().index();
  }

  private void startIfRequested() {
    if (!requested || !running.compareAndSet(false, true)) {
      return;
    }
    requested = false;
    try {
      background.execute(this::takeSnapshot);
    } catch (RejectedExecutionException e) {
      running.set(false); // the member is stopping
    }
  }

  private void takeSnapshot() {
    long startNanos = System.nanoTime();
    try {
      LOG.atInfo()
          .addKeyValue("local-member-applied-index", store.applied().index())
          .log("triggering snapshot");
      SnapshotFiles.delete(stagingDir);
      LogPosition position = store.checkpoint(stagingDir);
      Failpoint.BEFORE_PUBLISH.hit();
      long purgeIndex = storage.publish(stagingDir, position);
      metrics.recordSaved(Duration.ofNanos(System.nanoTime() - startNanos));
      LOG.atInfo()
          .addKeyValue("snapshot-index", position.index())
          .addKeyValue("took", GoDuration.formatMillis(System.nanoTime() - startNanos))
          .log("saved snapshot to disk");
      Failpoint.BEFORE_PURGE.hit();
      long catchUpIndex = Math.max(-1, position.index() - limits.catchUpEntries());
      purge.accept(Math.min(Math.min(purgeIndex, previousTriggerIndex), catchUpIndex));
      storage.prune(affordableBytes() < limits.snapshotBytes() ? 1 : 2);
    } catch (IOException | RuntimeException e) {
      // Not fatal: the next snapshot is a retry, and a broken store fails on the apply thread.
      metrics.recordSaveFailure();
      LOG.warn("failed to save snapshot; will retry when the next one is due", e);
    } finally {
      running.set(false);
    }
  }
}
