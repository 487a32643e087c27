package io.tidemark.standby.copy;

import io.tidemark.api.logpb.StandbyCommand;
import io.tidemark.standby.cluster.Backlog;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Decides how a standby gets the revisions that it lacks: with a watch or with a snapshot. Has no
 * thread, and makes no call. For one connection.
 */
final class CatchUpPolicy {
  /** What the follower does next. */
  sealed interface Action {}

  /** Follow a watch that starts at this revision. */
  record Watch(long firstRevision) implements Action {}

  /**
   * Start a watch after the source's current revision, load a snapshot, and then follow that watch.
   * It keeps the revisions that the source compacts during a long download.
   */
  record Load(String reason) implements Action {}

  /**
   * The end of the standby's history.
   *
   * @param lastEvents the changes in its last revision, or at least {@link
   *     RevisionBatcher#BATCH_EVENTS}
   * @param recentBytes the mean size of its last revisions
   * @param source the source as it was last recorded, when the standby had its revision
   */
  record Tail(long revision, int lastEvents, long recentBytes, StandbyCommand.Source source) {}

  private final long maxBacklogBytes;
  private boolean loaded;
  private @Nullable String obstacle;

  CatchUpPolicy(long maxBacklogBytes) {
    this.maxBacklogBytes = maxBacklogBytes;
  }

  /**
   * Returns the next action.
   *
   * @param tail null while the store is incomplete
   */
  Action next(@Nullable Tail tail, StandbyCommand.Source now) {
    String reason = tail == null ? "the store is incomplete" : obstacle;
    if (tail != null && reason == null && now.getTimeline().isEmpty()) {
      reason =
          new Backlog(
                  now.getRevision() - tail.revision, tail.recentBytes, size(tail.source), size(now))
              .reasonForSnapshot(maxBacklogBytes)
              .orElse(null);
    }
    loaded = reason != null;
    if (reason != null) {
      return new Load(reason);
    }
    // Starting with the last copied revision shows whether the source still has the same one.
    Tail end = Objects.requireNonNull(tail);
    return new Watch(end.revision + (end.lastEvents < RevisionBatcher.BATCH_EVENTS ? 0 : 1));
  }

  private static Backlog.Size size(StandbyCommand.Source source) {
    return new Backlog.Size(source.getRevision(), source.getSizeInUse());
  }

  /**
   * Notes that the watch of the last action has ended.
   *
   * @param advanced whether it has brought a revision
   */
  void onWatchBroken(String reason, boolean advanced) {
    // A watch from before a snapshot may have failed at a revision that the snapshot has.
    obstacle = loaded && !advanced ? null : reason;
  }
}
