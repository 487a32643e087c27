package io.tidemark.member.bootstrap;

import io.tidemark.api.etcdserverpb.Member;
import io.tidemark.api.peerpb.DescribeClusterRequest;
import io.tidemark.api.peerpb.DescribeClusterResponse;
import io.tidemark.clusterconfig.types.PeerUrlMatcher;
import io.tidemark.member.config.DirectoryIdentity;
import io.tidemark.member.config.RaftMemberConfig;
import io.tidemark.member.datadir.FeatureLevelFile;
import io.tidemark.member.datadir.MemberIdentityFile;
import io.tidemark.member.datadir.MembersFile;
import io.tidemark.member.timeline.PeerView;
import io.tidemark.member.timeline.TimelineRules;
import io.tidemark.raftcore.WrongClusterException;
import io.tidemark.raftcore.config.PeerAddressMapper;
import io.tidemark.raftcore.config.PeerInfo;
import io.tidemark.raftcore.ratis.transport.TimelineHeader;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BiPredicate;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Determines the member ID, cluster ID and initial cluster at startup: from the flags for a new
 * cluster, from the peers when joining an existing one, and from the data directory on a restart.
 *
 * <p>Used once, by the starting thread. Blocks for a few seconds, or for up to a minute while no
 * peer responds to a join. With {@code --autopilot}, {@link AutopilotBootstrap} decides instead.
 *
 * <p>Compare etcd's {@code bootstrapCluster}, {@code isMemberBootstrapped} and {@code
 * ValidateClusterAndAssignIDs}.
 */
public final class ClusterBootstrap {
  private static final Logger LOG = LoggerFactory.getLogger(ClusterBootstrap.class);

  /** Covers a restart of the other members, and DNS records that appear after the pod does. */
  private static final Duration JOIN_TIMEOUT = Duration.ofMinutes(1);

  private static final Duration JOIN_BACKOFF = Duration.ofSeconds(1);

  /** How a member with an empty data directory finds its cluster, according to the flags. */
  public enum Mode {
    /** A new cluster of the members in {@code --initial-cluster}. */
    STATIC,
    /** A new cluster from a discovery service, which is not contacted at a restart. */
    DISCOVERY,
    /** An existing cluster, through the members in {@code --initial-cluster}. */
    JOIN,
    /** Like {@link #JOIN}, as a read replica. Only with {@code --autopilot}. */
    JOIN_AS_READ_REPLICA;

    /** Returns whether the member may not bootstrap a cluster. */
    public boolean joins() {
      return this == JOIN || this == JOIN_AS_READ_REPLICA;
    }
  }

  private final RaftMemberConfig configured;
  private final InitialClusterClient client;

  private ClusterBootstrap(RaftMemberConfig configured, InitialClusterClient client) {
    this.configured = configured;
    this.client = client;
  }

  /**
   * Returns the configuration to start the member with.
   *
   * @param configured the configuration from the flags; its initial cluster includes this member,
   *     and its IDs are computed as for a new cluster
   * @param mode how the member finds its cluster at its first start
   * @param addressMapper maps peer addresses to the addresses to dial
   * @throws IOException if the member cannot start; the message is etcd's where etcd has one
   */
  public static RaftMemberConfig resolveConfig(
      RaftMemberConfig configured, Mode mode, PeerAddressMapper addressMapper) throws IOException {
    Path directory = configured.memberDirectory();
    FeatureLevelFile.requireSupported(directory);
    Optional<MemberIdentityFile.Ids> storedIds = MemberIdentityFile.read(directory);
    boolean autopilot = configured.backgroundTasks().autopilot() != null;
    if (storedIds.isEmpty()) {
      try (InitialClusterClient client = new InitialClusterClient(configured, addressMapper)) {
        if (autopilot) {
          return new AutopilotBootstrap(configured, client, mode).run();
        }
        ClusterBootstrap bootstrap = new ClusterBootstrap(configured, client);
        return mode.joins() ? bootstrap.joinExistingCluster() : bootstrap.bootstrapNewCluster();
      }
    }
    RaftMemberConfig stored =
        MemberIdentityFile.storedConfig(directory, storedIds.get(), configured);
    if (autopilot) {
      try (InitialClusterClient client = new InitialClusterClient(configured, addressMapper)) {
        if (!AutopilotRestart.checkDirectory(configured, stored, client)) {
          return new AutopilotBootstrap(configured, client, mode.joins() ? mode : Mode.JOIN).run();
        }
      }
    } else {
      List<PeerInfo> members = MembersFile.open(directory, stored.initialMembers()).members();
      warnAboutIgnoredFlags(configured, stored, members, mode);
    }
    return stored;
  }

  /**
   * Returns whether another member of {@code --initial-cluster} has a leader, in a cluster that
   * this member could enter.
   */
  public static boolean isClusterRunning(
      RaftMemberConfig configured, PeerAddressMapper addressMapper) throws IOException {
    try (InitialClusterClient client = new InitialClusterClient(configured, addressMapper)) {
      return client
          .describe(client.peers(), DescribeClusterRequest.getDefaultInstance())
          .values()
          .stream()
          .filter(DescribeClusterResponse::getHasLeader)
          .anyMatch(
              response ->
                  configured.backgroundTasks().autopilot() != null
                      || response.getClusterId() == configured.clusterId());
    }
  }

  /**
   * Warns about {@code --initial-*} flags that differ from the data directory, which takes
   * precedence as in etcd.
   */
  private static void warnAboutIgnoredFlags(
      RaftMemberConfig configured, RaftMemberConfig stored, List<PeerInfo> members, Mode mode) {
    Set<URI> advertised = peerUrls(configured.initialMembers(), configured.memberId());
    Set<URI> registered = peerUrls(members, stored.memberId());
    if (!registered.isEmpty() && !registered.equals(advertised)) {
      LOG.atWarn()
          .addKeyValue("local-member-id", Long.toHexString(stored.memberId()))
          .addKeyValue("initial-advertise-peer-urls", advertised)
          .addKeyValue("stored-peer-urls", registered)
          .log(
              "--initial-advertise-peer-urls differs from the data directory and is ignored; peers"
                  + " dial the stored URLs until they are changed with `member update`");
    }
    // The IDs of a member that joined are not derived from its flags, so compare peer URLs instead.
    boolean matches =
        mode == Mode.DISCOVERY
            || configured.clusterId() == stored.clusterId()
            || (mode.joins() && peerUrls(configured.initialMembers()).equals(peerUrls(members)));
    if (!matches) {
      LOG.atWarn()
          .addKeyValue("cluster-id", Long.toHexString(stored.clusterId()))
          .addKeyValue("initial-cluster", peerUrls(configured.initialMembers()))
          .addKeyValue("stored-cluster", peerUrls(members))
          .log(
              "--initial-cluster, --initial-cluster-state or --initial-cluster-token differs from"
                  + " the data directory and is ignored");
    }
  }

  private static Set<URI> peerUrls(List<PeerInfo> members, long id) {
    return peerUrls(members.stream().filter(member -> member.id() == id).toList());
  }

  private static Set<URI> peerUrls(List<PeerInfo> members) {
    return members.stream()
        .flatMap(member -> member.peerUrls().stream())
        .collect(Collectors.toCollection(TreeSet::new));
  }

  /**
   * Returns the configuration of an initial member. Fails if a peer reports that this member was
   * removed or has started before: its log and its votes would then be lost.
   */
  private RaftMemberConfig bootstrapNewCluster() throws IOException {
    DescribeClusterRequest request =
        DescribeClusterRequest.newBuilder().setMemberId(configured.memberId()).build();
    List<PeerView> views = PeerView.of(client.describe(client.peers(), request));
    requireSupportedPeers(views.stream().map(PeerView::response).toList());
    // The running member agrees on the timeline, because its peers cannot see it before.
    TimelineRules.Decision decision =
        new TimelineRules(configured.clusterId(), configured.memberId(), configured.directory())
            .agree(
                views, configured.initialMembers().size(), false, DirectoryIdentity::newTimeline);
    if (decision.fatal()) {
      throw new WrongClusterException(decision.reason());
    }
    return configured;
  }

  private RaftMemberConfig joinExistingCluster() throws IOException {
    List<DescribeClusterResponse> responses = fetchCluster();
    PeerUrlMatcher matcher = new PeerUrlMatcher(PeerUrlMatcher.FIRST_START_TIMEOUT);
    // A peer that has just restarted may return a member list from before this member was added.
    DescribeClusterResponse cluster =
        responses.stream()
            .filter(response -> matchMembers(response, matcher).containsKey(configured.name()))
            .findFirst()
            .orElse(responses.get(0));
    Member self = findLocalMember(cluster, matcher);
    requireSupportedLevel(responses);
    return joined(configured, cluster, self.getID());
  }

  private static void requireSupportedPeers(Collection<DescribeClusterResponse> responses)
      throws IOException {
    if (!responses.stream().allMatch(DescribeClusterResponse::hasDirectory)) {
      throw new IOException(TimelineHeader.UNSUPPORTED_PEER);
    }
  }

  /**
   * Fails if this build does not support a peer's release, or the highest feature level that a peer
   * has applied.
   */
  static void requireSupportedLevel(Collection<DescribeClusterResponse> responses)
      throws IOException {
    requireSupportedPeers(responses);
    DescribeClusterResponse newest =
        Collections.max(responses, Comparator.comparing(DescribeClusterResponse::getFeatureLevel));
    if (newest.getFeatureLevel() == 0) {
      return; // The initial members have agreed on a timeline, but none has opened its store yet.
    }
    FeatureLevelFile.requireSupported(
        "join cluster " + Long.toHexString(newest.getClusterId()),
        newest.getFeatureLevel(),
        newest.getFeatureLevelRelease());
  }

  /** Returns the configuration of a member that was added to an existing cluster. */
  static RaftMemberConfig joined(
      RaftMemberConfig configured, DescribeClusterResponse cluster, long memberId) {
    LOG.atInfo()
        .addKeyValue("name", configured.name())
        .addKeyValue("cluster-id", Long.toHexString(cluster.getClusterId()))
        .addKeyValue("local-member-id", Long.toHexString(memberId))
        .log("joining an existing cluster");
    List<PeerInfo> initialMembers = new ArrayList<>();
    for (Member initialMember : cluster.getInitialMembersList()) {
      initialMembers.add(
          new PeerInfo(
              initialMember.getID(),
              Long.toHexString(initialMember.getID()),
              initialMember.getPeerURLsList().stream().map(URI::create).toList()));
    }
    return configured
        .withIdentity(cluster.getClusterId(), memberId, initialMembers)
        .withDirectory(configured.directory().onTimelineOf(DirectoryIdentity.of(cluster)));
  }

  /**
   * Requests the member list until a peer responds or the join times out. Logs each distinct
   * failure of a peer once.
   */
  private List<DescribeClusterResponse> fetchCluster() throws IOException {
    long deadline = System.nanoTime() + JOIN_TIMEOUT.toNanos();
    while (true) {
      Map<URI, String> logged = client.failures();
      List<DescribeClusterResponse> responses =
          describeFromPeers(DescribeClusterRequest.newBuilder().setLinearizable(true).build());
      if (!responses.isEmpty()) {
        return responses;
      }
      Map<URI, String> failures = client.failures();
      if (failures.isEmpty() || System.nanoTime() - deadline > 0) {
        throw new IOException(
            "cannot fetch cluster info from peer urls: could not retrieve cluster information from"
                + " the given URLs: "
                + (failures.isEmpty() ? "--initial-cluster lists no other member" : failures));
      }
      failures.forEach(
          (url, error) -> {
            if (!error.equals(logged.get(url))) {
              LOG.atWarn()
                  .addKeyValue("peer-url", url)
                  .addKeyValue("error", error)
                  .log("failed to get cluster response; retrying");
            }
          });
      client.backOff(JOIN_BACKOFF);
    }
  }

  /**
   * Finds this member in the response by its peer URLs, and checks that every other member is in
   * {@code --initial-cluster}. The "already bootstrapped" check comes first, because a lost log is
   * the most important error to report.
   */
  private Member findLocalMember(DescribeClusterResponse cluster, PeerUrlMatcher matcher)
      throws IOException {
    Map<String, Member> matched = matchMembers(cluster, matcher);
    Member self = matched.get(configured.name());
    if (self != null) {
      failIfAlreadyBootstrapped(self);
    }
    if (cluster.getMembersCount() != configured.initialMembers().size()) {
      throw peerUrlMismatch(cluster, "member count is unequal");
    }
    if (self == null || matched.size() != cluster.getMembersCount()) {
      throw peerUrlMismatch(
          cluster, "unmatched member while checking PeerURLs" + matcher.describeFailures());
    }
    return self;
  }

  /**
   * Maps the names in the initial cluster to members by peer URLs. Identical URLs are matched
   * first, so that the host name of a member that is down need not resolve.
   */
  private Map<String, Member> matchMembers(
      DescribeClusterResponse cluster, PeerUrlMatcher matcher) {
    Map<String, Member> matched = new LinkedHashMap<>();
    List<BiPredicate<List<URI>, List<URI>>> comparisons =
        List.of((a, b) -> Set.copyOf(a).equals(Set.copyOf(b)), matcher::matches);
    for (BiPredicate<List<URI>, List<URI>> comparison : comparisons) {
      for (Member member : cluster.getMembersList()) {
        List<URI> urls = member.getPeerURLsList().stream().map(URI::create).toList();
        configured.initialMembers().stream()
            .filter(entry -> !matched.containsKey(entry.name()) && !matched.containsValue(member))
            .filter(entry -> comparison.test(entry.peerUrls(), urls))
            .findFirst()
            .ifPresent(entry -> matched.put(entry.name(), member));
      }
    }
    return matched;
  }

  private static IOException peerUrlMismatch(DescribeClusterResponse cluster, String reason) {
    String members =
        cluster.getMembersList().stream()
            .map(m -> Long.toHexString(m.getID()) + "=" + String.join(",", m.getPeerURLsList()))
            .collect(Collectors.joining(" "));
    return new IOException(
        "error validating peerURLs {ClusterID:"
            + Long.toHexString(cluster.getClusterId())
            + " Members:["
            + members
            + "]}: "
            + reason);
  }

  private static void failIfAlreadyBootstrapped(Member member) throws IOException {
    if (!member.getName().isEmpty()) {
      throw new IOException(TimelineRules.alreadyBootstrapped(member.getID()));
    }
  }

  /** Returns the responses of the peers that are members of a cluster. */
  private List<DescribeClusterResponse> describeFromPeers(DescribeClusterRequest request) {
    return client.describe(client.peers(), request).values().stream()
        .filter(response -> response.getMemberId() != 0)
        .filter(response -> DirectoryIdentity.of(response).hasTimeline())
        .toList();
  }
}
