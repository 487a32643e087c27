package io.tidemark.member.bootstrap;

import io.tidemark.api.peerpb.DescribeClusterResponse;
import io.tidemark.member.config.DirectoryIdentity;
import io.tidemark.member.timeline.PeerView;
import io.tidemark.member.timeline.TimelineRules;
import io.tidemark.raftcore.config.PeerInfo;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Decides what a member with {@code --autopilot} and an empty data directory does next. It cannot
 * know whether it has run before, so it keeps its ID from {@code --initial-cluster} only on a
 * timeline that began with this very directory. It then cannot have forgotten a vote or an
 * acknowledged entry. In every other case it asks the leader to add it under a new ID (see {@code
 * JoinCoordinator}). Immutable; performs no I/O.
 *
 * @param rules the local member, with the IDs that follow from its flags
 * @param listed the other members of {@code --initial-cluster}
 * @param mustJoin whether the member may not bootstrap a cluster
 */
record AutopilotPolicy(TimelineRules rules, List<PeerInfo> listed, boolean mustJoin) {
  private static final String ALL_EMPTY =
      "no listed member has data, but this member must join an existing cluster. Attach the"
          + " members' volumes. If they are lost: to restore a backup, set --restore-url with"
          + " --initial-cluster-state=new (Helm: restore.url); to start an empty cluster, set only"
          + " --initial-cluster-state=new (Helm: bootstrap)";

  /**
   * One of three actions.
   *
   * @param bootstrap if not null, start as an initial member with this identity
   * @param join otherwise, if not empty, ask these members of one cluster to add this member
   * @param reason otherwise, the reason to wait
   */
  record Step(@Nullable DirectoryIdentity bootstrap, List<PeerView> join, String reason) {
    static Step await(String reason) {
      return new Step(null, List.of(), reason);
    }
  }

  /**
   * Returns the next step.
   *
   * @param responses the responses of the listed members, and of the members that have called this
   *     one. The members of a cluster that has grown may not be listed, but they keep calling a
   *     member that they lost.
   * @param unclaimed whether no such call has arrived for long enough to bootstrap a cluster
   */
  Step next(
      Map<PeerInfo, DescribeClusterResponse> responses,
      boolean unclaimed,
      Supplier<String> newTimeline) {
    List<PeerView> views = PeerView.of(responses);
    List<PeerView> initial = views.stream().filter(view -> listed.contains(view.peer())).toList();
    List<PeerView> members = views.stream().filter(view -> view.directory().hasTimeline()).toList();
    for (PeerView member : members) {
      if (rules.beganWithThisDirectory(member)) {
        return new Step(rules.directory().onTimelineOf(member.directory()), List.of(), "");
      }
    }
    if (members.stream().map(PeerView::timeline).distinct().count() > 1) {
      return Step.await("the members belong to different clusters; stop those of the wrong one");
    }
    if (!members.isEmpty()) {
      return new Step(null, members, "");
    }
    if (initial.size() < listed.size()) {
      return Step.await("these members do not respond, and may have data");
    }
    if (mustJoin) {
      return Step.await(ALL_EMPTY);
    }
    TimelineRules.Decision decision = rules.agree(initial, listed.size() + 1, true, newTimeline);
    return decision.identity() == null || unclaimed
        ? new Step(decision.identity(), List.of(), decision.reason())
        : Step.await("listening for calls from a cluster that counts on this peer URL");
  }
}
