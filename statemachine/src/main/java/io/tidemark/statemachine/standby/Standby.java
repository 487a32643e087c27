package io.tidemark.statemachine.standby;

import io.tidemark.api.logpb.InternalRaftRequest.KindCase;
import io.tidemark.api.logpb.PromotionRecord;
import io.tidemark.api.logpb.StandbyCommand;
import io.tidemark.mvcc.ReadView;
import io.tidemark.statemachine.feature.CommandTraits;
import org.jspecify.annotations.Nullable;

/**
 * Whether a cluster is a standby, and how far it has come. Immutable. {@link StandbyApplier} makes
 * these transitions, and no others:
 *
 * <pre>
 * None      to Loading    a member of an empty cluster has --standby-of
 * Loading   to Following  the last part of a snapshot is applied
 * Following to Loading    the watch cannot go on
 * Loading   to Halted     the source has another history, or a forced promotion gives up the load
 * Following to Halted     the source has another history
 * Following to Promoted   a promotion, forced or not
 * Halted    to Promoted   a forced promotion
 * </pre>
 *
 * <p>A standby goes on copying during a promotion, so each active state can have an {@linkplain
 * Progress#promoting attempt in progress}.
 */
public sealed interface Standby {
  /** The state of a cluster that has never been a standby. */
  Standby NONE = new None();

  /** See {@link #NONE}. */
  record None() implements Standby {}

  /** The cluster is a standby, or has been one. */
  sealed interface Copy extends Standby {
    Progress progress();
  }

  /** The cluster is a standby, so only its source may change keys, leases and users. */
  sealed interface Active extends Copy {}

  /** A snapshot is being written, so the keys are in no state of the source. */
  record Loading(Progress progress, LoadPosition load) implements Active {}

  /** The store is that of the source at some revision. */
  record Following(Progress progress) implements Active {}

  /**
   * The standby has stopped following for good.
   *
   * @param load null unless the standby has halted in the middle of a load
   */
  record Halted(Progress progress, String reason, @Nullable LoadPosition load) implements Active {}

  /**
   * The cluster takes writes.
   *
   * @param promotion the default instance if the promotion was before feature level 3
   */
  record Promoted(Progress progress, PromotionRecord promotion) implements Copy {}

  /**
   * What every state of a standby has.
   *
   * @param sequence counts the commands that have copied revisions, so that two leaders cannot mix
   *     theirs
   * @param loadedIndex the index of the entry that ended the last load; 0 before the first
   * @param attempt numbers the attempts to promote. An attempt with a lower number is void for
   *     ever, so any member may lift its fence at any time.
   * @param promoting whether the current attempt has begun, so that its fence may be up
   * @param foreignFence whether the source had the fence of another standby when it last responded
   */
  record Progress(
      StandbyCommand.Source source,
      long sequence,
      long loadedIndex,
      long attempt,
      boolean promoting,
      boolean foreignFence) {
    Progress next() {
      return new Progress(source, sequence + 1, loadedIndex, attempt, promoting, foreignFence);
    }

    Progress with(StandbyCommand.Source changed) {
      return new Progress(changed, sequence, loadedIndex, attempt, promoting, foreignFence);
    }

    Progress loadedAt(long index) {
      return new Progress(source, sequence, index, attempt, promoting, foreignFence);
    }

    Progress withAttempt(long number, boolean inProgress) {
      return new Progress(source, sequence, loadedIndex, number, inProgress, foreignFence);
    }

    Progress withForeignFence(boolean seen) {
      return new Progress(source, sequence, loadedIndex, attempt, promoting, seen);
    }
  }

  /**
   * How far a load has come.
   *
   * @param completeRevision the last revision before the load
   * @param revision the revision that is being written
   * @param sub its next sub-revision here
   * @param sourceSub its next sub-revision in the source
   */
  record LoadPosition(long completeRevision, long revision, int sub, int sourceSub) {}

  /** Returns the state of a store. Blocks on disk I/O. */
  static Standby read(ReadView view) {
    return StandbySchema.read(view);
  }

  /** Returns the quotas of the source, as they were last copied. Blocks on disk I/O. */
  static StandbyCommand.Quotas copiedQuotas(ReadView view) {
    return StandbySchema.readQuotas(view);
  }

  /** Returns the position of an unfinished load, or null if the store has whole revisions. */
  default @Nullable LoadPosition load() {
    return null;
  }

  /** Returns whether a kind of command changes what only the source may change now. */
  default boolean rejects(KindCase kind) {
    return this instanceof Active
        && switch (CommandTraits.of(kind).subject()) {
          case KEYS, LEASE_TIMES, USERS -> true;
          case COPY, CLUSTER -> false;
        };
  }
}
