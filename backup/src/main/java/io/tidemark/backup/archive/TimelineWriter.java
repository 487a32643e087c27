package io.tidemark.backup.archive;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.tidemark.backup.archive.ArchiveObject.Kind;
import io.tidemark.backup.archive.ArchiveObject.State;
import io.tidemark.member.read.ReadBarrierResult;
import io.tidemark.mvcc.ReadView;
import io.tidemark.statemachine.stamp.LogDigest;
import java.io.IOException;
import java.time.Instant;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Appends consecutive segments of a leader's log to one timeline. They are restorable once a
 * snapshot leads to them.
 *
 * <p>Thread-safe: this object's lock is held during an upload. The methods block on I/O.
 */
final class TimelineWriter {
  private static final int LOOK_BACK_ENTRIES = 1000;

  private final Archive archive;
  private final BackupSource member;
  private final String timeline;

  /** The value of {@link System#nanoTime} at which the elapsed time of the timeline was 0. */
  private final long originNanos;

  private final Start start;

  /** The object that the next segment continues. Unless it was continued, it was never uploaded. */
  private volatile ArchiveObject tail;

  /** The last segment whose upload began, which the store may have even if that failed. */
  @GuardedBy("this")
  private @Nullable ArchiveObject attempted;

  /** How a writer relates to the objects that the cluster has archived before. */
  enum Start {
    /** There are none. */
    FIRST,
    /** It continues them. */
    CONTINUED,
    /** They are from this history, but the entries after them have been purged. */
    AFTER_GAP,
    /** They are from another history, or the log no longer has the entries to tell. */
    NEW_TIMELINE
  }

  private TimelineWriter(
      Archive archive,
      BackupSource member,
      String timeline,
      long elapsedMillis,
      Start start,
      @Nullable ArchiveObject continued) {
    this.archive = archive;
    this.member = member;
    this.timeline = timeline;
    this.originNanos = System.nanoTime() - TimeUnit.MILLISECONDS.toNanos(elapsedMillis);
    this.start = start;
    this.tail = continued != null ? continued : describeCurrentState();
  }

  private ArchiveObject describeCurrentState() {
    try (ReadView view = member.store().view()) {
      return describe(
          Kind.SNAPSHOT, State.NONE, Instant.ofEpochMilli(System.currentTimeMillis()), view);
    }
  }

  /**
   * Continues the cluster's last timeline if that ends with a state of this member's history, and
   * otherwise begins a new one. An earlier one is never continued, because the writes in the later
   * ones have then been lost. The timelines of a cluster are its own ID, and that ID with a dot and
   * a number from 2 on.
   */
  static TimelineWriter open(Archive archive, BackupSource member) throws IOException {
    String id = member.status().timeline();
    int count =
        archive.timelines().stream()
            .filter(timeline -> Archive.clusterOf(timeline).equals(id))
            .mapToInt(Archive::numberOf)
            .max()
            .orElse(0);
    while (newestObject(archive, member, Archive.timeline(id, count + 1)) != null) {
      count++; // its first snapshot is not complete
    }
    ArchiveObject newest =
        count == 0 ? null : newestObject(archive, member, Archive.timeline(id, count));
    if (newest != null && isInHistory(member, newest.end())) {
      return new TimelineWriter(
          archive, member, newest.timeline(), newest.elapsedMillis(), Start.CONTINUED, newest);
    }
    Start start = count == 0 ? Start.FIRST : Start.NEW_TIMELINE;
    return new TimelineWriter(archive, member, Archive.timeline(id, count + 1), 0, start, null);
  }

  /** Stores list only forwards, so this looks ever further back instead of listing all segments. */
  private static @Nullable ArchiveObject newestObject(
      Archive archive, BackupSource member, String timeline) {
    Optional<ArchiveObject> snapshot =
        archive.list(Kind.SNAPSHOT, timeline, 0).stream().max(ArchiveObject.OLDEST_FIRST);
    Optional<ArchiveObject> segment = Optional.empty();
    long from = appliedIndex(member);
    for (long distance = LOOK_BACK_ENTRIES; segment.isEmpty() && from >= 0; distance *= 16) {
      from -= distance;
      segment =
          archive.list(Kind.SEGMENT, timeline, Math.max(0, from)).stream()
              .max(ArchiveObject.OLDEST_FIRST);
    }
    return Stream.concat(snapshot.stream(), segment.stream())
        .max(ArchiveObject.OLDEST_FIRST)
        .orElse(null);
  }

  /** Returns whether the log proves that this member's store was once in a state. */
  private static boolean isInHistory(BackupSource member, State state) throws IOException {
    // A leader that has been deposed without noticing finds the segments of its successor.
    if (state.index() > appliedIndex(member)
        && member.reads().readBarrier().join() instanceof ReadBarrierResult.Failed) {
      throw new IOException("the archive has later entries, and no quorum confirms this leader");
    }
    long index;
    long checksum;
    try (ReadView view = member.store().view()) {
      index = view.applied().index();
      checksum = LogDigest.load(view).checksum();
    }
    if (!hasEntriesAfter(member, state.index())) {
      return false;
    }
    for (; index > state.index(); index--) {
      checksum -= LogDigest.checksumOf(index, member.log().get(index).commands());
    }
    return State.of(index, checksum).equals(state);
  }

  private static boolean hasEntriesAfter(BackupSource member, long index) {
    return index >= appliedIndex(member) || member.log().contains(index + 1);
  }

  private static long appliedIndex(BackupSource member) {
    try (ReadView view = member.store().view()) {
      return view.applied().index();
    }
  }

  /**
   * Looks for segments of other writers and for purged entries, and returns the writer with which
   * the backup goes on. That is this one if there are neither.
   */
  synchronized TimelineWriter resume() throws IOException {
    Listing.Cursor segments = archive.list(Kind.SEGMENT, timeline, tail.lastIndex()).after("");
    for (ArchiveObject segment = segments.poll(); segment != null; segment = segments.poll()) {
      if (attempted != null && segment.name().equals(attempted.name())) {
        tail = attempted;
      } else if (!segment.end().equals(tail.end())) {
        return open(archive, member);
      }
    }
    return hasEntriesAfter(member, tail.lastIndex())
        ? this
        : new TimelineWriter(archive, member, timeline, elapsedMillis(), Start.AFTER_GAP, null);
  }

  /**
   * Uploads the entries that have been applied since the last call, and returns a view after them.
   */
  synchronized ReadView append() throws IOException {
    ReadView view = member.store().view();
    try {
      if (view.applied().index() > tail.lastIndex()) {
        ArchiveObject segment = describe(Kind.SEGMENT, tail.end(), tail.time(), view);
        attempted = segment;
        archive.upload(segment, out -> SegmentCodec.write(segment, member.log()::get, out));
        tail = segment;
      }
      return view;
    } catch (IOException | RuntimeException e) {
      view.close();
      throw e;
    }
  }

  /** Describes the snapshot of a view that {@link #append} has returned. */
  ArchiveObject snapshotOf(ReadView view) {
    return describe(Kind.SNAPSHOT, State.NONE, tail.time(), view);
  }

  /** The default time is for a cluster in which no entry has had a time yet. */
  private ArchiveObject describe(Kind kind, State from, Instant defaultTime, ReadView view) {
    LogDigest digest = LogDigest.load(view);
    return new ArchiveObject(
        kind,
        timeline,
        from,
        State.of(view.applied().index(), digest.checksum()),
        view.revision(),
        digest.timeMillis() == 0 ? defaultTime : Instant.ofEpochMilli(digest.timeMillis()),
        kind == Kind.SNAPSHOT || digest.orderedIndex() <= from.index(),
        elapsedMillis(),
        archive.currentKeyId(),
        0,
        "");
  }

  /** Returns the present on the scale of {@link ArchiveObject#elapsedMillis}. */
  long elapsedMillis() {
    return TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - originNanos);
  }

  String timeline() {
    return timeline;
  }

  Start start() {
    return start;
  }

  /** Returns the state up to which the entries have been uploaded. */
  State end() {
    return tail.end();
  }
}
