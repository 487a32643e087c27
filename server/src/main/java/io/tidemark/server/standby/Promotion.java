package io.tidemark.server.standby;

import io.grpc.StatusRuntimeException;
import io.tidemark.api.logpb.StandbyCommand;
import io.tidemark.api.tidemarkpb.PromoteStandbyResponse;
import io.tidemark.api.tidemarkpb.VerifyStandbyResponse;
import io.tidemark.common.failpoint.Failpoint;
import io.tidemark.statemachine.stamp.ClockBump;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Verifies and promotes a standby. The fence is up before the one entry that promotes, and every
 * step can be repeated, so a crash leaves at most a pause. Any member can do it. Methods block.
 *
 * @param quotaBytes the standby's storage quota; negative for none
 */
record Promotion(LocalCluster local, Source source, SourceSnapshots snapshots, long quotaBytes) {
  private static final Logger LOG = LoggerFactory.getLogger(Promotion.class);
  private static final Duration FORCED_DRAIN_TIMEOUT = Duration.ofSeconds(3);

  /**
   * Compares the keys, and brings leases and users level.
   *
   * @param checkpoint throws if the caller has gone
   */
  VerifyStandbyResponse.Builder verify(Runnable checkpoint) throws IOException {
    requireFollowing();
    try (SourceConnection connection = source.connect()) {
      return verify(connection, checkpoint);
    }
  }

  private VerifyStandbyResponse.Builder verify(SourceConnection connection, Runnable checkpoint)
      throws IOException {
    VerifyStandbyResponse.Builder result =
        new StoreVerifier(local, connection).compareKeys(checkpoint);
    level(connection, true);
    return result
        .setLeases(local.store().leases().size())
        .setUsers(local.store().authStore().state().userNames().size());
  }

  private void level(SourceConnection connection, boolean allTtls) throws IOException {
    Reconciler reconciler = new Reconciler(local);
    var unused = reconciler.levelLeases(connection, allTtls);
    reconciler.levelUsers(connection, snapshots);
  }

  private void requireFollowing() {
    local.requireNoObstacle();
    if (local.standby().isLoading()) {
      throw new StandbyException(
          "the standby is loading a snapshot of its source; wait until `standby status` shows that it follows");
    }
  }

  /**
   * Promotes the standby without losing a write.
   *
   * @param checkpoint throws if the caller has gone; not called once the writes have stopped
   */
  PromoteStandbyResponse.Builder promote(Runnable checkpoint) throws IOException {
    requireFollowing();
    long size = local.store().logicalBytes();
    if (quotaBytes >= 0 && size >= quotaBytes) {
      throw new StandbyException(
          "the standby holds %d bytes, so its quota of %d would reject every write; raise --quota-backend-bytes on its members"
              .formatted(size, quotaBytes));
    }
    try (SourceConnection connection = source.connect()) {
      Fence fence = Fence.of(local, connection);
      // Whatever grows with the store comes before the fence. If that is up, it has been done.
      if (!fence.isRaised()) {
        var unused = verify(connection, checkpoint);
        local.awaitRevision(connection.revision());
        checkpoint.run();
      }
      try {
        return switchOver(connection, fence);
      } catch (IOException | RuntimeException e) {
        throw new StandbyException(
            StandbyException.describe(e)
                + ". The source may take no writes now. Repeat the command; or, if `standby status` does not say promoted, run `etcdctl alarm disarm` on the source");
      }
    }
  }

  private PromoteStandbyResponse.Builder switchOver(SourceConnection connection, Fence fence)
      throws IOException {
    long startNanos = System.nanoTime();
    LOG.info("stopping the writes of the source");
    fence.raise();
    Failpoint.AFTER_FENCE_SOURCE.hit();
    long revision = new StoreVerifier(local, connection).compareCount();
    level(connection, false);
    if (!fence.isRaised() || connection.revision() != revision) {
      throw new StandbyException("the alarm of the source was disarmed during the promotion");
    }
    Failpoint.BEFORE_PROMOTE_STANDBY.hit();
    propose(
        StandbyCommand.newBuilder()
            .setPromote(StandbyCommand.Promote.newBuilder().setRevision(revision)));
    return PromoteStandbyResponse.newBuilder()
        .setRevision(revision)
        .setFenced(true)
        .setPauseMillis(TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startNanos));
  }

  /**
   * Promotes the standby with what it has.
   *
   * @param sourceRevision the newest revision that the source has reported
   * @param bump the amount of the bump, or 0 to take the revision from the clock
   */
  PromoteStandbyResponse.Builder force(long sourceRevision, long bump) throws IOException {
    if (local.standby().row().getLoadedIndex() == 0) {
      throw new StandbyException(
          "the standby has not finished its first load, so it has no state of the source; wait if `standby status` shows no error, or else restore a backup");
    }
    local.requireNoAlarm();
    long now = System.currentTimeMillis();
    long highest = Math.max(sourceRevision, local.store().revision());
    if (bump == 0) {
      ClockBump.requireClock(highest, now, "give --bump-revision " + ClockBump.MARGIN);
    }
    boolean fenced = !local.standby().isHalted() && tryToFence();
    StandbyCommand.Builder command = StandbyCommand.newBuilder();
    long revision;
    if (local.awaitEndOfLoad()) {
      revision = local.store().revision();
    } else {
      revision = local.standby().row().getCompleteRevision();
      if (!local.standby().isHalted()) {
        local.propose(
            StandbyCommand.newBuilder()
                .setHalt(
                    "a forced promotion has abandoned a load; repeat `standby promote --force`"));
      }
      command.setSequence(LoadUndo.run(local));
    }
    long target =
        bump == 0
            ? ClockBump.revisionAt(now)
            : Math.addExact(Math.max(highest, local.store().revision()), bump);
    propose(command.setPromote(StandbyCommand.Promote.newBuilder().setBumpTo(target)));
    return PromoteStandbyResponse.newBuilder().setRevision(revision).setFenced(fenced);
  }

  /** The source may not be lost after all. Fails only if another standby has fenced it. */
  private boolean tryToFence() {
    SourceConnection connection;
    try {
      connection = source.connect();
    } catch (IOException | StatusRuntimeException | StandbyException e) {
      return failedToFence(e);
    }
    try (connection) {
      Fence fence = Fence.of(local, connection);
      if (!fence.isRaised()) {
        fence.raise();
      }
      var unused =
          LocalCluster.await(local.whenReached(connection.revision(), FORCED_DRAIN_TIMEOUT));
      return fence.isRaised();
    } catch (StatusRuntimeException e) {
      return failedToFence(e);
    }
  }

  private static boolean failedToFence(Exception e) {
    LOG.atWarn()
        .addKeyValue("error", StandbyException.describe(e))
        .log("failed to stop the writes of the source");
    return false;
  }

  private void propose(StandbyCommand.Builder promote) {
    local.propose(promote);
    LOG.atInfo().addKeyValue("revision", local.store().revision()).log("promoted the standby");
  }
}
