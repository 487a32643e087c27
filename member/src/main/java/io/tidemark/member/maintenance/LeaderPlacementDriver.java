package io.tidemark.member.maintenance;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.tidemark.api.peerpb.DescribeClusterResponse;
import io.tidemark.common.concurrent.Futures;
import io.tidemark.member.config.RaftMemberConfig;
import io.tidemark.member.context.MemberContext;
import io.tidemark.member.membership.MembershipManager;
import io.tidemark.member.monitor.PeerProber;
import io.tidemark.raftcore.PeerIds;
import io.tidemark.raftcore.config.PeerInfo;
import io.tidemark.raftcore.node.ReplicatedLog;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Gives {@link LeaderPlacement} its inputs, and starts its transfers. Thread-safe; never blocks.
 */
public final class LeaderPlacementDriver {
  private static final Logger LOG = LoggerFactory.getLogger(LeaderPlacementDriver.class);

  /** For how many election timeouts the choice of an operator stands. */
  private static final int MANUAL_PAUSE = 600;

  private final RaftMemberConfig config;
  private final ReplicatedLog log;
  private final MembershipManager membership;
  private final PeerProber prober;
  private volatile long pausedUntilNanos = System.nanoTime();

  @GuardedBy("this")
  private final LeaderPlacement placement;

  /** A voter keeps up if it has all that was committed at the previous tick. */
  @GuardedBy("this")
  private long previousCommitIndex;

  LeaderPlacementDriver(MemberContext context, MembershipManager membership, PeerProber prober) {
    this.config = context.config();
    this.log = context.log();
    this.membership = membership;
    this.prober = prober;
    this.placement =
        new LeaderPlacement(
            config.memberId(), config.backgroundTasks().leaderPriority(), config.electionTimeout());
  }

  /** Records that an operator moves the leadership away from this member. */
  public void onManualMove() {
    pausedUntilNanos = System.nanoTime() + config.electionTimeout().toNanos() * MANUAL_PAUSE;
  }

  /** Returns the fields of a probe's response that a leader needs. */
  public DescribeClusterResponse describe() {
    return DescribeClusterResponse.newBuilder()
        .setLeaderPriority(config.backgroundTasks().leaderPriority())
        .setMovedLeader(System.nanoTime() - pausedUntilNanos < 0)
        .build();
  }

  synchronized void onLeaderEvent() {
    String leader = log.leadership().leader();
    placement.onLeader(leader == null ? 0 : PeerIds.memberId(leader), System.nanoTime());
  }

  /** Must be called after each round of probes. */
  public synchronized void tick() {
    onLeaderEvent();
    placement.choose(voters(), System.nanoTime()).ifPresent(this::transferTo);
    previousCommitIndex = log.entries().commitIndex();
  }

  @GuardedBy("this")
  private List<LeaderPlacement.Voter> voters() {
    if (log.leadership().readyLeaderTerm() < 0
        || describe().getMovedLeader()
        || membership.peerIds().stream().anyMatch(id -> prober.response(id).getMovedLeader())) {
      return List.of();
    }
    Map<String, Long> matchIndexes = log.group().matchIndexes();
    List<LeaderPlacement.Voter> voters = new ArrayList<>();
    for (PeerInfo voter : membership.voters()) {
      DescribeClusterResponse response = prober.response(voter.id());
      boolean keepsUp =
          matchIndexes.getOrDefault(PeerIds.of(voter.id()), -1L) >= previousCommitIndex;
      voters.add(
          new LeaderPlacement.Voter(
              voter.id(),
              response.getLeaderPriority(),
              keepsUp && response.getServingMillis() > 0));
    }
    return voters;
  }

  private void transferTo(long id) {
    Futures.logFailure(
        log.leadership()
            .transferTo(id, config.requestTimeout())
            .thenAccept(result ->
                LOG.atInfo()
                    .addKeyValue("transferee-member-id", PeerIds.of(id))
                    .addKeyValue("result", result)
                    .log("tried to hand leadership to a voter of higher priority")));
  }
}
