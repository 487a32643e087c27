package io.tidemark.member.bootstrap;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.Member;
import io.tidemark.api.peerpb.DescribeClusterRequest;
import io.tidemark.api.peerpb.JoinRequest;
import io.tidemark.clusterconfig.types.PeerUrlMatcher;
import io.tidemark.member.config.AutopilotConfig;
import io.tidemark.member.membership.JoinCoordinator;
import io.tidemark.member.membership.ReadOnlyReplicationGroup;
import io.tidemark.raftcore.config.PeerInfo;
import io.tidemark.statemachine.command.Command;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Runs the product's {@link StartupPolicy} and {@link JoinCoordinator} in the simulation, in the
 * order in which a member calls them.
 */
final class TimelineLogic implements BootstrapLogic {
  private static final AutopilotConfig AUTOPILOT = new AutopilotConfig("", null, false, true, "");

  /** The actions that the policy has chosen in all simulations that use this object. */
  final Set<StartupDecision.Action> actions = EnumSet.noneOf(StartupDecision.Action.class);

  @Override
  public boolean accepts(SimulatedVolume sender, SimulatedVolume recipient) {
    return sender.identity().hasTimeline()
        && sender.identity().timeline().equals(recipient.identity().timeline());
  }

  @Override
  public void onStart(BootstrapSimulation simulation, SimulatedProcess process) {
    poll(simulation, process);
  }

  @Override
  public void poll(BootstrapSimulation simulation, SimulatedProcess process) {
    decide(simulation, process, null);
  }

  @Override
  public void check(BootstrapSimulation simulation, SimulatedProcess member, boolean complete) {
    SimulatedVolume volume = member.volume;
    decide(
        simulation,
        member,
        new StartupPolicy.RaftState(
            volume.voters(),
            volume::knowsRemoved,
            isBootstrapping(volume),
            complete && !member.hasLeader,
            member.isLeader));
  }

  private void decide(
      BootstrapSimulation simulation,
      SimulatedProcess process,
      StartupPolicy.@Nullable RaftState raft) {
    StartupPolicy policy =
        new StartupPolicy(
            process.flags(simulation.autopilot),
            process.mustJoin ? StartupMode.JOIN : StartupMode.STATIC,
            process.force,
            simulation::newTimeline,
            () -> new PeerUrlMatcher(Duration.ZERO));
    PeerResponses peers =
        new PeerResponses(
            process.responses,
            Map.of(),
            process.rounds,
            Duration.ofHours(simulation.isUnclaimed(process) ? 1 : 0),
            simulation.subject(process));
    StartupDecision decision = policy.decide(process.volume.metadata(), peers, raft);
    actions.add(decision.action());
    carryOut(simulation, process, decision);
  }

  private static void carryOut(
      BootstrapSimulation simulation, SimulatedProcess process, StartupDecision decision) {
    SimulatedVolume volume = process.volume;
    switch (decision.action()) {
      case BOOTSTRAP -> {
        volume.directory = decision.directory();
        if (!process.isMember()) {
          assertAllWereEmpty(simulation, process);
          process.bootstrap();
        }
      }
      case JOIN -> {
        assertEquals(process.joiningId, decision.memberId());
        volume.directory = decision.directory();
        process.joined(decision.members().get(0).response());
      }
      case RESUME -> {
        assertFalse(volume.fenced, "a fenced member runs");
        if (!process.isMember()) {
          process.open();
        }
      }
      case FORCE -> {
        if (volume.last().removed.contains(volume.memberId)) {
          simulation.reject(process, "a removed member cannot be forced");
        } else {
          volume.forceNewCluster(process.self, simulation.newTimeline());
          process.open();
        }
      }
      case WAIT -> decision.members().forEach(member -> askToJoin(simulation, process, member));
      case REJOIN -> simulation.rejoin(process);
      case REFUSE -> simulation.reject(process, decision.reason());
      case FENCE -> {
        volume.fenced = true;
        simulation.reject(process, decision.reason());
      }
    }
  }

  private static void assertAllWereEmpty(BootstrapSimulation simulation, SimulatedProcess process) {
    for (PeerInfo member : simulation.autopilot ? process.initialCluster : List.<PeerInfo>of()) {
      assertEquals(
          member,
          simulation.creatorOf(process.volume.identity().initialDirectories().get(member.id())),
          "a cluster was bootstrapped without an empty directory of every listed member");
    }
  }

  private static void askToJoin(
      BootstrapSimulation simulation, SimulatedProcess process, PeerView view) {
    SimulatedProcess member = simulation.dial(process, view.peer());
    if (member != null && member.isMember()) {
      Leader leader = new Leader(simulation, member);
      JoinRequest request =
          JoinRequest.newBuilder()
              .setMemberId(process.joiningId)
              .setTimeline(view.timeline())
              .addAllPeerUrls(process.self.urlStrings())
              .build();
      new JoinCoordinator(member.volume.memberId, AUTOPILOT, leader, leader, Runnable::run)
          .join(request)
          .join();
    }
  }

  @Override
  public void onCall(
      BootstrapSimulation simulation, SimulatedProcess member, DescribeClusterRequest request) {
    rules(member.volume)
        .admit(request, member.volume.initialMembers)
        .ifPresent(changed -> member.volume.directory = changed);
    List<PeerInfo> voters = member.volume.voters();
    if (voters.size() == 1 && voters.get(0).id() == member.volume.memberId) {
      rules(member.volume)
          .checkCallerOfSoleVoter(request.getCaller(), member.self.urlStrings())
          .ifPresent(error -> simulation.reject(member, error));
    }
  }

  static boolean isBootstrapping(SimulatedVolume volume) {
    return volume.isInitialMember() && rules(volume).isBootstrapping(() -> volume.term);
  }

  static TimelineRules rules(SimulatedVolume volume) {
    return new TimelineRules(volume.clusterId, volume.memberId, volume.identity());
  }

  private record Leader(BootstrapSimulation simulation, SimulatedProcess process)
      implements JoinCoordinator.Cluster, ReadOnlyReplicationGroup {
    @Override
    public String timeline() {
      return process.volume.identity().timeline();
    }

    @Override
    public boolean isAuthEnabled() {
      return false;
    }

    @Override
    public List<Member> members() {
      return process.volume.table();
    }

    @Override
    public Set<Long> readReplicas() {
      return Set.of();
    }

    @Override
    public CompletableFuture<Long> joiningIdAt(String peerUrl) {
      SimulatedProcess reached =
          simulation.dial(process, SimulatedProcess.PEERS.get(SimulatedProcess.slot(peerUrl)));
      return completedFuture(reached == null ? 0 : reached.describe(0).getJoiningId());
    }

    @Override
    public CompletableFuture<Boolean> isActive(long memberId) {
      return completedFuture(simulation.isInContact(process, memberId));
    }

    @Override
    public CompletableFuture<Optional<EtcdError>> propose(Command change) {
      simulation.proposeForAutopilot(process, change);
      return completedFuture(Optional.empty());
    }

    @Override
    public boolean isLeaderReady() {
      return simulation.raft.mayChangeMembers(process);
    }

    @Override
    public boolean isRecentlyActive(long id) {
      return simulation.raft.follower(process, id) != null;
    }

    @Override
    public long lastIndex() {
      throw new UnsupportedOperationException();
    }

    @Override
    public boolean hasReplicated(long id, long index) {
      throw new UnsupportedOperationException();
    }

    @Override
    public boolean isCaughtUp(long id) {
      throw new UnsupportedOperationException();
    }
  }
}
