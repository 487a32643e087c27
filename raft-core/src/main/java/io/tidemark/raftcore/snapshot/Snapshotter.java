package io.tidemark.raftcore.snapshot;

import io.tidemark.clusterconfig.types.GoDuration;
import io.tidemark.common.failpoint.Failpoint;
import io.tidemark.common.log.LogPosition;
import io.tidemark.raftcore.CheckpointSource;
import io.tidemark.raftcore.metrics.SnapshotMetrics;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Takes snapshots and purges the Raft log, like etcd's {@code triggerSnapshot}.
 *
 * <p>A snapshot is triggered when the {@link SnapshotPolicy} says so, after {@value #MAX_TERMS}
 * terms, or after a membership change if a new member would have many entries to apply. It is taken
 * as a checkpoint in the background and published, and the log is then purged up to the previous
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
 * time, and block only on disk I/O. As in etcd, a failure is fatal.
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

  /** Ratis starts a segment file for each term, however few entries it has. */
  private static final int MAX_TERMS = 32;

  private final CheckpointSource store;
  private final SnapshotStorage storage;
  private final Path stagingDir;
  private final SnapshotPolicy policy;
  private final Executor background;
  private final Log log;
  private final SnapshotMetrics metrics;
  private final AtomicBoolean queued = new AtomicBoolean();

  /** Counts the calls of {@link #pause} and {@link #resume}, and is odd while this is paused. */
  private final AtomicInteger phase = new AtomicInteger(1);

  private volatile boolean forced;

  private long bytesSinceSnapshot;
  private long entriesSinceSnapshot;
  private int termsSinceSnapshot;

  /** The applied index when a snapshot was last triggered, or at the start. */
  private long lastTriggerIndex;

  /**
   * The applied index at the trigger before the last. The log is not purged beyond it, so that
   * lagging followers can catch up. Read by the background thread.
   */
  private volatile long previousTriggerIndex = -1;

  /** The log of which the snapshots are taken. Called on the background thread. */
  public interface Log {
    /** Purges the log up to an index, which may be negative. May block. */
    void purge(long index) throws IOException;

    /** Stops the member, unless it is stopping already. */
    void onFatalError(Throwable cause);
  }

  /**
   * Creates the snapshotter of a store, which is paused.
   *
   * @param stagingDir the directory in which checkpoints are built; must be on the same file system
   *     as the snapshots
   * @param background a single thread
   */
  public Snapshotter(
      CheckpointSource store,
      SnapshotStorage storage,
      Path stagingDir,
      SnapshotPolicy policy,
      Executor background,
      Log log,
      SnapshotMetrics metrics) {
    this.store = store;
    this.storage = storage;
    this.stagingDir = stagingDir;
    this.policy = policy;
    this.background = background;
    this.log = log;
    this.lastTriggerIndex = store.applied().index();
    this.metrics = metrics;
  }

  /** Counts an applied entry and starts a snapshot if one is due. Called on the apply thread. */
  public void onApplied(int entryBytes) {
    bytesSinceSnapshot += entryBytes + ENTRY_OVERHEAD_BYTES;
    entriesSinceSnapshot++;
    if (forced || policy.isDue(bytesSinceSnapshot, entriesSinceSnapshot, store.logicalBytes())) {
      forced = false;
      trigger();
    }
  }

  /**
   * Triggers a snapshot if many entries follow the latest one, because a new member would have to
   * apply them all. Every member does this, since any of them may be the leader by then. Called on
   * the apply thread.
   */
  public void onMembersChanged() {
    if (entriesSinceSnapshot >= NEW_MEMBER_MAX_ENTRIES) {
      trigger();
    }
  }

  /** Counts the first entry of a term, and triggers a snapshot after many. On the apply thread. */
  public void onTermStarted() {
    if (++termsSinceSnapshot >= MAX_TERMS) {
      trigger();
    }
  }

  /** Visible for testing: makes the next applied entry trigger a snapshot. Thread-safe. */
  public void triggerAtNextEntry() {
    forced = true;
  }

  /** Takes no snapshots while a received one replaces the store and the directory. Thread-safe. */
  public void pause() {
    phase.incrementAndGet();
  }

  /** Called when the store and the snapshot directory are ready. Thread-safe. */
  public void resume() {
    phase.incrementAndGet();
  }

  private void trigger() {
    bytesSinceSnapshot = 0;
    entriesSinceSnapshot = 0;
    termsSinceSnapshot = 0;
    previousTriggerIndex = lastTriggerIndex;
    lastTriggerIndex = store.applied().index();
    replaceLatest();
  }

  /**
   * Replaces the latest snapshot in the background, which frees the files that the store has
   * deleted since. This alone shortens no log. Thread-safe; does not block.
   */
  public void replaceLatest() {
    if (queued.compareAndSet(false, true)) {
      background.execute(this::run);
    }
  }

  private void run() {
    queued.set(false);
    int before = phase.get();
    if (before % 2 == 1 || store.applied().index() < 0) {
      return;
    }
    try {
      takeSnapshot();
    } catch (IOException | RuntimeException e) {
      if (before == phase.get()) {
        log.onFatalError(e);
      } else {
        LOG.debug("abandoned a snapshot, because one from the leader has replaced the store", e);
      }
    }
  }

  private void takeSnapshot() throws IOException {
    long startNanos = System.nanoTime();
    LOG.atInfo()
        .addKeyValue("local-member-applied-index", store.applied().index())
        .log("triggering snapshot");
    SnapshotFiles.delete(stagingDir);
    LogPosition position = store.checkpoint(stagingDir);
    Failpoint.BEFORE_PUBLISH.hit();
    long purgeIndex = storage.publish(stagingDir, position, policy.maxPinnedLogBytes());
    metrics.recordSaved(Duration.ofNanos(System.nanoTime() - startNanos));
    LOG.atInfo()
        .addKeyValue("snapshot-index", position.index())
        .addKeyValue("took", GoDuration.formatMillis(System.nanoTime() - startNanos))
        .log("saved snapshot to disk");
    storage.prune();
    Failpoint.BEFORE_PURGE.hit();
    long catchUpIndex = Math.max(-1, position.index() - policy.limits().catchUpEntries());
    log.purge(Math.min(Math.min(purgeIndex, previousTriggerIndex), catchUpIndex));
  }
}
