package io.tidemark.raftcore.bootstrap;

import io.tidemark.api.peerpb.DescribeClusterRequest;
import io.tidemark.api.peerpb.DescribeClusterResponse;
import io.tidemark.api.peerpb.JoinRequest;
import io.tidemark.api.peerpb.JoinResponse;
import io.tidemark.raftcore.config.PeerInfo;
import io.tidemark.raftcore.config.RaftMemberConfig;
import java.io.IOException;
import java.net.URI;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides how a member with {@code --autopilot} and an empty data directory gets its identity. It
 * cannot know whether it has run before, so it keeps its ID from {@code --initial-cluster} only if
 * every other initial member shows that no election had begun when this process started. It then
 * cannot have forgotten a vote or an acknowledged entry. In every other case it asks the leader to
 * add it under a new ID (see {@code JoinCoordinator}).
 *
 * <p>Used once, by the starting thread. Blocks without a time limit, because a new cluster needs
 * all initial members running at the same time. Writes nothing.
 */
final class AutopilotBootstrap {
  private static final Logger LOG = LoggerFactory.getLogger(AutopilotBootstrap.class);
  private static final Duration POLL_INTERVAL = Duration.ofMillis(250);
  private static final int IDLE_ELECTION_TIMEOUTS = 3;

  /** Delays a restart while a peer is unreachable, so it is short. */
  private static final Duration CLUSTER_CHECK_TIMEOUT = Duration.ofMillis(1500);

  private final RaftMemberConfig configured;
  private final InitialClusterClient client;
  private final SecureRandom random = new SecureRandom();

  /** The peers that this process has seen before their first election. */
  private final Set<PeerInfo> seenBootstrapping = new HashSet<>();

  private final boolean mustJoin;
  private final boolean readReplica;
  private boolean mayBootstrap = true;
  private long newId = random.nextLong();
  private String loggedStatus = "";

  /**
   * Creates the procedure.
   *
   * @param mode whether the flags forbid bootstrapping a cluster, and ask for a read replica
   */
  AutopilotBootstrap(
      RaftMemberConfig configured, InitialClusterClient client, ClusterBootstrap.Mode mode) {
    this.configured = configured;
    this.client = client;
    this.mustJoin = mode.joins();
    this.readReplica = mode == ClusterBootstrap.Mode.JOIN_AS_READ_REPLICA;
  }

  /**
   * Fails if a majority of the listed members belong to another cluster than the data directory.
   * The member would otherwise wait for a leader forever.
   */
  static void requireSameCluster(RaftMemberConfig stored, InitialClusterClient client)
      throws IOException {
    List<Long> clusterIds =
        client
            .describe(DescribeClusterRequest.getDefaultInstance(), CLUSTER_CHECK_TIMEOUT)
            .values()
            .stream()
            .filter(response -> !response.getBootstrapping())
            .map(DescribeClusterResponse::getClusterId)
            .toList();
    for (long id : clusterIds) {
      if (id != stored.clusterId()
          && 2 * Collections.frequency(clusterIds, id) > client.peers().size() + 1) {
        throw new IOException(
            ("data directory %s belongs to cluster %x, but the members in --initial-cluster belong to"
                    + " cluster %x; nothing was changed. Attach the right volume, or use an empty"
                    + " directory to join that cluster.")
                .formatted(stored.dataDirectory(), stored.clusterId(), id));
      }
    }
  }

  /** Returns the configuration to start the member with. */
  RaftMemberConfig run() throws IOException {
    if (client.peers().isEmpty() && mustJoin) {
      throw new IOException("cannot join a cluster: --initial-cluster lists no other member");
    }
    try (BootstrapServer server = new BootstrapServer(configured, client.transport())) {
      RaftMemberConfig resolved;
      while ((resolved = poll(server)) == null) {
        client.backOff(POLL_INTERVAL);
      }
      return resolved;
    }
  }

  private @Nullable RaftMemberConfig poll(BootstrapServer server) throws IOException {
    Map<PeerInfo, DescribeClusterResponse> responses =
        client.describe(DescribeClusterRequest.newBuilder().setMemberId(newId).build());
    Map<PeerInfo, DescribeClusterResponse> members = new LinkedHashMap<>();
    List<String> otherFlags = new ArrayList<>();
    responses.forEach(
        (peer, response) -> {
          boolean sameCluster = response.getClusterId() == configured.clusterId();
          if (!response.getBootstrapping()) {
            members.put(peer, response);
            // The others may hold their first election while this member is still polling.
            mayBootstrap &=
                sameCluster
                    && response.getMemberId() == peer.id()
                    && seenBootstrapping.contains(peer);
          } else if (sameCluster) {
            seenBootstrapping.add(peer);
          } else {
            otherFlags.add(peer.name());
          }
        });
    boolean allAgree = otherFlags.isEmpty() && responses.size() == client.peers().size();
    if (!mustJoin && allAgree && (mayBootstrap || members.isEmpty())) {
      return isFree(server, responses.values()) ? configured : null;
    }
    if ((mustJoin || !mayBootstrap) && !members.isEmpty()) {
      return join(members);
    }
    if (responses.size() < client.peers().size()) {
      logStatus("these members do not respond, and may have data: " + client.failures());
    } else if (otherFlags.isEmpty()) {
      logStatus("no listed member has data, but this member must join an existing cluster");
    } else {
      logStatus(
          "these members have another --initial-cluster or --initial-cluster-token: " + otherFlags);
    }
    return null;
  }

  /**
   * Returns whether no cluster counts on this peer URL. The members of a cluster that has grown may
   * be missing from {@code --initial-cluster}, but they keep calling a member that they lost.
   */
  private boolean isFree(BootstrapServer server, Collection<DescribeClusterResponse> responses) {
    // A listed peer that has an identity made this check, and its own calls would defeat ours.
    if (responses.stream().anyMatch(response -> response.getMemberId() != 0)
        || server
                .idleTime()
                .compareTo(configured.electionTimeout().multipliedBy(IDLE_ELECTION_TIMEOUTS))
            > 0) {
      return true;
    }
    if (server.wasCalledByMember()) {
      logStatus("members of a cluster call this peer URL; list them in --initial-cluster");
    }
    return false;
  }

  private @Nullable RaftMemberConfig join(Map<PeerInfo, DescribeClusterResponse> members)
      throws IOException {
    if (members.values().stream().map(DescribeClusterResponse::getClusterId).distinct().count()
        > 1) {
      logStatus("the members in --initial-cluster belong to different clusters");
      return null;
    }
    ClusterBootstrap.requireSupportedLevel(members.values());
    if (members.values().stream().anyMatch(DescribeClusterResponse::getRemoved)) {
      newId = random.nextLong();
    }
    String status = "the cluster has no leader; a majority of its members must run with their data";
    for (JoinResponse response : client.join(members.keySet(), joinRequest())) {
      if (response.getAdded()) {
        // A member that has just started may not know the initial members yet.
        for (DescribeClusterResponse cluster : members.values()) {
          if (cluster.getMembersList().stream().anyMatch(member -> member.getID() == newId)) {
            return ClusterBootstrap.joined(configured, cluster, newId);
          }
        }
        return null;
      }
      status = response.getStatus().isEmpty() ? status : response.getStatus();
    }
    logStatus(status);
    return null;
  }

  private JoinRequest joinRequest() {
    return JoinRequest.newBuilder()
        .setMemberId(newId)
        .setReadReplica(readReplica)
        .setClusterToken(Objects.requireNonNull(configured.backgroundTasks().joinToken()))
        .addAllPeerUrls(
            configured.initialMembers().stream()
                .filter(member -> member.id() == configured.memberId())
                .flatMap(member -> member.peerUrls().stream().map(URI::toString))
                .sorted()
                .toList())
        .build();
  }

  private void logStatus(String status) {
    if (!status.equals(loggedStatus)) {
      loggedStatus = status;
      LOG.atInfo()
          .addKeyValue("name", configured.name())
          .addKeyValue("reason", status)
          .log("data directory is empty; waiting to bootstrap or join the cluster");
    }
  }
}
