package io.tidemark.member.config;

import io.tidemark.clusterconfig.MemberConfig;
import io.tidemark.clusterconfig.model.MemberLimits;
import io.tidemark.clusterconfig.model.TlsInfo;
import io.tidemark.clusterconfig.tls.TlsConfig;
import io.tidemark.clusterconfig.types.MemberIds;
import io.tidemark.clusterconfig.types.PeerUrlMatcher;
import io.tidemark.clusterconfig.types.Urls;
import io.tidemark.common.io.FileDescriptorLimits;
import io.tidemark.common.memory.MemoryBudget;
import io.tidemark.mvcc.model.MvccLimits;
import io.tidemark.raftcore.config.PeerInfo;
import io.tidemark.raftcore.config.RaftLimits;
import io.tidemark.watch.model.WatchLimits;
import java.net.URI;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/** Derives a {@link RaftMemberConfig} from a member's flags. Stateless. */
public final class RaftConfigMapper {
  private RaftConfigMapper() {}

  /** Returns the memory budget that follows from the flags and from the limits of this JVM. */
  public static MemoryBudget memoryBudget(MemberLimits limits) {
    MemoryBudget budget =
        MemoryBudget.divide(
            limits.memoryBytes() == 0 ? MemoryBudget.availableBytes() : limits.memoryBytes(),
            MemoryBudget.Heap.current().withMessageBytes(limits.maxMessageBytes()),
            MemoryBudget.maxDirectBytes());
    return limits.storeMemoryBytes() == 0
        ? budget
        : budget.withStoreBytes(limits.storeMemoryBytes());
  }

  /**
   * Returns the configuration, with the IDs that follow from {@code --initial-cluster}.
   *
   * @param peerTls the TLS configuration of peer connections; null for plaintext, and for offline
   *     work on a data directory
   */
  public static RaftMemberConfig map(
      MemberConfig config, MemoryBudget memory, @Nullable TlsConfig peerTls) {
    Map<String, List<URI>> cluster = new LinkedHashMap<>(config.bootstrap().initialCluster());
    List<URI> advertised = config.urls().advertisePeer();
    // On the first start the --initial-cluster entry is authoritative, because all initial members
    // derive the same IDs from it. On later starts the flag may omit this member or list an old
    // address.
    List<URI> listed = cluster.get(config.name());
    if (listed == null
        || (config.isInitialized()
            && !new PeerUrlMatcher(Duration.ZERO).matches(listed, advertised))) {
      cluster.put(config.name(), advertised);
    }
    String token = config.bootstrap().token();
    List<PeerInfo> initialMembers = new ArrayList<>();
    cluster.forEach((name, urls) ->
        initialMembers.add(
            new PeerInfo(MemberIds.memberId(urls, token, OptionalLong.empty()), name, urls)));
    PeerInfo self =
        initialMembers.stream()
            .filter(member -> member.name().equals(config.name()))
            .findFirst()
            .orElseThrow();
    return new RaftMemberConfig(
        MemberIds.clusterId(initialMembers.stream().map(PeerInfo::id).toList()),
        self.id(),
        DirectoryIdentity.create(new SecureRandom()),
        config.name(),
        initialMembers,
        config.urls().advertiseClient().stream().map(URI::toString).toList(),
        config.dataDir(),
        new WalConfig(config.walDir(), !config.raft().unsafeNoFsync()),
        config.urls().listenPeer(),
        peerTls,
        Duration.ofMillis(config.raft().heartbeatIntervalMillis()),
        Duration.ofMillis(config.raft().electionTimeoutMillis()),
        config.limits().warningApplyDuration(),
        memory,
        raftLimits(config, memory),
        MvccLimits.defaults(memory.heap())
            .withMemoryBytes(memory.blockCacheBytes(), memory.memtableBytes())
            .withCompactionBatches(
                config.limits().compactionBatchLimit(), config.limits().compactionSleepInterval())
            .withOpenFiles(FileDescriptorLimits.ofProcess().storeFiles()),
        WatchLimits.forHeap(
            memory.heap(),
            config.limits().maxMessageBytes(),
            config.limits().watchProgressNotifyInterval()),
        new BackgroundTasksConfig(
            config.compaction().retentionPeriod(),
            config.compaction().retentionRevisions(),
            config.corruption().compactHashCheckInterval(),
            config.corruption().checkInterval(),
            config.bootstrap().autoPromoteLearners(),
            config.bootstrap().autopilot() ? autopilot(config) : null,
            config.raft().leaderPriority()));
  }

  private static RaftLimits raftLimits(MemberConfig config, MemoryBudget memory) {
    RaftLimits limits =
        RaftLimits.defaults(memory.heap())
            .withSnapshotEntries(
                config.raft().snapshotCount(), config.raft().snapshotCatchupEntries());
    // The backup catches up from the log, and unlike for a follower, no snapshot can close a gap.
    return config.backup() == null ? limits : limits.withLongestLog();
  }

  private static AutopilotConfig autopilot(MemberConfig config) {
    TlsInfo peer = config.security().peer();
    return new AutopilotConfig(
        config.bootstrap().token(),
        config.security().rootPassword(),
        peer.trustedCaFile() != null && config.urls().listenPeer().stream().allMatch(Urls::isTls),
        config.bootstrap().stateGiven(),
        config.bootstrap().instanceId());
  }
}
