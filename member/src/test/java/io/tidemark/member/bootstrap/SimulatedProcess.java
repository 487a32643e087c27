package io.tidemark.member.bootstrap;

import io.tidemark.api.etcdserverpb.Member;
import io.tidemark.api.peerpb.DescribeClusterResponse;
import io.tidemark.raftcore.config.PeerInfo;
import java.net.URI;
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

  long flagsClusterId() {
    return initialCluster.size();
  }

  boolean isMember() {
    return volume.memberId != 0;
  }

  List<PeerInfo> listed() {
    return initialCluster.stream().filter(peer -> !peer.equals(self)).toList();
  }

  /** Writes the identity of an initial member. */
  void bootstrap() {
    volume.clusterId = flagsClusterId();
    volume.memberId = self.id();
    volume.initialMembers = initialCluster;
    responses.clear();
    probed.clear();
  }

  /** Writes the identity of a member that the responder has added. */
  void joined(DescribeClusterResponse cluster) {
    volume.clusterId = cluster.getClusterId();
    volume.memberId = joiningId;
    volume.initialMembers = PEERS.subList(0, (int) cluster.getClusterId());
    responses.clear();
    probed.clear();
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
                .setBootstrapping(volume.term == 0)
                .setRemoved(volume.knowsRemoved(subject))
                .setHasLeader(hasLeader)
                .addAllMembers(volume.table())
            : response
                .setClusterId(flagsClusterId())
                .setBootstrapping(true)
                .setJoiningId(joiningId))
        .build();
  }
}
