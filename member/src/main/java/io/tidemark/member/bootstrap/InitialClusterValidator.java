package io.tidemark.member.bootstrap;

import io.tidemark.api.etcdserverpb.Member;
import io.tidemark.api.peerpb.DescribeClusterResponse;
import io.tidemark.clusterconfig.types.PeerUrlMatcher;
import io.tidemark.member.config.DirectoryIdentity;
import io.tidemark.member.config.RaftMemberConfig;
import java.net.URI;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiPredicate;
import java.util.stream.Collectors;

/**
 * Compares {@code --initial-cluster} with the members of an existing cluster, as etcd's {@code
 * ValidateClusterAndAssignIDs} does. Not thread-safe; the matcher may block on DNS.
 */
record InitialClusterValidator(RaftMemberConfig flags, PeerUrlMatcher matcher) {
  /**
   * Finds this member by its peer URLs, and checks that every other member is listed. The "already
   * bootstrapped" check comes first, because a lost log is the most important error to report.
   *
   * @param members the members that have responded; not empty
   */
  StartupDecision join(DirectoryIdentity directory, List<PeerView> members) {
    // A peer that has just restarted may return a member list from before this member was added.
    PeerView member =
        members.stream()
            .filter(view -> matchMembers(view.response()).containsKey(flags.name()))
            .findFirst()
            .orElse(members.get(0));
    DescribeClusterResponse cluster = member.response();
    Map<String, Member> matched = matchMembers(cluster);
    Member self = matched.get(flags.name());
    if (self != null && !self.getName().isEmpty()) {
      return StartupDecision.refuse(TimelineRules.alreadyBootstrapped(self.getID()));
    }
    if (cluster.getMembersCount() != flags.initialMembers().size()) {
      return peerUrlMismatch(cluster, "member count is unequal");
    }
    if (self == null || matched.size() != cluster.getMembersCount()) {
      return peerUrlMismatch(
          cluster, "unmatched member while checking PeerURLs" + matcher.describeFailures());
    }
    return StartupDecision.join(directory, self.getID(), member);
  }

  /**
   * Maps the names in the initial cluster to members by peer URLs. Identical URLs are matched
   * first, so that the host name of a member that is down need not resolve.
   */
  private Map<String, Member> matchMembers(DescribeClusterResponse cluster) {
    Map<String, Member> matched = new LinkedHashMap<>();
    List<BiPredicate<List<URI>, List<URI>>> comparisons =
        List.of((a, b) -> Set.copyOf(a).equals(Set.copyOf(b)), matcher::matches);
    for (BiPredicate<List<URI>, List<URI>> comparison : comparisons) {
      for (Member member : cluster.getMembersList()) {
        List<URI> urls = member.getPeerURLsList().stream().map(URI::create).toList();
        flags.initialMembers().stream()
            .filter(entry -> !matched.containsKey(entry.name()) && !matched.containsValue(member))
            .filter(entry -> comparison.test(entry.peerUrls(), urls))
            .findFirst()
            .ifPresent(entry -> matched.put(entry.name(), member));
      }
    }
    return matched;
  }

  private static StartupDecision peerUrlMismatch(DescribeClusterResponse cluster, String reason) {
    String members =
        cluster.getMembersList().stream()
            .map(m -> Long.toHexString(m.getID()) + "=" + String.join(",", m.getPeerURLsList()))
            .collect(Collectors.joining(" "));
    return StartupDecision.refuse(
        "error validating peerURLs {ClusterID:"
            + Long.toHexString(cluster.getClusterId())
            + " Members:["
            + members
            + "]}: "
            + reason
            + "; add this member with \"member add\" first, and start it with the --initial-cluster that this command prints");
  }
}
