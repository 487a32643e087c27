package io.tidemark.raftcore.snapshot;

import io.tidemark.clusterconfig.types.GoDuration;
import io.tidemark.mvcc.model.AppliedPosition;
import io.tidemark.raftcore.config.RaftLimits;
import io.tidemark.raftcore.failpoint.Failpoint;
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
 * Makes a checkpoint in the background whenever enough log was applied since the last one, or
 * somebody new may come, publishes it as the latest snapshot and lets the log before the previous
 * one go. What was applied between the last two times that one was due stays in any case: a busy
 * disk may hold a checkpoint up until the next is due, and next to nothing would be left for a
 * follower that is away for a moment.
 *
 * <p>Counting is the apply thread's; the rest runs on the background executor, one checkpoint at a
 * time, and waits for the disk alone. Ratis's own way, a request that its apply thread carries out,
 * is not taken: under steady writes that thread may not get to it for long, and then no log is
 * dropped.
 */
public final class Snapshotter {
  private static final Logger LOG = LoggerFactory.getLogger(Snapshotter.class);

  /** About what Ratis adds to an entry on disk: ids, term, index, checksum. */
  private static final int ENTRY_OVERHEAD_BYTES = 100;

  /**
   * A newcomer that would have to apply more entries than these is given a checkpoint of now: it is
   * a cold process, which applies more slowly than a warm leader writes.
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
  private long bytesSinceSnapshot;
  private long entriesSinceSnapshot;

  /** One is due and hasn't begun. */
  private boolean requested;

  /** The entry at which one was due last. */
  private long lastTriggerIndex = Long.MAX_VALUE;

  /** The same of the time before; the background reads it. */
  private volatile long previousTriggerIndex = Long.MAX_VALUE;

  /**
   * Checkpoints of a store.
   *
   * @param stagingDir directory that each checkpoint is built in, on the file system of the
   *     snapshots
   * @param purge lets the log up to an index go; may block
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

  /** Counts an applied entry. Thread: apply. */
  public void onApplied(int entryBytes) {
    bytesSinceSnapshot += entryBytes + ENTRY_OVERHEAD_BYTES;
    entriesSinceSnapshot++;
    boolean due =
        bytesSinceSnapshot >= limits.snapshotBytes()
            || (limits.snapshotEntries() > 0 && entriesSinceSnapshot >= limits.snapshotEntries());
    if (due) {
      requestSnapshot();
    }
    startIfRequested();
  }

  /**
   * The members changed, so somebody new may come, who gets the latest checkpoint and every entry
   * after it. Any member may be the one that leads by then. Thread: apply, before {@link
   * #onApplied} of that entry.
   */
  public void onMembersChanged() {
    if (entriesSinceSnapshot >= NEW_MEMBER_MAX_ENTRIES) {
      requestSnapshot();
    }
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
      running.set(false); // stopping
    }
  }

  private void takeSnapshot() {
    long startNanos = System.nanoTime();
    try {
      LOG.atInfo()
          .addKeyValue("local-member-applied-index", store.applied().index())
          .log("triggering snapshot");
      SnapshotFiles.delete(stagingDir);
      AppliedPosition position = store.checkpoint(stagingDir);
      Failpoint.BEFORE_PUBLISH.hit();
      long purgeIndex = storage.publish(stagingDir, position);
      metrics.recordSaved(Duration.ofNanos(System.nanoTime() - startNanos));
      LOG.atInfo()
          .addKeyValue("snapshot-index", position.index())
          .addKeyValue("took", GoDuration.formatMillis(System.nanoTime() - startNanos))
          .log("saved snapshot to disk");
      Failpoint.BEFORE_PURGE.hit();
      purge.accept(Math.min(purgeIndex, previousTriggerIndex));
      storage.prune();
    } catch (IOException | RuntimeException e) {
      // The next one is due soon enough, and a store that really is broken fails the apply.
      metrics.recordSaveFailure();
      LOG.warn("failed to save snapshot; will retry when the next one is due", e);
    } finally {
      running.set(false);
    }
  }
}
