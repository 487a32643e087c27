package io.tidemark.raftcore.config;

import io.tidemark.api.etcdserverpb.Member;
import io.tidemark.clusterconfig.tls.TlsConfig;
import io.tidemark.clusterconfig.types.Urls;
import io.tidemark.mvcc.model.MvccLimits;
import io.tidemark.statemachine.member.InitialCluster;
import io.tidemark.watch.model.WatchLimits;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Everything a member needs to start.
 *
 * @param clusterId id of the cluster
 * @param memberId id of this member
 * @param name name of this member
 * @param initialMembers the members that the cluster began with; a member that isn't among them
 *     joins
 * @param clientUrls URLs that this member announces to clients
 * @param dataDirectory directory of this member alone
 * @param wal where and how the Raft log is written
 * @param listenPeerUrls where other members may connect: at least one, all of one scheme; port 0 =
 *     any free one
 * @param peerTls TLS between members, all of them; null for plain text
 * @param heartbeatInterval how often a leader sends heartbeats and checks its quorum
 * @param electionTimeout how long a follower waits for the leader before it campaigns, at least
 * @param slowApplyThreshold applying an entry for longer than this is logged
 * @param limits sizes of log and write path
 * @param mvccLimits sizes of the store
 * @param watchLimits sizes of the watch store
 * @param backgroundTasks what a member does of its own accord
 */
public record RaftMemberConfig(
    long clusterId,
    long memberId,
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
    RaftLimits limits,
    MvccLimits mvccLimits,
    WatchLimits watchLimits,
    BackgroundTasksConfig backgroundTasks) {
  public RaftMemberConfig {
    initialMembers = List.copyOf(initialMembers);
    clientUrls = List.copyOf(clientUrls);
    listenPeerUrls = List.copyOf(listenPeerUrls);
  }

  /** Whether this member is a founder; any other one joins. */
  public boolean isInitialMember() {
    return initialMembers.stream().anyMatch(initialMember -> initialMember.id() == memberId);
  }

  /** Whether this member listens for peers on Unix domain sockets instead of TCP. */
  public boolean listensOnUnixSockets() {
    return Urls.isUnix(listenPeerUrls.get(0));
  }

  /** The same as another member, in a cluster that was founded by others. */
  public RaftMemberConfig withIdentity(
      long newClusterId, long newMemberId, List<PeerInfo> newInitialMembers) {
    return new RaftMemberConfig(
        newClusterId,
        newMemberId,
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
        limits,
        mvccLimits,
        watchLimits,
        backgroundTasks);
  }

  /** Longest wait of a request: 5 s and two election timeouts. */
  public Duration requestTimeout() {
    return Duration.ofSeconds(5).plus(electionTimeout.multipliedBy(2));
  }

  /** Returns the cluster ID and the initial members, as the state machine records them. */
  public InitialCluster initialCluster() {
    return initialCluster(clusterId, initialMembers);
  }

  /** Returns the state machine's record of a cluster with these initial members. */
  public static InitialCluster initialCluster(long clusterId, List<PeerInfo> initialMembers) {
    return new InitialCluster(
        clusterId,
        initialMembers.stream()
            .map(
                initialMember ->
                    Member.newBuilder()
                        .setID(initialMember.id())
                        .addAllPeerURLs(
                            initialMember.peerUrls().stream().map(URI::toString).toList())
                        .build())
            .toList());
  }
}
