package io.tidemark.server;

import io.tidemark.clusterconfig.MemberConfig;
import io.tidemark.clusterconfig.model.MemberUrls;
import io.tidemark.clusterconfig.model.TlsInfo;
import io.tidemark.clusterconfig.tls.TlsConfig;
import io.tidemark.clusterconfig.types.MemberIds;
import io.tidemark.clusterconfig.types.PeerUrlMatcher;
import io.tidemark.clusterconfig.types.Urls;
import io.tidemark.mvcc.model.MvccLimits;
import io.tidemark.raftcore.config.BackgroundTasksConfig;
import io.tidemark.raftcore.config.FileDescriptorLimits;
import io.tidemark.raftcore.config.PeerInfo;
import io.tidemark.raftcore.config.RaftLimits;
import io.tidemark.raftcore.config.RaftMemberConfig;
import io.tidemark.raftcore.config.WalConfig;
import io.tidemark.server.service.auth.AuthenticationManager;
import io.tidemark.server.transport.HttpAccessPolicy;
import io.tidemark.server.transport.TransportConfig;
import io.tidemark.server.transport.TransportLimits;
import io.tidemark.server.transport.tls.SelfSignedCertificates;
import io.tidemark.watch.model.WatchLimits;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Derives the configuration of each component from a {@link MemberConfig}. Stateless. */
final class MemberConfigMapper {
  /**
   * etcd's allowance for gRPC overhead on top of the maximum request size ({@code
   * grpcOverheadBytes}).
   */
  static final int MESSAGE_OVERHEAD_BYTES = 512 * 1024;

  private MemberConfigMapper() {}

  static RaftMemberConfig raftConfig(MemberConfig config) {
    return raftConfig(config, peerTls(config));
  }

  /** Returns a Raft configuration without peer TLS, for offline work on a data directory. */
  static RaftMemberConfig offlineRaftConfig(MemberConfig config) {
    return raftConfig(config, null);
  }

  private static RaftMemberConfig raftConfig(MemberConfig config, @Nullable TlsConfig peerTls) {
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
    cluster.forEach(
        (name, urls) ->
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
        RaftLimits.defaults(config.limits().maxRequestBytes())
            .withSnapshotEntries(config.raft().snapshotCount()),
        MvccLimits.defaults()
            .withMemoryBytes(config.limits().storeMemoryBytes())
            .withCompactionBatches(
                config.limits().compactionBatchLimit(), config.limits().compactionSleepInterval())
            .withOpenFiles(FileDescriptorLimits.ofProcess().storeFiles()),
        WatchLimits.defaults()
            .withFragmentBytes(maxMessageBytes(config))
            .withProgressInterval(config.limits().watchProgressNotifyInterval()),
        new BackgroundTasksConfig(
            config.compaction().retentionPeriod(),
            config.compaction().retentionRevisions(),
            config.corruption().compactHashCheckInterval(),
            config.corruption().checkInterval(),
            config.bootstrap().autoPromoteLearners()));
  }

  static TransportConfig transportConfig(MemberConfig config) {
    MemberUrls urls = config.urls();
    // As in etcd, the TLS files need not exist if no URL uses TLS.
    boolean usesTls =
        Stream.of(urls.listenClient(), urls.listenClientHttp(), urls.listenMetrics())
            .flatMap(List::stream)
            .anyMatch(Urls::isTls);
    return new TransportConfig(
        config.name(),
        config.urls().listenClient(),
        config.urls().listenClientHttp(),
        usesTls ? tls(config.security().client(), clientFixturesDir(config), config) : null,
        maxMessageBytes(config),
        (int) Math.min(Integer.MAX_VALUE, config.limits().maxConcurrentStreams()),
        new TransportConfig.Keepalive(
            config.keepalive().minTime(),
            config.keepalive().interval(),
            config.keepalive().timeout()),
        TransportConfig.Timeouts.defaults(),
        TransportLimits.forProcess(
            maxMessageBytes(config),
            RaftLimits.defaults(config.limits().maxRequestBytes()).queueBytes()),
        HttpAccessPolicy.of(config.http().cors(), config.http().hostWhitelist()));
  }

  static AuthenticationManager.Config authConfig(MemberConfig config) {
    return new AuthenticationManager.Config(
        config.security().authToken(),
        config.security().authTokenTtl(),
        config.security().bcryptCost(),
        config.security().client().clientCertAuth());
  }

  static int maxMessageBytes(MemberConfig config) {
    return (int)
        Math.min(
            Integer.MAX_VALUE, (long) config.limits().maxRequestBytes() + MESSAGE_OVERHEAD_BYTES);
  }

  private static @Nullable TlsConfig tls(TlsInfo files, Path selfSignedDir, MemberConfig config) {
    if (!files.enabled()) {
      return null;
    }
    TlsInfo effective =
        files.autoTls()
            ? files.withCertificate(
                SelfSignedCertificates.certificateFile(selfSignedDir),
                SelfSignedCertificates.keyFile(selfSignedDir))
            : files;
    return TlsConfig.of(effective, config.security());
  }

  /** Returns the directory of the self-signed certificate for client connections. */
  static Path clientFixturesDir(MemberConfig config) {
    return config.dataDir().resolve("fixtures/client");
  }

  /** Returns the directory of the self-signed certificate for peer connections. */
  static Path peerFixturesDir(MemberConfig config) {
    return config.dataDir().resolve("fixtures/peer");
  }

  /**
   * Returns the peer TLS configuration, or null for plaintext. All members use one peer transport,
   * so all peer URLs must have the same scheme.
   *
   * @throws IllegalArgumentException if the schemes differ
   */
  private static @Nullable TlsConfig peerTls(MemberConfig config) {
    String scheme = config.urls().listenPeer().get(0).getScheme();
    List<URI> urls = new ArrayList<>(config.urls().listenPeer());
    if (!config.isInitialized()) {
      config.bootstrap().initialCluster().values().forEach(urls::addAll);
    }
    urls.stream()
        .filter(url -> !scheme.equals(url.getScheme()))
        .findFirst()
        .ifPresent(
            url -> {
              throw new IllegalArgumentException(
                  "peer URLs must all have the same scheme: "
                      + config.urls().listenPeer().get(0)
                      + ", "
                      + url);
            });
    return Urls.isTls(urls.get(0))
        ? tls(config.security().peer(), peerFixturesDir(config), config)
        : null;
  }
}
