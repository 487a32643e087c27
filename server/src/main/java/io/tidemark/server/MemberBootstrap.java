package io.tidemark.server;

import io.tidemark.backup.archive.MemberRestore;
import io.tidemark.clusterconfig.DiscoveryConfig;
import io.tidemark.clusterconfig.MemberConfig;
import io.tidemark.clusterconfig.model.BootstrapConfig;
import io.tidemark.clusterconfig.types.Urls;
import io.tidemark.member.bootstrap.ClusterBootstrap;
import io.tidemark.member.bootstrap.StartupMode;
import io.tidemark.member.config.MemberEnvironment;
import io.tidemark.member.config.RaftMemberConfig;
import io.tidemark.member.maintenance.BackgroundTasks;
import io.tidemark.server.discovery.Discovery;
import io.tidemark.server.discovery.SrvDiscovery;
import io.tidemark.server.transport.SelfSignedCertificates;
import java.io.IOException;
import java.net.URI;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The steps of a start that decide which cluster a member belongs to, and with what data. All
 * block.
 */
final class MemberBootstrap {
  private static final Logger LOG = LoggerFactory.getLogger(MemberBootstrap.class);

  private MemberBootstrap() {}

  /**
   * Validates the data directory, and completes the configuration. With discovery, blocks until all
   * members have registered.
   */
  static MemberConfig prepare(MemberConfig initialConfig) throws IOException {
    DataDirValidator.validate(initialConfig);
    MemberConfig config = discover(initialConfig);
    ensureSelfSignedCertificates(config);
    return config;
  }

  /**
   * Resolves the initial cluster through the discovery service, if configured. Runs before anything
   * is written, so a failure leaves the data directory unchanged.
   */
  private static MemberConfig discover(MemberConfig config) throws IOException {
    DiscoveryConfig discovery = config.discovery();
    if (!config.bootstrap().srvDomain().isEmpty() && !config.isInitialized()) {
      return config.withInitialCluster(SrvDiscovery.resolve(config));
    }
    if (discovery == null) {
      return config;
    }
    if (config.isInitialized()) {
      LOG.atWarn()
          .addKeyValue("data-dir", config.dataDir())
          .log("discovery token is ignored since cluster already initialized");
      return config;
    }
    return config.withInitialCluster(
        Discovery.join(discovery, config.name(), config.urls().advertisePeer()));
  }

  private static void ensureSelfSignedCertificates(MemberConfig config) throws IOException {
    int years = config.security().selfSignedCertValidityYears();
    if (config.security().client().autoTls()) {
      SelfSignedCertificates.generateIfAbsent(
          MemberConfigMapper.clientFixturesDir(config),
          hosts(config.urls().listenClient(), config.urls().listenClientHttp()),
          years);
    }
    if (config.security().peer().autoTls()) {
      SelfSignedCertificates.generateIfAbsent(
          MemberConfigMapper.peerFixturesDir(config),
          hosts(config.urls().listenPeer(), List.of()),
          years);
    }
  }

  private static List<String> hosts(List<URI> urls, List<URI> moreUrls) {
    return Stream.concat(urls.stream(), moreUrls.stream())
        .map(Urls::serverName)
        .distinct()
        .toList();
  }

  /**
   * Resolves the member and cluster IDs, and runs the restore of {@code --restore-url}. May wait
   * for the other members: for a few seconds, or for a minute if none responds to a join.
   */
  static RaftMemberConfig resolve(
      MemberConfig config, RaftMemberConfig configured, MemberEnvironment environment)
      throws IOException {
    // A member that finds a running cluster gets its data from the leader.
    MemberRestore restore =
        config.restore() == null
                || config.isInitialized()
                || bootstrapMode(config).joins()
                || ClusterBootstrap.isClusterRunning(configured, environment.addressMapper())
            ? null
            : MemberRestore.plan(config.restore());
    RaftMemberConfig raftConfig =
        resolveIds(
            config, restore == null ? configured : restore.withOrigin(configured), environment);
    StartupLog.logIdentity(raftConfig);
    // A member that has joined a cluster meanwhile has another ID than the flags give it.
    if (restore != null && raftConfig.memberId() == configured.memberId()) {
      restore.run(raftConfig);
    }
    return raftConfig;
  }

  private static RaftMemberConfig resolveIds(
      MemberConfig config, RaftMemberConfig configured, MemberEnvironment environment)
      throws IOException {
    boolean force = config.bootstrap().forceNewCluster();
    if (force && !config.isInitialized()) {
      LOG.atWarn()
          .addKeyValue("data-dir", configured.dataDirectory())
          .log("--force-new-cluster is ignored: the data directory holds no member");
    }
    return ClusterBootstrap.resolveConfig(
        configured,
        bootstrapMode(config),
        force,
        config.bootstrap().bumpRevision(),
        environment.addressMapper());
  }

  private static StartupMode bootstrapMode(MemberConfig config) {
    if (config.discovery() != null
        || (!config.bootstrap().srvDomain().isEmpty() && config.isInitialized())) {
      return StartupMode.DISCOVERY;
    }
    if (config.bootstrap().readReplica()) {
      return StartupMode.JOIN_AS_READ_REPLICA;
    }
    return config.bootstrap().state() == BootstrapConfig.ClusterState.EXISTING
        ? StartupMode.JOIN
        : StartupMode.STATIC;
  }

  /**
   * Compares this member's KV hash with its peers' before it serves clients (etcd's initial
   * corruption check). Blocks until hashing completes.
   */
  static void runInitialCorruptCheck(BackgroundTasks tasks) throws IOException {
    try {
      List<Long> differing = tasks.findHashMismatches().get();
      if (!differing.isEmpty()) {
        throw new IOException(
            "found data inconsistency with peers: "
                + differing.stream().map(Long::toHexString).collect(Collectors.joining(", ")));
      }
    } catch (ExecutionException e) {
      throw new IOException("failed to compare KV hashes with peers", e.getCause());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("interrupted while comparing KV hashes with peers", e);
    }
  }
}
