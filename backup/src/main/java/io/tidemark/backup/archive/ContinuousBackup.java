package io.tidemark.backup.archive;

import io.tidemark.api.tidemarkpb.BackupStatus;
import io.tidemark.backup.BackupThrottle;
import io.tidemark.backup.SnapshotFileWriter;
import io.tidemark.backup.archive.ArchiveObject.Kind;
import io.tidemark.backup.archive.TimelineWriter.Start;
import io.tidemark.clusterconfig.model.BackupConfig;
import io.tidemark.clusterconfig.types.GoDuration;
import io.tidemark.common.concurrent.DaemonThreads;
import io.tidemark.member.monitor.ArchiveMemory;
import io.tidemark.mvcc.ReadView;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.CancellationException;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Copies the applied Raft log, and a snapshot from time to time, to an archive while this member is
 * the leader. The model is FoundationDB's backup with a mutation log.
 *
 * <p>The archive is the only record of progress: a new leader lists it and continues after the last
 * object, if that is from its own history ({@link TimelineWriter}). Entries are read from the Raft
 * log, which is not held back for them, so a slow store delays no write. A snapshot pins its view
 * of the store while it is uploaded. No schedule depends on the wall clock.
 *
 * <p>One thread uploads segments. Another uploads snapshots, which may take minutes, checks the
 * archive and deletes expired objects ({@link TimelineMaintainer}). The public methods are
 * thread-safe.
 */
public final class ContinuousBackup implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(ContinuousBackup.class);

  /** How soon a new leader starts uploading. */
  private static final Duration LEADERSHIP_POLL_INTERVAL = Duration.ofMillis(200);

  /** The leader looks for missing, damaged and foreign objects after this many upload intervals. */
  private static final int INTERVALS_PER_CHECK = 10;

  private static final Duration MAX_CHECK_INTERVAL = Duration.ofMinutes(1);
  private static final Duration MAX_SNAPSHOT_BACKOFF = Duration.ofMinutes(5);

  /** How long a stopping leader waits for its last segment. */
  private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(2);

  private final Archive archive;
  private final BackupConfig config;
  private final BackupSource member;
  private final ArchiveMemory memory;
  private final long checkIntervalNanos;

  private final ScheduledExecutorService segmentThread;
  private final ScheduledExecutorService snapshotThread;
  private final AtomicLong failures = new AtomicLong();
  private final AtomicLong gaps = new AtomicLong();

  /** Set by {@link #leadershipOf}. The segment thread clears it when this member is a follower. */
  private volatile @Nullable Leadership leadership;

  private volatile boolean closed;

  /** The state of one term as the leader. Written by the segment thread. */
  private static final class Leadership {
    final long term;
    long nextUploadNanos = System.nanoTime();

    long nextResumeNanos = System.nanoTime();

    volatile @Nullable Run run;

    /** The newest restorable point. Until this leader has one, its age counts from the election. */
    volatile Point restorable = new Point(0, System.nanoTime());

    Leadership(long term) {
      this.term = term;
    }
  }

  private record Point(long revision, long nanos) {}

  /** The state of one writer. Written by the snapshot thread. */
  private static final class Run {
    final TimelineWriter writer;
    final TimelineMaintainer maintainer;

    /** Whether the last check found the uploaded entries restorable. */
    volatile boolean isRestorable;

    /** Whether a failed check means that restorable points have been lost since the last one. */
    boolean expectsRestorable;

    long nextCheckNanos = System.nanoTime();
    long nextSnapshotNanos = System.nanoTime();
    long backoffNanos;

    Run(TimelineWriter writer, TimelineMaintainer maintainer, boolean expectsRestorable) {
      this.writer = writer;
      this.maintainer = maintainer;
      this.expectsRestorable = expectsRestorable;
    }
  }

  /**
   * Starts the backup.
   *
   * @param name the member's name, used in thread names
   */
  public ContinuousBackup(
      String name,
      Archive archive,
      BackupConfig config,
      BackupSource member,
      ArchiveMemory memory) {
    this.archive = archive;
    this.memory = memory;
    this.config = config;
    this.member = member;
    this.checkIntervalNanos =
        INTERVALS_PER_CHECK
            * Math.min(
                config.interval().toNanos(), MAX_CHECK_INTERVAL.toNanos() / INTERVALS_PER_CHECK);

    this.segmentThread =
        Executors.newSingleThreadScheduledExecutor(
            DaemonThreads.factory("tidemark-" + name + "-archive-log"));
    this.snapshotThread =
        Executors.newSingleThreadScheduledExecutor(
            DaemonThreads.factory("tidemark-" + name + "-archive-snapshot"));
    long pollNanos = Math.min(config.interval().toNanos(), LEADERSHIP_POLL_INTERVAL.toNanos());
    var segments =
        segmentThread.scheduleWithFixedDelay(
            () -> pollLog(false), 0, pollNanos, TimeUnit.NANOSECONDS);
    var snapshots =
        snapshotThread.scheduleWithFixedDelay(
            this::pollSnapshots, 0, pollNanos, TimeUnit.NANOSECONDS);
  }

  /** Returns the newest restorable point and its age; both are 0 unless this is the leader. */
  public BackupStatus status() {
    long term = member.status().readyLeaderTerm();
    if (term < 0) {
      return BackupStatus.getDefaultInstance();
    }
    // The age must grow even if the segment thread has been stuck in the store since an earlier
    // term.
    Point point = leadershipOf(term).restorable;
    return BackupStatus.newBuilder()
        .setRestorableRevision(point.revision)
        .setAgeMillis(TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - point.nanos))
        .build();
  }

  /** Returns the number of failed attempts to update the archive. */
  public long failures() {
    return failures.get();
  }

  /** Returns how often the archive could not be continued, or was found to have lost objects. */
  public long gaps() {
    return gaps.get();
  }

  private synchronized Leadership leadershipOf(long term) {
    Leadership current = leadership;
    if (current == null || current.term < term) {
      current = new Leadership(term);
      leadership = current;
    }
    return current;
  }

  private void pollLog(boolean closing) {
    try {
      memory.learnFromPeers();
    } catch (IOException e) {
      onFailure("failed to record that the cluster has an archive; retrying", e);
    }
    long term = member.status().readyLeaderTerm();
    // A stopping leader may already have transferred leadership. Its successor may be stopping too.
    if (term < 0 && !closing) {
      leadership = null;
    }
    Leadership current = term < 0 || closing ? leadership : leadershipOf(term);
    if (current == null || (!closing && System.nanoTime() - current.nextUploadNanos < 0)) {
      return;
    }
    current.nextUploadNanos = System.nanoTime() + config.interval().toNanos();
    try {
      uploadSegment(current);
    } catch (IOException | RuntimeException e) {
      current.nextResumeNanos = System.nanoTime(); // the store may have the segment even so
      onFailure("failed to upload the Raft log to the archive; retrying", e);
    }
  }

  private void uploadSegment(Leadership current) throws IOException {
    requireArchive();
    long startNanos = System.nanoTime();
    Run run = current.run;
    if (run == null || startNanos - current.nextResumeNanos >= 0) {
      TimelineWriter writer =
          run == null ? TimelineWriter.open(archive, member) : run.writer.resume();
      if (run == null || writer != run.writer) {
        if (writer.start() != Start.CONTINUED
            && member.status().readyLeaderTerm() != current.term) {
          return; // no snapshot would follow
        }
        run = begin(writer);
        current.run = run;
      }
      current.nextResumeNanos = System.nanoTime() + checkIntervalNanos;
    }
    try (ReadView view = run.writer.append()) {
      current.restorable =
          run.isRestorable
              ? new Point(view.revision(), startNanos)
              : new Point(0, current.restorable.nanos);
    }
  }

  /** Keeps the backup from filling the local disk under a share that is not mounted. */
  private void requireArchive() throws IOException {
    if (memory.hasExisted()) {
      archive.requireMounted();
    }
  }

  private Run begin(TimelineWriter writer) throws IOException {
    if (writer.start() == Start.FIRST && memory.hasCurrentTimeline()) {
      gaps.incrementAndGet();
      failures.incrementAndGet();
      LOG.atWarn()
          .addKeyValue("timeline", writer.timeline())
          .log(
              "this archive has none of the objects that the cluster has written; starting again from a snapshot");
    } else if (writer.start() == Start.AFTER_GAP) {
      gaps.incrementAndGet();
      LOG.atWarn()
          .addKeyValue("timeline", writer.timeline())
          .log("log entries were purged before they were archived; starting again from a snapshot");
    } else if (writer.start() == Start.NEW_TIMELINE) {
      gaps.incrementAndGet();
      failures.incrementAndGet();
      LOG.atWarn()
          .addKeyValue("timeline", writer.timeline())
          .addKeyValue(
              "reason",
              "the data directories were rolled back or copied, or the log entries after the archive's end were purged")
          .log("cannot continue the archive; starting a new timeline");
    }
    return new Run(
        writer,
        new TimelineMaintainer(archive, config, writer),
        writer.start() == Start.CONTINUED
            && !archive.list(Kind.SNAPSHOT, writer.timeline(), 0, 1).isEmpty());
  }

  private void pollSnapshots() {
    Leadership current = leadership;
    Run run = current == null ? null : current.run;
    if (run == null || System.nanoTime() - run.nextCheckNanos < 0) {
      return;
    }
    try {
      requireArchive();
      long untilSnapshotNanos;
      try {
        untilSnapshotNanos = uploadSnapshotIfDue(run);
      } finally {
        run.maintainer.deleteExpired(); // the upload may have failed because the archive is full
      }
      run.nextCheckNanos = System.nanoTime() + Math.min(untilSnapshotNanos, checkIntervalNanos);
    } catch (IOException | RuntimeException e) {
      run.nextCheckNanos =
          System.nanoTime() + (run.isRestorable ? checkIntervalNanos : config.interval().toNanos());
      onFailure("failed to update the snapshots in the archive; retrying", e);
    }
  }

  /**
   * Takes a snapshot if the newest one is too old or does not lead to the last segment. Returns the
   * nanoseconds until the next one may be due.
   */
  private long uploadSnapshotIfDue(Run run) throws IOException {
    ArchiveObject newest = check(run);
    if (newest != null) {
      Duration remaining =
          config
              .snapshotInterval()
              .minusMillis(run.writer.elapsedMillis() - newest.elapsedMillis());
      if (!remaining.isNegative()) {
        return remaining.toNanos();
      }
      if (newest.end().equals(run.writer.end())) {
        return config.snapshotInterval().toNanos(); // nothing has changed
      }
    }
    long backoffLeftNanos = run.nextSnapshotNanos - System.nanoTime();
    if (backoffLeftNanos > 0) {
      return backoffLeftNanos;
    }
    boolean isComplete = false;
    try {
      uploadSnapshot(run.writer);
      isComplete = check(run) != null;
    } finally {
      // Each attempt scans the whole store.
      run.backoffNanos =
          isComplete
              ? 0
              : Math.min(
                  Math.max(2 * run.backoffNanos, config.interval().toNanos()),
                  MAX_SNAPSHOT_BACKOFF.toNanos());
      run.nextSnapshotNanos = System.nanoTime() + run.backoffNanos;
    }
    return 0;
  }

  /** Returns the snapshot from which the last segment can be restored, or null if there is none. */
  private @Nullable ArchiveObject check(Run run) throws IOException {
    TimelineMaintainer.Status status = null;
    try {
      status = run.maintainer.check();
      if (status.snapshot() != null && !closed) {
        memory.record();
      }
    } finally {
      run.isRestorable = status != null && status.snapshot() != null;
    }
    if (status.problem() != null && run.expectsRestorable) {
      gaps.incrementAndGet();
      LOG.atWarn()
          .addKeyValue("error", status.problem())
          .log("the archive has lost objects; starting again from a snapshot");
    }
    run.expectsRestorable = run.isRestorable;
    return status.snapshot();
  }

  private void uploadSnapshot(TimelineWriter writer) throws IOException {
    // A snapshot is taken at the end of a segment, so that the next segment starts with its state.
    try (ReadView view = writer.append()) {
      long startNanos = System.nanoTime();
      BackupThrottle throttle = new BackupThrottle(startNanos, view.revision());
      Runnable pause =
          () -> {
            LockSupport.parkNanos(
                throttle.pauseNanos(System.nanoTime(), member.store().revision()));
            if (closed) {
              throw new CancellationException();
            }
          };
      ArchiveObject snapshot = writer.snapshotOf(view);
      SnapshotFileWriter file = SnapshotFileWriter.measureForReplay(view, pause);
      requireArchive(); // measuring may have taken long
      archive.upload(snapshot, out -> file.writeWithChecksum(view, out));
      LOG.atInfo()
          .addKeyValue("object", snapshot.name())
          .addKeyValue("total-bytes", file.sizeBytes())
          .addKeyValue("took", GoDuration.formatMillis(System.nanoTime() - startNanos))
          .log("uploaded a snapshot to the archive");
    }
  }

  private void onFailure(String message, Exception cause) {
    if (!closed) {
      failures.incrementAndGet();
      LOG.atWarn().addKeyValue("error", cause.toString()).log(message);
    }
  }

  /**
   * Uploads a last segment if that takes at most two seconds, abandons a snapshot in progress, and
   * closes the archive.
   */
  @Override
  public void close() throws IOException {
    closed = true;
    snapshotThread.shutdownNow();
    segmentThread.execute(() -> pollLog(true));
    segmentThread.shutdown();
    try {
      segmentThread.awaitTermination(CLOSE_TIMEOUT.toNanos(), TimeUnit.NANOSECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    segmentThread.shutdownNow();
    archive.close();
  }
}
