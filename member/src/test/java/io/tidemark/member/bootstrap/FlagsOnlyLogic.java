package io.tidemark.member.bootstrap;

import io.tidemark.api.etcdserverpb.Member;
import io.tidemark.api.peerpb.DescribeClusterResponse;
import io.tidemark.raftcore.config.PeerInfo;
import io.tidemark.statemachine.cluster.MemberChanges;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Autopilot as it was before timelines, when flags alone identified a cluster and a URL identified
 * a process. The simulation must find its faults.
 */
final class FlagsOnlyLogic implements BootstrapLogic {
  @Override
  public boolean accepts(SimulatedVolume sender, SimulatedVolume recipient) {
    return true;
  }

  @Override
  public void onStart(BootstrapSimulation simulation, SimulatedProcess process) {
    if (process.volume.memberId != 0) {
      process.open();
    }
  }

  @Override
  public void poll(BootstrapSimulation simulation, SimulatedProcess process) {
    Map<PeerInfo, DescribeClusterResponse> responses = new LinkedHashMap<>(process.responses);
    responses.keySet().retainAll(process.listed());
    Map<PeerInfo, DescribeClusterResponse> members = new LinkedHashMap<>();
    boolean allAgree = responses.size() == process.listed().size();
    for (Map.Entry<PeerInfo, DescribeClusterResponse> entry : responses.entrySet()) {
      PeerInfo peer = entry.getKey();
      DescribeClusterResponse response = entry.getValue();
      boolean sameCluster = response.getClusterId() == process.flagsClusterId();
      if (response.getServingMillis() > 0) {
        members.put(peer, response);
        process.mayBootstrap &=
            sameCluster
                && response.getMemberId() == peer.id()
                && process.seenBootstrapping.contains(peer);
      } else if (sameCluster) {
        process.seenBootstrapping.add(peer);
      } else {
        allAgree = false;
      }
    }
    if (!process.mustJoin && allAgree && (process.mayBootstrap || members.isEmpty())) {
      if (simulation.isUnclaimed(process)
          || responses.values().stream().anyMatch(response -> response.getMemberId() != 0)) {
        process.bootstrap();
      }
    } else if (process.mustJoin || !process.mayBootstrap) {
      join(simulation, process, members);
    }
  }

  private static void join(
      BootstrapSimulation simulation,
      SimulatedProcess process,
      Map<PeerInfo, DescribeClusterResponse> members) {
    for (Map.Entry<PeerInfo, DescribeClusterResponse> entry : members.entrySet()) {
      if (entry.getValue().getMembersList().stream()
          .anyMatch(m -> m.getID() == process.joiningId)) {
        process.joined(entry.getValue());
        return;
      }
      SimulatedProcess leader = simulation.dial(process, entry.getKey());
      if (leader == null || !simulation.raft.mayChangeMembers(leader)) {
        continue;
      }
      Member learner =
          Member.newBuilder()
              .setID(process.joiningId)
              .addAllPeerURLs(process.self.urlStrings())
              .setIsLearner(true)
              .build();
      long holder =
          leader.volume.table().stream()
              .filter(member -> member.getPeerURLsList().equals(learner.getPeerURLsList()))
              .mapToLong(Member::getID)
              .findFirst()
              .orElse(0);
      if (holder == 0) {
        simulation.proposeForAutopilot(leader, MemberChanges.add(learner, true, 4));
      } else if (holder != process.joiningId
          && holder != leader.volume.memberId
          && simulation.raft.follower(leader, holder) == null) {
        simulation.proposeForAutopilot(leader, MemberChanges.remove(holder, true));
      }
    }
  }
}
