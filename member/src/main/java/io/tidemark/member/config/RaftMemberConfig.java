package io.tidemark.member.config;

import io.tidemark.api.etcdserverpb.Member;
import io.tidemark.clusterconfig.tls.TlsConfig;
import io.tidemark.common.memory.MemoryBudget;
import io.tidemark.mvcc.model.MvccLimits;
import io.tidemark.raftcore.config.PeerInfo;
import io.tidemark.raftcore.config.RaftLimits;
import io.tidemark.raftcore.config.RaftNodeConfig;
import io.tidemark.statemachine.cluster.InitialCluster;
import io.tidemark.watch.model.WatchLimits;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The configuration of a {@code RaftMember}.
 *
 * @param clusterId the cluster ID
 * @param memberId the ID of this member
 * @param directory the identity of the data directory at the start; a running member has the
 *     current one in its {@code MetadataFile}
 * @param name the name of this member
 * @param initialMembers the initial cluster; a member that is not listed joins an existing cluster
 * @param clientUrls the advertised client URLs
 * @param dataDirectory the data directory, used by this member only
 * @param wal the location and durability of the Raft log
 * @param listenPeerUrls the peer URLs to listen on: at least one, either all TCP or all Unix
 *     sockets; port 0 selects a free port
 * @param peerTls the TLS configuration for peer URLs with a TLS scheme, or null if no files are
 *     given; it must have a certificate if a listen URL uses TLS
 * @param heartbeatInterval how often the leader sends heartbeats and checks its quorum
 * @param electionTimeout the minimum time that a follower waits for the leader before it campaigns
 * @param slowApplyThreshold entries that take longer than this to apply are logged
 * @param memory the memory budget, from which the limits below were derived
 * @param limits the limits of the Raft log and the write path
 * @param mvccLimits the limits of the MVCC store
 * @param watchLimits the limits of the watchable store
 * @param backgroundTasks the leader's periodic tasks
 */
public record RaftMemberConfig(
    long clusterId,
    long memberId,
    DirectoryIdentity directory,
    String name,
    List<PeerInfo> initialMembers,
    List<String> clientUrls,
    Path dataDirectory,
    WalConfig wal,
    List<URI> listenPeerUrls,
    @Nullable TlsConfig peerTls,
    Duration heartbeatInterval,
    Duration electionTimeout,
    Duration slowApplyThreshold,
    MemoryBudget memory,
    RaftLimits limits,
    MvccLimits mvccLimits,
    WatchLimits watchLimits,
    BackgroundTasksConfig backgroundTasks) {
  /** How often a running member probes each peer. */
  public static final Duration PROBE_INTERVAL = Duration.ofSeconds(1);

  public RaftMemberConfig {
    initialMembers = List.copyOf(initialMembers);
    clientUrls = List.copyOf(clientUrls);
    listenPeerUrls = List.copyOf(listenPeerUrls);
  }

  /** Returns whether this member belongs to the initial cluster, as opposed to joining later. */
  public boolean isInitialMember() {
    return initialMembers.stream().anyMatch(initialMember -> initialMember.id() == memberId);
  }

  /** Returns the peer URLs of this member in the initial cluster, sorted. */
  public List<String> initialPeerUrls() {
    return initialMembers.stream()
        .filter(member -> member.id() == memberId)
        .flatMap(member -> member.urlStrings().stream())
        .sorted()
        .toList();
  }

  /** Returns the subdirectory of the data directory that holds all files of the member. */
  public Path memberDirectory() {
    return dataDirectory.resolve("member");
  }

  /** Returns the part of this configuration that concerns the replicated log. */
  public RaftNodeConfig nodeConfig() {
    return new RaftNodeConfig(
        clusterId,
        memberId,
        memberDirectory(),
        wal.fsync(),
        listenPeerUrls,
        heartbeatInterval,
        electionTimeout,
        limits,
        memory.heap());
  }

  /** Returns a copy with another cluster ID, member ID and initial cluster. */
  public RaftMemberConfig withIdentity(
      long newClusterId, long newMemberId, List<PeerInfo> newInitialMembers) {
    return copy(newClusterId, newMemberId, directory, newInitialMembers);
  }

  /** Returns a copy with another identity of the data directory. */
  public RaftMemberConfig withDirectory(DirectoryIdentity newDirectory) {
    return copy(clusterId, memberId, newDirectory, initialMembers);
  }

  private RaftMemberConfig copy(
      long newClusterId,
      long newMemberId,
      DirectoryIdentity newDirectory,
      List<PeerInfo> newInitialMembers) {
    return new RaftMemberConfig(
        newClusterId,
        newMemberId,
        newDirectory,
        name,
        newInitialMembers,
        clientUrls,
        dataDirectory,
        wal,
        listenPeerUrls,
        peerTls,
        heartbeatInterval,
        electionTimeout,
        slowApplyThreshold,
        memory,
        limits,
        mvccLimits,
        watchLimits,
        backgroundTasks);
  }

  /** Returns the request timeout: 5 s plus two election timeouts, as in etcd. */
  public Duration requestTimeout() {
    return Duration.ofSeconds(5).plus(electionTimeout.multipliedBy(2));
  }

  /** Returns the time within which a running member is expected to have probed each peer. */
  public Duration silenceTimeout() {
    return Collections.max(List.of(PROBE_INTERVAL, electionTimeout)).multipliedBy(3);
  }

  /** Returns the value of {@code --instance-id}, or an empty string. */
  public String instanceId() {
    AutopilotConfig autopilot = backgroundTasks.autopilot();
    return autopilot == null ? "" : autopilot.instanceId();
  }

  /** Returns the cluster ID and the initial members, as the state machine records them. */
  public InitialCluster initialCluster() {
    return new InitialCluster(
        clusterId,
        initialMembers.stream()
            .map(peer -> Member.newBuilder().setID(peer.id()).addAllPeerURLs(peer.urlStrings()))
            .map(Member.Builder::build)
            .toList());
  }
}
