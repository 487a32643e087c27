package io.tidemark.standby.promotion;

import io.tidemark.api.logpb.StandbyCommand;
import io.tidemark.api.tidemarkpb.PromoteStandbyRequest;
import io.tidemark.api.tidemarkpb.PromoteStandbyResponse;
import io.tidemark.api.tidemarkpb.VerifyStandbyResponse;
import io.tidemark.common.failpoint.Failpoint;
import io.tidemark.standby.cluster.LocalCluster;
import io.tidemark.standby.cluster.Source;
import io.tidemark.standby.cluster.SourceConnection;
import io.tidemark.standby.cluster.SourceConnector;
import io.tidemark.standby.cluster.StandbyException;
import io.tidemark.standby.copy.LeaseCopier;
import io.tidemark.standby.copy.LoadUndo;
import io.tidemark.standby.copy.Reconciler;
import io.tidemark.standby.copy.StoreVerifier;
import io.tidemark.standby.copy.UserCopier;
import io.tidemark.standby.promotion.Promotion.Action;
import io.tidemark.standby.promotion.Promotion.Event;
import io.tidemark.standby.promotion.Promotion.Mode;
import io.tidemark.statemachine.auth.AuthState;
import io.tidemark.statemachine.stamp.ClockBump;
import io.tidemark.statemachine.standby.Standby;
import java.io.IOException;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs one command of the operator, with the actions of a {@link Promotion}. For one use; blocks.
 */
public final class PromotionDriver implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(PromotionDriver.class);
  private static final Duration FORCED_DRAIN_TIMEOUT = Duration.ofSeconds(3);
  private static final String ABANDONED_LOAD =
      "a forced promotion has abandoned a load; repeat `standby promote --force`";

  private final LocalCluster local;
  private final SourceConnector connector;
  private final Runnable checkpoint;
  private final PromoteStandbyResponse.Builder response = PromoteStandbyResponse.newBuilder();
  private @Nullable SourceConnection connection;
  private long fencedNanos;

  /** The amount of a forced promotion's bump, or 0 to take the revision from the clock. */
  private long bump;

  /** The newest revision that the source is known to have. */
  private long knownRevision;

  /**
   * Creates a driver.
   *
   * @param checkpoint throws if the operator has gone; not called once the writes have stopped
   */
  public PromotionDriver(LocalCluster local, Source source, Runnable checkpoint) {
    this.local = local;
    this.connector = new SourceConnector(source, local);
    this.checkpoint = checkpoint;
  }

  private SourceConnection source() throws IOException {
    if (connection == null) {
      connection = connector.connect();
    }
    return connection;
  }

  /** Compares the keys, and brings leases, users and quotas level. */
  public VerifyStandbyResponse.Builder verify() throws IOException {
    requireFollowing();
    source().uncopiedKeys().ifPresent(StandbyException::refuse);
    VerifyStandbyResponse.Builder result = new StoreVerifier(source()).compareKeys(checkpoint);
    level(true);
    return result
        .setLeases(local.store().leases().size())
        .setUsers(local.store().authStore().state().userNames().size());
  }

  private void level(boolean allTtls) throws IOException {
    var unused = new LeaseCopier(source()).level(allTtls);
    new Reconciler(source()).levelQuotas();
    response.setUsersSkipped(!new UserCopier(source()).level());
  }

  private void requireFollowing() {
    local.obstacle().ifPresent(StandbyException::refuse);
    if (local.standby() instanceof Standby.Loading) {
      throw new StandbyException(
          "the standby is loading a snapshot of its source; wait until `standby status` shows that it follows");
    }
  }

  /**
   * Promotes the standby. This member must have caught up with its leader.
   *
   * @param reportedRevision the newest revision that the source has reported
   */
  public PromoteStandbyResponse.Builder promote(
      PromoteStandbyRequest request, long reportedRevision) throws IOException {
    bump = request.getBumpRevision();
    knownRevision = Math.max(reportedRevision, local.progress().source().getRevision());
    if (!request.getForce()) {
      requireFollowing();
      local.lackOfSpace().ifPresent(StandbyException::refuse);
      return run(Mode.PLANNED);
    }
    if (local.progress().loadedIndex() == 0) {
      throw new StandbyException(
          "the standby has not finished its first load, so it has no state of the source; wait if `standby status` shows no error, or else restore a backup");
    }
    local.corruptAlarm().ifPresent(StandbyException::refuse);
    if (bump == 0) {
      requireClock(Math.max(knownRevision, local.store().revision()));
    }
    return run(Mode.FORCED);
  }

  /** Voids every promotion so far, and lifts its fence. */
  public PromoteStandbyResponse.Builder abort() throws IOException {
    if (!local.hasLevel3()) {
      throw new StandbyException(
          "an abort needs feature level 3; run Tidemark 0.7 on every member, and end a hold with `downgrade cancel`");
    }
    AuthState copied = local.store().authStore().state();
    boolean hadUsersBehindFence = local.progress().promoting() && copied.isEnabled();
    var unused = run(Mode.ABORT);
    return response.setUsersSkipped(
        hadUsersBehindFence
            && source().release().dropsPermissionsBehindAlarm()
            && source().member().authStatus().getAuthRevision() > copied.revision());
  }

  private PromoteStandbyResponse.Builder run(Mode mode) throws IOException {
    Promotion promotion = new Promotion(mode, local.progress(), local.hasLevel3());
    boolean mayHaveBegun = local.progress().promoting();
    Action action = promotion.first();
    while (!(action instanceof Action.Finish)) {
      mayHaveBegun |= action instanceof Action.Begin || action instanceof Action.Raise;
      try {
        action = promotion.next(execute(action, mode));
      } catch (IOException | RuntimeException e) {
        if (mode == Mode.FORCED && needsSource(action)) {
          LOG.atWarn()
              .addKeyValue("error", StandbyException.describe(e))
              .log("failed to stop the writes of the source");
          action = promotion.next(new Event.SourceLost());
        } else if (mode == Mode.ABORT || mayHaveBegun) {
          throw new StandbyException(StandbyException.describe(e) + ". " + advice(mode, action));
        } else {
          throw e;
        }
      }
    }
    return response;
  }

  private void requireClock(long revision) {
    try {
      ClockBump.requireClock(
          revision, local.wallMillis(), "give --bump-revision " + ClockBump.MARGIN);
    } catch (IOException e) {
      throw new StandbyException(String.valueOf(e.getMessage()));
    }
  }

  private static boolean needsSource(Action action) {
    return action instanceof Action.Inspect
        || action instanceof Action.Lift
        || action instanceof Action.Raise
        || action instanceof Action.Drain;
  }

  private String advice(Mode mode, Action failed) {
    if (!local.isActive()) {
      return "The cluster has been promoted all the same; see `standby status`";
    }
    if (mode == Mode.ABORT) {
      return failed instanceof Action.Lift
          ? "The promotion is void, and the standby lifts its fence as soon as the source responds"
          : "The promotion may still complete, so the source stays fenced. Repeat the command";
    }
    return "The source may take no writes now. Repeat the command, or give the source its writes back with `standby promote --abort`";
  }

  private Event execute(Action action, Mode mode) throws IOException {
    switch (action) {
      case Action.Inspect(long attempt) -> {
        return hasOtherHistory()
            ? new Event.SourceLost()
            : new Event.Inspected(new Fence(source()).inspect(attempt));
      }
      case Action.Drain _ -> {
        return new Event.Drained(mode == Mode.FORCED ? drainBriefly() : drain());
      }
      case Action.Verify _ -> {
        var unused = verify();
        local.awaitRevision(source().revision());
        checkpoint.run();
      }
      case Action.Begin(long previous) ->
          local.propose(StandbyCommand.newBuilder().setBeginPromotion(previous));
      case Action.Abort _ -> {
        local.propose(StandbyCommand.newBuilder().setAbortPromotion(true));
        LOG.info("aborted the promotion");
      }
      case Action.Lift _ -> new Fence(source()).liftBefore(local.progress().attempt());
      case Action.Raise(long attempt) -> raise(attempt);
      case Action.Commit commit -> commit(commit, mode == Mode.FORCED);
      case Action.Refuse(String reason) -> StandbyException.refuse(reason);
      case Action.Finish _ -> {}
    }
    return new Event.Done();
  }

  /** Such a source is no longer the cluster that the standby replaces, so it is left alone. */
  private boolean hasOtherHistory() {
    return local.standby() instanceof Standby.Halted halted
        && !halted.reason().equals(ABANDONED_LOAD);
  }

  /** Spares both clusters the steps of an attempt whose last entry would be rejected. */
  private void requireCurrent(long attempt) {
    if (local.progress().attempt() != attempt) {
      throw new StandbyException("the promotion has been aborted");
    }
  }

  private void raise(long attempt) throws IOException {
    requireCurrent(attempt);
    fencedNanos = local.nanoTime();
    LOG.info("stopping the writes of the source");
    new Fence(source()).raise(attempt);
    Failpoint.AFTER_FENCE_SOURCE.hit();
  }

  private long drain() throws IOException {
    long revision = new StoreVerifier(source()).compareCount();
    level(false);
    return revision;
  }

  private long drainBriefly() throws IOException {
    long revision = source().revision();
    var unused = local.await(() -> local.hasReached(revision), FORCED_DRAIN_TIMEOUT);
    return revision;
  }

  private void commit(Action.Commit commit, boolean forced) {
    boolean guarded = !hasOtherHistory();
    StandbyCommand.Builder command = StandbyCommand.newBuilder();
    StandbyCommand.Promote.Builder promote =
        command.getPromoteBuilder().setAttempt(commit.attempt());
    long sourceRevision =
        forced ? Math.max(commit.sourceRevision(), knownRevision) : commit.sourceRevision();
    long revision = forced ? completeOrUndoLoad(command) : sourceRevision;
    if (forced) {
      promote.setBumpTo(
          bump == 0
              ? new ClockBump(sourceRevision, sourceRevision)
                  .target(local.store().revision(), local.wallMillis())
              : Math.addExact(Math.max(sourceRevision, local.store().revision()), bump));
    } else {
      promote.setRevision(revision);
    }
    if (local.hasLevel3()) {
      promote
          .getRecordBuilder()
          .setRevision(revision)
          .setSourceRevision(Math.max(revision, sourceRevision))
          .setTimeMillis(local.wallMillis())
          .setForced(forced)
          .setRehearsal(commit.rehearsal())
          .setGuarded(guarded);
    }
    Failpoint.BEFORE_PROMOTE_STANDBY.hit();
    local.propose(command);
    LOG.atInfo().addKeyValue("revision", local.store().revision()).log("promoted the standby");
    response
        .setRevision(revision)
        .setFenced(commit.fenced())
        .setRehearsal(commit.rehearsal())
        .setPauseMillis(forced ? 0 : Duration.ofNanos(local.nanoTime() - fencedNanos).toMillis());
  }

  /** Returns the last revision of the source that the store then has. */
  private long completeOrUndoLoad(StandbyCommand.Builder promote) {
    var unused = local.awaitWhileAdvancing(() -> !(local.standby() instanceof Standby.Loading));
    long revision = local.store().revision();
    Standby.LoadPosition load = local.standby().load();
    if (load == null) {
      return revision;
    }
    requireCurrent(promote.getPromote().getAttempt());
    if (local.standby() instanceof Standby.Loading) {
      local.propose(StandbyCommand.newBuilder().setHalt(ABANDONED_LOAD));
    }
    promote.setSequence(LoadUndo.run(local));
    return load.completeRevision();
  }

  @Override
  public void close() {
    if (connection != null) {
      connection.close();
    }
  }
}
