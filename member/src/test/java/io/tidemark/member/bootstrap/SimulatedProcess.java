package io.tidemark.member.bootstrap;

import io.tidemark.api.etcdserverpb.Member;
import io.tidemark.api.peerpb.DescribeClusterResponse;
import io.tidemark.common.memory.MemoryBudget;
import io.tidemark.member.config.AutopilotConfig;
import io.tidemark.member.config.BackgroundTasksConfig;
import io.tidemark.member.config.RaftMemberConfig;
import io.tidemark.member.config.WalConfig;
import io.tidemark.mvcc.model.MvccLimits;
import io.tidemark.raftcore.config.PeerInfo;
import io.tidemark.raftcore.config.RaftLimits;
import io.tidemark.watch.model.WatchLimits;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;

/** One run of a member's process, with its flags and everything that a crash discards. */
final class SimulatedProcess {
  /** The members that flags can name. Their IDs follow from their URLs, as real ones do. */
  static final List<PeerInfo> PEERS =
      IntStream.range(0, 5)
          .mapToObj(
              i -> new PeerInfo(i + 1, "m" + i, List.of(URI.create("http://m" + i + ":2380"))))
          .toList();

  private static final RaftLimits RAFT_LIMITS = RaftLimits.defaults();
  private static final MvccLimits MVCC_LIMITS = MvccLimits.defaults();
  private static final WatchLimits WATCH_LIMITS = WatchLimits.forHeap(MemoryBudget.DEFAULT.heap());

  final int host;
  final PeerInfo self;
  final List<PeerInfo> initialCluster;
  final boolean mustJoin;
  final SimulatedVolume volume;
  final Map<PeerInfo, DescribeClusterResponse> responses = new LinkedHashMap<>();
  final Set<PeerInfo> probed = new LinkedHashSet<>();
  final Set<PeerInfo> callers = new LinkedHashSet<>();
  final Set<PeerInfo> seenBootstrapping = new LinkedHashSet<>();
  boolean mayBootstrap = true;
  long joiningId;
  String instanceId = "";
  boolean force;
  int rounds;
  private boolean opened;
  boolean isLeader;
  boolean hasLeader;
  int lastCallStep;

  SimulatedProcess(int host, int slot, int size, boolean mustJoin, SimulatedVolume volume) {
    this.host = host;
    this.self = PEERS.get(slot);
    this.initialCluster = PEERS.subList(0, size);
    this.mustJoin = mustJoin;
    this.volume = volume;
  }

  static int slot(String url) {
    return url.charAt("http://m".length()) - '0';
  }

  static int slot(PeerInfo peer) {
    return slot(peer.peerUrls().get(0).toString());
  }

  static PeerInfo peer(Member member) {
    PeerInfo listed = PEERS.get(slot(member.getPeerURLs(0)));
    return new PeerInfo(member.getID(), listed.name(), listed.peerUrls());
  }

  /** Returns the configuration that the flags of this process give. */
  RaftMemberConfig flags(boolean autopilot) {
    return new RaftMemberConfig(
        flagsClusterId(),
        self.id(),
        volume.identity(),
        self.name(),
        initialCluster,
        List.of(),
        Path.of(self.name()),
        WalConfig.DEFAULTS,
        self.peerUrls(),
        null,
        Duration.ofMillis(100),
        Duration.ofSeconds(1),
        Duration.ZERO,
        MemoryBudget.DEFAULT,
        RAFT_LIMITS,
        MVCC_LIMITS,
        WATCH_LIMITS,
        autopilot
            ? new BackgroundTasksConfig(
                Duration.ZERO,
                0,
                Duration.ZERO,
                Duration.ZERO,
                true,
                new AutopilotConfig("", null, false, true, instanceId),
                0)
            : BackgroundTasksConfig.NONE);
  }

  long flagsClusterId() {
    return initialCluster.size();
  }

  /** Returns whether the process has opened its directory, and takes part in Raft. */
  boolean isMember() {
    return opened;
  }

  void open() {
    opened = true;
    responses.clear();
    probed.clear();
  }

  List<PeerInfo> listed() {
    return initialCluster.stream().filter(peer -> !peer.equals(self)).toList();
  }

  /** Writes the identity of an initial member. */
  void bootstrap() {
    volume.clusterId = flagsClusterId();
    volume.memberId = self.id();
    volume.initialMembers = initialCluster;
    volume.instanceId = instanceId;
    open();
  }

  /** Writes the identity of a member that the responder has added. */
  void joined(DescribeClusterResponse cluster) {
    volume.clusterId = cluster.getClusterId();
    volume.memberId = joiningId;
    volume.initialMembers = PEERS.subList(0, (int) cluster.getClusterId());
    volume.instanceId = instanceId;
    open();
  }

  DescribeClusterResponse describe(long subject) {
    DescribeClusterResponse.Builder response =
        DescribeClusterResponse.newBuilder()
            .setDirectory(volume.identity().toProto())
            .addAllPeerUrls(self.urlStrings());
    return (isMember()
            ? response
                .setClusterId(volume.clusterId)
                .setMemberId(volume.memberId)
                .setServingMillis(volume.term)
                .setRemoved(volume.knowsRemoved(subject))
                .setHasLeader(hasLeader)
                .addAllMembers(volume.table())
            : response.setClusterId(flagsClusterId()).setJoiningId(joiningId))
        .build();
  }
}
