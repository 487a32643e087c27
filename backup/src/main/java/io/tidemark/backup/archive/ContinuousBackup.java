package io.tidemark.backup.archive;

import io.tidemark.api.concurrent.DaemonThreads;
import io.tidemark.api.tidemarkpb.BackupStatus;
import io.tidemark.backup.BackupThrottle;
import io.tidemark.backup.SnapshotFileWriter;
import io.tidemark.backup.archive.ArchiveObject.Kind;
import io.tidemark.clusterconfig.model.BackupConfig;
import io.tidemark.clusterconfig.types.GoDuration;
import io.tidemark.mvcc.ReadView;
import io.tidemark.raftcore.RaftMember;
import io.tidemark.statemachine.feature.ClusterVersion;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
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
 * segment. Entries are read from the Raft log, which is not held back for them, so a slow store
 * delays no write. A snapshot pins its view of the store while it is uploaded. If entries are
 * purged before they are uploaded, the timeline has a gap and resumes with a snapshot.
 *
 * <p>One thread uploads segments. Another uploads snapshots, which may take minutes, and deletes
 * expired objects. The public methods are thread-safe.
 */
public final class ContinuousBackup implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(ContinuousBackup.class);

  /** How soon a new leader starts uploading. */
  private static final Duration LEADERSHIP_POLL_INTERVAL = Duration.ofMillis(200);

  /**
   * How soon the leader notices that objects after the newest snapshot have disappeared, and takes
   * another one.
   */
  private static final Duration CATALOG_CHECK_INTERVAL = Duration.ofMinutes(5);

  /** How long a stopping leader waits for its last segment. */
  private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(2);

  private static final int LIST_PAGE_SIZE = 1000;

  private final Archive archive;
  private final BackupConfig config;
  private final RaftMember member;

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

    /** Whether the last upload failed, so that the archive may or may not have that segment. */
    boolean failed;

    boolean archiveIsAhead;

    volatile @Nullable Run run;

    /** The newest restorable point. Until this leader has one, its age counts from the election. */
    volatile Point restorable = new Point(0, System.nanoTime());

    Leadership(long term) {
      this.term = term;
    }
  }

  private record Point(long revision, long nanos) {}

  /**
   * Consecutive entries that this leader uploads. They are restorable once a snapshot leads to
   * them.
   */
  private static final class Run {
    final String timeline;

    /** The entries before this one need no upload. Written by the segment thread. */
    volatile long nextIndex;

    // Written by the snapshot thread.
    volatile boolean hasSnapshot;
    long nextCheckNanos = System.nanoTime();
    long backoffNanos;

    Run(String timeline, long nextIndex) {
      this.timeline = timeline;
      this.nextIndex = nextIndex;
    }
  }

  /**
   * Starts the backup.
   *
   * @param name the member's name, used in thread names
   */
  public ContinuousBackup(String name, Archive archive, BackupConfig config, RaftMember member) {
    this.archive = archive;
    this.config = config;
    this.member = member;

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
    long term = member.readyLeaderTerm();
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

  /** Returns how often entries were purged from the log before they were uploaded. */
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
    long term = member.readyLeaderTerm();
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
      current.failed = false;
    } catch (IOException | RuntimeException e) {
      current.failed = true;
      onFailure("failed to upload the Raft log to the archive; retrying", e);
    }
  }

  private void uploadSegment(Leadership current) throws IOException {
    long startNanos = System.nanoTime();
    Run run = current.run;
    String timeline = run != null ? run.timeline : timeline();
    if (timeline == null) {
      current.nextUploadNanos = startNanos;
      return;
    }
    if (run == null || current.failed || !canContinueAt(run.nextIndex)) {
      long next = lastSegmentIndex(timeline) + 1;
      // The cluster will reach that index again, but with other entries.
      current.archiveIsAhead |= next > appliedIndex() + 1;
      if (current.archiveIsAhead) {
        throw new IOException(
            "timeline "
                + timeline
                + " has entries that this cluster lacks; if its data directories were rolled back or copied, give it another --backup-url");
      }
      run = resume(timeline, next, run);
      current.run = run;
    }
    ArchiveObject segment;
    try (ReadView view = member.store().view()) {
      segment = archive.newObject(Kind.SEGMENT, timeline, run.nextIndex, view);
    }
    if (segment.lastIndex() >= segment.firstIndex()) {
      archive.upload(segment, out -> SegmentCodec.write(segment, member.logReader()::get, out));
      run.nextIndex = segment.lastIndex() + 1;
    }
    if (run.hasSnapshot) {
      current.restorable = new Point(segment.revision(), startNanos);
    }
  }

  /** Returns the ID of the timeline, or null until the entries carry their time. */
  private @Nullable String timeline() throws IOException {
    ClusterVersion version = member.store().clusterVersion();
    if (version.level().stampsEntries()) {
      return member.timeline();
    }
    if (version.downgrade().getEnabled()) {
      throw new IOException("the continuous backup needs feature level 2; cancel the downgrade");
    }
    return null;
  }

  private boolean canContinueAt(long index) {
    return index > appliedIndex() || member.logReader().contains(index);
  }

  private long appliedIndex() {
    try (ReadView view = member.store().view()) {
      return view.applied().index();
    }
  }

  /**
   * Returns the run with which the archive continues, which is the previous one if that can go on.
   *
   * @param next the index after the last archived segment; 0 if there is none
   */
  private Run resume(String timeline, long next, @Nullable Run previous) throws IOException {
    if (previous != null && canContinueAt(Math.max(next, previous.nextIndex))) {
      previous.nextIndex = Math.max(next, previous.nextIndex);
      return previous;
    }
    if (next > 0 && canContinueAt(next)) {
      return new Run(timeline, next);
    }
    ArchiveObject snapshot = last(archive.list(Kind.SNAPSHOT, timeline, 0, Integer.MAX_VALUE));
    boolean fromSnapshot = snapshot != null && canContinueAt(snapshot.lastIndex() + 1);
    if (next > 0 || (snapshot != null && !fromSnapshot)) {
      gaps.incrementAndGet();
      LOG.atWarn()
          .addKeyValue("timeline", timeline)
          .log("log entries were purged before they were archived; starting again from a snapshot");
    }
    return new Run(
        timeline, (snapshot != null && fromSnapshot ? snapshot.lastIndex() : appliedIndex()) + 1);
  }

  /**
   * Returns the last archived index, or -1. Stores list only forwards, so this looks ever further
   * back instead of listing days of segments.
   */
  private long lastSegmentIndex(String timeline) throws IOException {
    long applied = appliedIndex();
    for (long distance = LIST_PAGE_SIZE; ; distance *= 16) {
      ArchiveObject last =
          last(
              archive.list(
                  Kind.SEGMENT, timeline, Math.max(0, applied - distance), Integer.MAX_VALUE));
      if (last != null || distance >= applied) {
        return last == null ? -1 : last.lastIndex();
      }
    }
  }

  private void pollSnapshots() {
    Leadership current = leadership;
    Run run = current == null ? null : current.run;
    if (run == null || System.nanoTime() - run.nextCheckNanos < 0) {
      return;
    }
    try {
      Duration untilNext;
      try {
        untilNext = uploadSnapshotIfDue(run);
      } finally {
        deleteExpired(run.timeline); // the upload may have failed because the archive is full
      }
      run.backoffNanos = 0;
      run.nextCheckNanos =
          System.nanoTime() + Collections.min(List.of(untilNext, CATALOG_CHECK_INTERVAL)).toNanos();
    } catch (IOException | RuntimeException e) {
      // Each attempt may scan the whole store.
      run.backoffNanos =
          Math.min(
              Math.max(2 * run.backoffNanos, config.interval().toNanos()),
              CATALOG_CHECK_INTERVAL.toNanos());
      run.nextCheckNanos = System.nanoTime() + run.backoffNanos;
      onFailure("failed to update the snapshots in the archive; retrying", e);
    }
  }

  /**
   * Takes a snapshot if the newest one is too old or does not lead to the run. Returns the time
   * until the next one is due.
   */
  private Duration uploadSnapshotIfDue(Run run) throws IOException {
    long uploadedIndex = run.nextIndex - 1;
    ArchiveObject newest = last(archive.list(Kind.SNAPSHOT, run.timeline, 0, Integer.MAX_VALUE));
    run.hasSnapshot = newest != null && leadsTo(newest, uploadedIndex);
    if (newest != null && run.hasSnapshot) {
      Duration remaining =
          config.snapshotInterval().minus(Duration.between(newest.time(), Instant.now()));
      if (!remaining.isNegative()) {
        return remaining;
      }
      if (newest.lastIndex() >= appliedIndex()) {
        return config.snapshotInterval(); // nothing has changed
      }
    }
    uploadSnapshot(run.timeline);
    run.hasSnapshot = true;
    return config.snapshotInterval();
  }

  /**
   * Returns whether an index can be restored from a snapshot with this member's current key alone.
   */
  private boolean leadsTo(ArchiveObject snapshot, long index) throws IOException {
    List<ArchiveObject> segments =
        archive.list(
            Kind.SEGMENT, snapshot.timeline(), snapshot.lastIndex() + 1, Integer.MAX_VALUE);
    Catalog.Chain chain = new Catalog(snapshot.timeline(), List.of(), segments).chainFrom(snapshot);
    return chain.end().lastIndex() >= index
        && archive.hasCurrentKey(snapshot)
        && chain.segments().stream().allMatch(archive::hasCurrentKey);
  }

  private void uploadSnapshot(String timeline) throws IOException {
    try (ReadView view = member.store().view()) {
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
      ArchiveObject snapshot = archive.newObject(Kind.SNAPSHOT, timeline, 0, view);
      SnapshotFileWriter file = SnapshotFileWriter.measureForReplay(view, pause, snapshot.name());
      archive.upload(snapshot, file::writeWithChecksum);
      LOG.atInfo()
          .addKeyValue("object", snapshot.name())
          .addKeyValue("total-bytes", file.sizeBytes())
          .addKeyValue("took", GoDuration.formatMillis(System.nanoTime() - startNanos))
          .log("uploaded a snapshot to the archive");
    }
  }

  /** Deletes what precedes the newest snapshot that is older than the retention window. */
  private void deleteExpired(String timeline) throws IOException {
    Instant windowStart = Instant.now().minus(config.retention());
    List<ArchiveObject> old =
        archive.list(Kind.SNAPSHOT, timeline, 0, Integer.MAX_VALUE).stream()
            .takeWhile(snapshot -> snapshot.time().isBefore(windowStart))
            .toList();
    ArchiveObject kept = last(old);
    if (kept == null) {
      return;
    }
    // Snapshots go first, so that an interruption leaves none without its segments.
    List<ArchiveObject> expired = old.subList(0, old.size() - 1);
    do {
      for (ArchiveObject object : expired) {
        archive.delete(object);
      }
      expired =
          archive.list(Kind.SEGMENT, timeline, 0, LIST_PAGE_SIZE).stream()
              .filter(segment -> segment.lastIndex() <= kept.lastIndex())
              .toList();
    } while (!expired.isEmpty() && !closed);
  }

  private static @Nullable ArchiveObject last(List<ArchiveObject> objects) {
    return objects.isEmpty() ? null : objects.get(objects.size() - 1);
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
