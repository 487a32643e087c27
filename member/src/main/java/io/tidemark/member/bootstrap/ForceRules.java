package io.tidemark.member.bootstrap;

import io.tidemark.api.etcdserverpb.Member;
import io.tidemark.api.peerpb.DescribeClusterResponse;
import io.tidemark.member.datadir.MemberMetadata;
import io.tidemark.raftcore.config.PeerInfo;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Decides whether the cluster that {@code --force-new-cluster} would replace is still working. The
 * fence would stop its members, which may have writes that the local one lacks.
 *
 * @param metadata the record of the local data directory
 * @param localUrls the peer URLs that the flags give the local member
 * @param views the peers that have responded, on any timeline
 */
record ForceRules(MemberMetadata metadata, List<String> localUrls, List<PeerView> views) {
  /**
   * Returns the members that the directory or a peer knows, apart from those at the local URLs. The
   * flags are not enough: they lack later members, and often list only the one that is forced.
   */
  List<PeerInfo> knownPeers() {
    return knownMembers().stream().filter(member -> !isLocal(member)).distinct().toList();
  }

  /** Returns the error if the member must not be forced. */
  Optional<String> check() {
    List<DescribeClusterResponse> cluster = onSameTimeline();
    Set<Long> running =
        cluster.stream().map(DescribeClusterResponse::getMemberId).collect(Collectors.toSet());
    // The cluster never calls a copy whose original runs elsewhere, and so never meets its fence.
    if (running.contains(metadata.fields().getMemberId())
        && knownMembers().stream().noneMatch(this::isLocal)) {
      return Optional.empty();
    }
    if (cluster.stream().anyMatch(DescribeClusterResponse::getRemoved)) {
      return Optional.of(removed(metadata.fields().getMemberId()));
    }
    for (DescribeClusterResponse peer : cluster) {
      if (peer.getHasLeader()) {
        return refusal(
            "the member at " + String.join(",", peer.getPeerUrlsList()) + " has a leader");
      }
      List<Member> voters = peer.getMembersList().stream().filter(m -> !m.getIsLearner()).toList();
      if (2 * voters.stream().filter(m -> running.contains(m.getID())).count() > voters.size()) {
        return refusal("a majority of the voters is running, and can elect a leader");
      }
    }
    return Optional.empty();
  }

  /** Returns the error for a member that was removed before it was forced. */
  static String removed(long memberId) {
    return "member %x has been permanently removed from the cluster".formatted(memberId);
  }

  private static Optional<String> refusal(String cause) {
    return Optional.of(
        ("--force-new-cluster is refused, because %s; nothing was changed. This member may lack the"
                + " latest writes. Start it without the flag, or stop the other members first")
            .formatted(cause));
  }

  private List<DescribeClusterResponse> onSameTimeline() {
    return views.stream()
        .filter(TimelineRules.of(metadata)::isOnSameTimeline)
        .map(PeerView::response)
        .toList();
  }

  private List<PeerInfo> knownMembers() {
    List<PeerInfo> members = new ArrayList<>(metadata.members());
    onSameTimeline().forEach(peer -> members.addAll(MemberMetadata.toPeers(peer.getMembersList())));
    return members;
  }

  private boolean isLocal(PeerInfo member) {
    return !Collections.disjoint(member.urlStrings(), localUrls);
  }
}
