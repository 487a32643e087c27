package io.tidemark.member.bootstrap;

import io.tidemark.api.peerpb.DescribeClusterRequest;
import io.tidemark.api.peerpb.DescribeClusterResponse;
import io.tidemark.api.peerpb.JoinRequest;
import io.tidemark.api.peerpb.JoinResponse;
import io.tidemark.clusterconfig.model.RevisionBump;
import io.tidemark.common.io.DurableFiles;
import io.tidemark.member.config.AutopilotConfig;
import io.tidemark.member.config.DirectoryIdentity;
import io.tidemark.member.config.RaftMemberConfig;
import io.tidemark.member.datadir.MemberMetadata;
import io.tidemark.member.datadir.MetadataFile;
import io.tidemark.raftcore.config.PeerAddressMapper;
import io.tidemark.raftcore.config.PeerInfo;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Polls the peers and carries out the decisions of the {@link StartupPolicy}, until a member can
 * open its data directory or has refused to start.
 *
 * <p>Used once, by the starting thread. Blocks for a few seconds, or for up to a minute while no
 * peer responds to a join. With {@code --autopilot} and an empty directory it has no time limit,
 * because a new cluster needs all initial members running at the same time.
 */
public final class ClusterBootstrap implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(ClusterBootstrap.class);
  private static final Duration POLL_INTERVAL = Duration.ofMillis(250);
  private static final int MAX_ANNOUNCEMENT_POLLS = 8;

  /** Delays a restart while a peer is unreachable, so it is short. */
  private static final Duration RESTART_TIMEOUT = Duration.ofMillis(1500);

  private final RaftMemberConfig flags;
  private final Path directory;
  private final InitialClusterClient client;
  private final long startNanos = System.nanoTime();
  private StartupPolicy policy;
  private MemberMetadata metadata;
  private @Nullable BootstrapServer server;
  private String loggedReason = "";

  /** The ID under which a member with {@code --autopilot} asks to be added. */
  private long newId = new SecureRandom().nextLong();

  private ClusterBootstrap(StartupPolicy policy, PeerAddressMapper addressMapper)
      throws IOException {
    this.policy = policy;
    this.flags = policy.flags();
    this.directory = flags.memberDirectory();
    // The ID of an empty directory counts only as long as it is to receive the same backup.
    this.metadata =
        MetadataFile.read(directory)
            .filter(stored ->
                stored.hasMember() || stored.directory().origin() == flags.directory().origin())
            .orElse(MemberMetadata.empty(flags.directory()));
    this.client = new InitialClusterClient(flags, addressMapper);
  }

  /**
   * Returns the configuration to start the member with.
   *
   * @param flags the configuration from the flags; its initial cluster includes this member, and
   *     its IDs are computed as for a new cluster
   * @param mode how the member finds its cluster at its first start
   * @param force whether {@code --force-new-cluster} is set; it has no effect on an empty directory
   * @param bumpRevision how far a forced member raises its revision
   * @param addressMapper maps peer addresses to the addresses to dial
   * @throws IOException if the member cannot start; the message is etcd's where etcd has one
   */
  public static RaftMemberConfig resolveConfig(
      RaftMemberConfig flags,
      StartupMode mode,
      boolean force,
      RevisionBump bumpRevision,
      PeerAddressMapper addressMapper)
      throws IOException {
    try (ClusterBootstrap bootstrap =
        new ClusterBootstrap(new StartupPolicy(flags, mode, force), addressMapper)) {
      return bootstrap.run(bumpRevision);
    }
  }

  /**
   * Returns whether another member of {@code --initial-cluster} has a leader, in a cluster that
   * this member could enter. The member then needs no backup.
   */
  public static boolean isClusterRunning(RaftMemberConfig flags, PeerAddressMapper addressMapper)
      throws IOException {
    StartupPolicy policy = new StartupPolicy(flags, StartupMode.STATIC, false);
    try (InitialClusterClient client = new InitialClusterClient(flags, addressMapper)) {
      DescribeClusterRequest request = DescribeClusterRequest.getDefaultInstance();
      return client
          .describe(policy.listedPeers(), request, InitialClusterClient.RPC_TIMEOUT)
          .values()
          .stream()
          .filter(DescribeClusterResponse::getHasLeader)
          .anyMatch(peer -> policy.hasAutopilot() || peer.getClusterId() == flags.clusterId());
    }
  }

  private RaftMemberConfig run(RevisionBump bumpRevision) throws IOException {
    PeerResponses peers = PeerResponses.NONE;
    while (true) {
      StartupDecision decision = policy.decide(metadata, peers, null);
      switch (decision.action()) {
        case BOOTSTRAP -> {
          return bootstrap(Objects.requireNonNull(decision.directory()));
        }
        case JOIN -> {
          return join(decision);
        }
        case RESUME -> {
          return resume();
        }
        case FORCE -> {
          requireNoUnresponsivePeer();
          return ForceNewCluster.apply(flags, metadata, bumpRevision);
        }
        case REFUSE, FENCE -> {
          Files.deleteIfExists(directory.resolve(MetadataFile.PENDING_NAME)); // leaves it empty
          throw new IOException(decision.reason());
        }
        case REJOIN -> {
          startOver();
          peers = PeerResponses.NONE;
        }
        case WAIT -> {
          if (peers.rounds() > 0) {
            logWait(decision.members().isEmpty() ? decision.reason() : askToJoin(decision));
            client.backOff(POLL_INTERVAL);
          }
          peers = poll(peers);
        }
      }
    }
  }

  /** Such a peer may have a leader, and the fence would stop it once the two can talk. */
  private void requireNoUnresponsivePeer() throws IOException {
    Optional<URI> url = client.findUnresponsiveProcess();
    if (url.isPresent()) {
      throw new IOException(
          ("--force-new-cluster is refused, because a process listens at the peer URL %s, but does"
                  + " not tell whether it has a leader (%s); nothing was changed. Give this member"
                  + " its usual peer TLS flags, or stop that process or block its port first")
              .formatted(url.get(), client.failures().get(url.get())));
    }
  }

  private PeerResponses poll(PeerResponses previous) throws IOException {
    int round = previous.rounds() + 1;
    List<PeerInfo> targets = new ArrayList<>(policy.targets(metadata, previous));
    long subject = metadata.hasMember() ? metadata.fields().getMemberId() : flags.memberId();
    boolean empty = !metadata.hasMember();
    if (empty && policy.hasAutopilot()) {
      targets.addAll(listen().callers());
      subject = newId;
    }
    DescribeClusterRequest request =
        DescribeClusterRequest.newBuilder()
            .setMemberId(subject)
            // A member that an operator has just added must see that addition.
            .setLinearizable(empty && policy.mode().joins() && !policy.hasAutopilot())
            .build();
    Map<PeerInfo, DescribeClusterResponse> responses =
        client.describe(
            targets,
            request,
            empty || round > 1 ? InitialClusterClient.RPC_TIMEOUT : RESTART_TIMEOUT);
    Duration elapsed =
        server == null ? Duration.ofNanos(System.nanoTime() - startNanos) : server.idleTime();
    return new PeerResponses(responses, client.failures(), round, elapsed, subject);
  }

  /**
   * Serves the peer URLs, so that the others can tell a member without data from one that is down.
   */
  private BootstrapServer listen() throws IOException {
    if (server == null) {
      if (!policy.mode().joins()) {
        // A peer may begin a timeline with this directory's ID, so it must survive a restart.
        MetadataFile.write(DurableFiles.createDirectories(directory), metadata);
      }
      server = new BootstrapServer(flags, metadata.directory(), newId, client.transport());
    }
    return server;
  }

  private RaftMemberConfig bootstrap(DirectoryIdentity identity) throws IOException {
    if (server != null) {
      // The others would otherwise wait while this member has closed its peer port to restore or
      // open its store.
      server.announce(identity, newId);
      DescribeClusterRequest request = DescribeClusterRequest.getDefaultInstance();
      for (int i = 0; i < MAX_ANNOUNCEMENT_POLLS; i++) {
        if (PeerView.of(client.describe(policy.listedPeers(), request, POLL_INTERVAL)).stream()
            .noneMatch(view -> view.timeline().isEmpty())) {
          break;
        }
        client.backOff(POLL_INTERVAL.dividedBy(2));
      }
    }
    return flags.withDirectory(identity);
  }

  private RaftMemberConfig join(StartupDecision decision) {
    DescribeClusterResponse cluster = decision.members().get(0).response();
    LOG.atInfo()
        .addKeyValue("name", flags.name())
        .addKeyValue("cluster-id", Long.toHexString(cluster.getClusterId()))
        .addKeyValue("local-member-id", Long.toHexString(decision.memberId()))
        .log("joining an existing cluster");
    return flags
        .withIdentity(
            cluster.getClusterId(),
            decision.memberId(),
            MemberMetadata.toPeers(cluster.getInitialMembersList()))
        .withDirectory(Objects.requireNonNull(decision.directory()));
  }

  /** Asks the members to add this one, and returns what it is waiting for. */
  private String askToJoin(StartupDecision decision) throws IOException {
    AutopilotConfig autopilot = Objects.requireNonNull(flags.backgroundTasks().autopilot());
    JoinRequest.Builder request =
        JoinRequest.newBuilder()
            .setMemberId(newId)
            .setTimeline(decision.members().get(0).timeline())
            .setReadReplica(policy.mode() == StartupMode.JOIN_AS_READ_REPLICA)
            .setClusterToken(autopilot.token())
            .addAllPeerUrls(flags.initialPeerUrls());
    request.setPasswordProof(autopilot.passwordProof(request.build()));
    String reason = decision.reason();
    List<PeerInfo> targets = decision.members().stream().map(PeerView::peer).toList();
    for (JoinResponse response : client.join(targets, request.build())) {
      if (!response.getStatus().isEmpty()) {
        reason = "member %x: %s".formatted(response.getMemberId(), response.getStatus());
      }
    }
    return reason;
  }

  private void startOver() throws IOException {
    if (metadata.hasMember()) {
      String id = Long.toHexString(metadata.fields().getMemberId());
      Path aside = directory.resolveSibling("member.removed-" + id);
      DurableFiles.move(directory, aside);
      LOG.atWarn()
          .addKeyValue("removed-member-id", id)
          .addKeyValue("path", aside)
          .log(
              "set the data of a removed member aside; delete it once this member has joined again");
      metadata = MemberMetadata.empty(flags.directory());
      policy =
          new StartupPolicy(flags, policy.mode().joins() ? policy.mode() : StartupMode.JOIN, false);
    }
    newId = new SecureRandom().nextLong();
    listen().announce(metadata.directory(), newId);
  }

  private void logWait(String reason) {
    if (reason.equals(loggedReason)) {
      return;
    }
    loggedReason = reason;
    if (metadata.hasMember()) {
      LOG.info("too few peers responded to the check of the data directory; retrying once");
    } else if (policy.hasAutopilot()) {
      LOG.atInfo()
          .addKeyValue("name", flags.name())
          .addKeyValue("reason", reason)
          .log("data directory is empty; waiting to bootstrap or join the cluster");
    } else {
      LOG.atWarn().addKeyValue("error", reason).log("failed to get cluster response; retrying");
    }
  }

  private RaftMemberConfig resume() {
    RaftMemberConfig stored = metadata.override(flags);
    if (!policy.hasAutopilot()) {
      warnAboutIgnoredFlags(stored);
    }
    return stored;
  }

  /**
   * Warns about {@code --initial-*} flags that differ from the data directory, which takes
   * precedence as in etcd.
   */
  private void warnAboutIgnoredFlags(RaftMemberConfig stored) {
    List<PeerInfo> members = metadata.members();
    Set<URI> advertised = peerUrls(flags.initialMembers(), flags.memberId());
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
        policy.mode() == StartupMode.DISCOVERY
            || flags.clusterId() == stored.clusterId()
            || (policy.mode().joins()
                && peerUrls(flags.initialMembers()).equals(peerUrls(members)));
    if (!matches) {
      LOG.atWarn()
          .addKeyValue("cluster-id", Long.toHexString(stored.clusterId()))
          .addKeyValue("initial-cluster", peerUrls(flags.initialMembers()))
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

  @Override
  public void close() {
    if (server != null) {
      server.close();
    }
    client.close();
  }
}
