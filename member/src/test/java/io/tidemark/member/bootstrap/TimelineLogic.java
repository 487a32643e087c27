package io.tidemark.member.bootstrap;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.Member;
import io.tidemark.api.peerpb.DescribeClusterRequest;
import io.tidemark.api.peerpb.JoinRequest;
import io.tidemark.member.config.AutopilotConfig;
import io.tidemark.member.config.DirectoryIdentity;
import io.tidemark.member.membership.JoinCoordinator;
import io.tidemark.member.membership.ReadOnlyReplicationGroup;
import io.tidemark.member.timeline.PeerView;
import io.tidemark.member.timeline.TimelineRules;
import io.tidemark.raftcore.ConfState;
import io.tidemark.raftcore.config.PeerInfo;
import io.tidemark.statemachine.cluster.MemberChange;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/**
 * Runs the product's {@link AutopilotPolicy}, {@link TimelineRules} and {@link JoinCoordinator} in
 * the simulation, in the order in which a member calls them.
 */
final class TimelineLogic implements BootstrapLogic {
  private static final AutopilotConfig AUTOPILOT = new AutopilotConfig("", null, false, true, "");

  @Override
  public boolean accepts(SimulatedVolume sender, SimulatedVolume recipient) {
    return sender.identity().hasTimeline()
        && sender.identity().timeline().equals(recipient.identity().timeline());
  }

  @Override
  public void pollWithoutIdentity(BootstrapSimulation simulation, SimulatedProcess process) {
    DirectoryIdentity directory = process.volume.identity();
    AutopilotPolicy.Step step =
        new AutopilotPolicy(
                new TimelineRules(process.flagsClusterId(), process.self.id(), directory),
                process.listed(),
                process.mustJoin)
            .next(process.responses, simulation.isUnclaimed(process), simulation::newTimeline);
    if (step.bootstrap() != null) {
      for (PeerInfo member : process.initialCluster) {
        assertEquals(
            member,
            simulation.creatorOf(step.bootstrap().initialDirectories().get(member.id())),
            "a cluster was bootstrapped without an empty directory of every listed member");
      }
      process.volume.directory = step.bootstrap();
      process.bootstrap();
      return;
    }
    for (PeerView view : step.join()) {
      if (view.response().getMembersList().stream().anyMatch(m -> m.getID() == process.joiningId)) {
        process.volume.directory = directory.onTimelineOf(view.directory());
        process.joined(view.response());
        return;
      }
      SimulatedProcess member = simulation.dial(process, view.peer());
      if (member != null && member.isMember()) {
        Leader leader = new Leader(simulation, member);
        JoinRequest request =
            JoinRequest.newBuilder()
                .setMemberId(process.joiningId)
                .setTimeline(view.timeline())
                .addAllPeerUrls(process.self.urlStrings())
                .build();
        new JoinCoordinator(member.volume.memberId, AUTOPILOT, leader, leader).join(request).join();
      }
    }
  }

  @Override
  public void check(BootstrapSimulation simulation, SimulatedProcess member) {
    SimulatedVolume volume = member.volume;
    List<PeerInfo> voters = volume.voters();
    List<PeerView> views =
        PeerView.of(member.responses).stream().filter(v -> voters.contains(v.peer())).toList();
    boolean bootstrapping = volume.isInitialMember() && volume.term == 0;
    TimelineRules.Decision decision =
        rules(volume)
            .evaluate(
                views, voters.size(), bootstrapping, simulation.autopilot, simulation::newTimeline);
    if (decision.identity() != null) {
      volume.directory = decision.identity();
    } else if (decision.fatal()) {
      simulation.reject(member, decision.reason());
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
    public CompletableFuture<Optional<EtcdError>> propose(MemberChange change) {
      simulation.proposeForAutopilot(process, change);
      return completedFuture(Optional.empty());
    }

    @Override
    public boolean isLeaderReady() {
      return simulation.raft.mayChangeMembers(process);
    }

    @Override
    public ConfState confState() {
      return new ConfState(Set.of(), Set.of(), Set.of());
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
