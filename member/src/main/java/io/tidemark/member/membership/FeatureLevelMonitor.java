package io.tidemark.member.membership;

import io.tidemark.api.tidemarkpb.MemberView;
import io.tidemark.common.concurrent.Futures;
import io.tidemark.statemachine.command.Command;
import io.tidemark.statemachine.feature.ClusterVersion;
import io.tidemark.statemachine.feature.FeatureLevel;
import io.tidemark.statemachine.feature.SupportedLevels;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * On the leader, proposes the next feature level once every voter and learner reports that it
 * supports it, and otherwise logs what prevents this. Compare etcd's {@code
 * monitorClusterVersions}.
 *
 * <p>All members are asked each time, because a member that is down may return with an older build.
 * Nothing is sent while the cluster is at the leader's highest level. Confined to the executor.
 */
public final class FeatureLevelMonitor {
  private static final Logger LOG = LoggerFactory.getLogger(FeatureLevelMonitor.class);
  private static final CompletableFuture<Void> DONE = CompletableFuture.completedFuture(null);

  private final SupportedLevels supported;
  private final Dependencies dependencies;
  private CompletableFuture<Void> lastCheck = DONE;
  private boolean lastCheckIsQueued;
  private String loggedReason = "";

  /**
   * The parts of the member that the monitor uses. Their futures never complete exceptionally.
   *
   * @param clusterVersion supplies the last applied cluster version
   * @param clusterStatus requests the current status of all members
   * @param executor the single thread on which {@link #tick} and {@link #check} are called
   */
  public record Dependencies(
      BooleanSupplier isLeader,
      Supplier<ClusterVersion> clusterVersion,
      Supplier<CompletableFuture<List<MemberView>>> clusterStatus,
      Function<Command, CompletableFuture<?>> propose,
      Executor executor) {}

  public FeatureLevelMonitor(SupportedLevels supported, Dependencies dependencies) {
    this.supported = supported;
    this.dependencies = dependencies;
  }

  /** Returns whether this member is the leader and supports a higher level than the cluster's. */
  public boolean needsTick() {
    return dependencies.isLeader.getAsBoolean()
        && supported.find(dependencies.clusterVersion.get().level().number() + 1).isPresent();
  }

  /** Starts a check, unless one is in flight. Does not block. */
  public void tick() {
    if (lastCheck.isDone()) {
      Futures.logFailure(check());
    }
  }

  /**
   * Starts a check after the one in flight, whose responses may be stale. Callers share a check
   * that has not started yet. Does not block.
   *
   * @return a future that completes when the check has ended, and its proposal has a result
   */
  public CompletableFuture<Void> check() {
    if (!lastCheckIsQueued) {
      lastCheckIsQueued = true;
      lastCheck =
          lastCheck
              .exceptionally(failure -> null)
              .thenComposeAsync(ended -> runCheck(), dependencies.executor);
    }
    return lastCheck;
  }

  private CompletableFuture<Void> runCheck() {
    lastCheckIsQueued = false;
    if (!dependencies.isLeader.getAsBoolean()) {
      return DONE;
    }
    ClusterVersion current = dependencies.clusterVersion.get();
    FeatureLevel next = supported.find(current.level().number() + 1).orElse(null);
    if (next == null) {
      return DONE;
    }
    if (current.downgrade().getEnabled()) {
      logReason(
          next,
          "a downgrade to "
              + current.downgrade().getTargetVersion()
              + " is enabled; `downgrade cancel` allows the upgrade to finish");
      return DONE;
    }
    return dependencies
        .clusterStatus
        .get()
        .thenComposeAsync(members -> raiseIfSupported(next, members), dependencies.executor);
  }

  private CompletableFuture<Void> raiseIfSupported(FeatureLevel next, List<MemberView> members) {
    String reason =
        members.stream()
            .filter(member -> member.getStatus().getMaxFeatureLevel() < next.number())
            .map(FeatureLevelMonitor::describe)
            .collect(Collectors.joining("; "));
    if (!reason.isEmpty()) {
      logReason(next, reason);
    } else if (!members.isEmpty()) {
      return dependencies
          .propose
          .apply(Command.of(m -> m.setRaiseFeatureLevel(next.toRequest())))
          .thenAccept(result -> {});
    }
    return DONE;
  }

  private static String describe(MemberView member) {
    String name = "member " + Long.toHexString(member.getMember().getID());
    return member.hasStatus()
        ? name
            + " runs Tidemark "
            + member.getStatus().getVersion()
            + ", which supports levels up to "
            + member.getStatus().getMaxFeatureLevel()
        : name + " did not respond";
  }

  private void logReason(FeatureLevel next, String reason) {
    if (!reason.equals(loggedReason)) {
      loggedReason = reason;
      LOG.atInfo()
          .addKeyValue("next-level", next.number())
          .addKeyValue("reason", reason)
          .log("not raising the feature level yet");
    }
  }
}
