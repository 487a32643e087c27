package io.tidemark.member.bootstrap;

import io.tidemark.api.peerpb.DescribeClusterRequest;
import io.tidemark.api.peerpb.DescribeClusterResponse;
import io.tidemark.api.peerpb.JoinRequest;
import io.tidemark.api.peerpb.JoinResponse;
import io.tidemark.common.io.DurableFiles;
import io.tidemark.member.config.AutopilotConfig;
import io.tidemark.member.config.DirectoryIdentity;
import io.tidemark.member.config.RaftMemberConfig;
import io.tidemark.member.datadir.TimelineFile;
import io.tidemark.member.monitor.PeerProber;
import io.tidemark.member.timeline.PeerView;
import io.tidemark.member.timeline.TimelineRules;
import io.tidemark.raftcore.config.PeerInfo;
import java.io.IOException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Polls the other members and carries out the {@link AutopilotPolicy}, until a member with an empty
 * data directory has an identity.
 *
 * <p>Used once, by the starting thread. Blocks without a time limit, because a new cluster needs
 * all initial members running at the same time.
 */
final class AutopilotBootstrap {
  private static final Logger LOG = LoggerFactory.getLogger(AutopilotBootstrap.class);
  private static final Duration POLL_INTERVAL = Duration.ofMillis(250);
  private static final int MAX_ANNOUNCEMENT_POLLS = 8;

  /**
   * A member that lists no other cannot ask whether it has run before. After a power failure, the
   * members that have joined it need about this long to boot and call it.
   */
  private static final Duration SOLE_MEMBER_DELAY = Duration.ofMinutes(1);

  private final RaftMemberConfig configured;
  private final AutopilotConfig autopilot;
  private final InitialClusterClient client;
  private final SecureRandom random = new SecureRandom();
  private final ClusterBootstrap.Mode mode;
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
    this.autopilot = Objects.requireNonNull(configured.backgroundTasks().autopilot());
    this.client = client;
    this.mode = mode;
  }

  /** Returns the configuration to start the member with. */
  RaftMemberConfig run() throws IOException {
    DirectoryIdentity directory = mode.joins() ? configured.directory() : durableDirectory();
    AutopilotPolicy policy =
        new AutopilotPolicy(
            new TimelineRules(configured.clusterId(), configured.memberId(), directory),
            client.peers(),
            mode.joins());
    Duration delay = PeerProber.silenceTimeout(configured);
    if (client.peers().isEmpty() && !autopilot.stateGiven() && !mode.joins()) {
      delay = SOLE_MEMBER_DELAY;
      logStatus(
          "--initial-cluster lists no other member, so this member waits a minute for calls from a"
              + " cluster that it belonged to; set --initial-cluster-state=new to skip that");
    }
    try (BootstrapServer server =
        new BootstrapServer(configured, directory, newId, client.transport())) {
      while (true) {
        server.announce(directory, newId);
        RaftMemberConfig resolved = poll(policy, server, delay);
        if (resolved != null) {
          return resolved;
        }
        client.backOff(POLL_INTERVAL);
      }
    }
  }

  /** Stores the directory ID before a peer learns it, so that it survives a restart. */
  private DirectoryIdentity durableDirectory() throws IOException {
    Path member = configured.memberDirectory();
    DirectoryIdentity directory =
        TimelineFile.read(member)
            .filter(stored -> !stored.hasTimeline())
            .filter(stored -> stored.origin() == configured.directory().origin())
            .orElse(configured.directory());
    DurableFiles.createDirectories(member);
    TimelineFile.write(member, directory);
    return directory;
  }

  private @Nullable RaftMemberConfig poll(
      AutopilotPolicy policy, BootstrapServer server, Duration delay) throws IOException {
    List<PeerInfo> targets = new ArrayList<>(client.peers());
    targets.addAll(server.callers());
    Map<PeerInfo, DescribeClusterResponse> responses =
        client.describe(targets, DescribeClusterRequest.newBuilder().setMemberId(newId).build());
    AutopilotPolicy.Step step =
        policy.next(
            responses, server.idleTime().compareTo(delay) > 0, DirectoryIdentity::newTimeline);
    if (step.bootstrap() != null) {
      server.announce(step.bootstrap(), newId);
      awaitAnnouncement();
      return configured.withDirectory(step.bootstrap());
    }
    if (!step.join().isEmpty()) {
      return join(step.join(), policy.rules().directory());
    }
    logStatus(step.reason() + (client.failures().isEmpty() ? "" : ": " + client.failures()));
    return null;
  }

  /**
   * Gives the other members time to learn the timeline. They would otherwise wait while this member
   * has closed its peer port to restore or open its store.
   */
  private void awaitAnnouncement() throws IOException {
    for (int i = 0; i < MAX_ANNOUNCEMENT_POLLS; i++) {
      DescribeClusterRequest request = DescribeClusterRequest.getDefaultInstance();
      if (PeerView.of(client.describe(client.peers(), request, POLL_INTERVAL)).stream()
          .allMatch(view -> view.directory().hasTimeline())) {
        return;
      }
      client.backOff(POLL_INTERVAL.dividedBy(2));
    }
  }

  private @Nullable RaftMemberConfig join(List<PeerView> members, DirectoryIdentity directory)
      throws IOException {
    List<DescribeClusterResponse> responses = members.stream().map(PeerView::response).toList();
    ClusterBootstrap.requireSupportedLevel(responses);
    if (responses.stream().anyMatch(DescribeClusterResponse::getRemoved)) {
      newId = random.nextLong();
      return null;
    }
    for (DescribeClusterResponse cluster : responses) {
      if (cluster.getMembersList().stream().anyMatch(member -> member.getID() == newId)) {
        return ClusterBootstrap.joined(configured.withDirectory(directory), cluster, newId);
      }
    }
    String status = "the cluster has no leader; a majority of its members must run with their data";
    List<PeerInfo> targets = members.stream().map(PeerView::peer).toList();
    for (JoinResponse response : client.join(targets, joinRequest(members.get(0).timeline()))) {
      if (!response.getStatus().isEmpty()) {
        status = "member %x: %s".formatted(response.getMemberId(), response.getStatus());
      }
    }
    logStatus(status);
    return null;
  }

  private JoinRequest joinRequest(String timeline) {
    JoinRequest request =
        JoinRequest.newBuilder()
            .setMemberId(newId)
            .setTimeline(timeline)
            .setReadReplica(mode == ClusterBootstrap.Mode.JOIN_AS_READ_REPLICA)
            .setClusterToken(autopilot.token())
            .addAllPeerUrls(configured.initialPeerUrls())
            .build();
    return request.toBuilder().setPasswordProof(autopilot.passwordProof(request)).build();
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
