package io.tidemark.clusterconfig;

import io.tidemark.clusterconfig.model.AutoCompactionConfig;
import io.tidemark.clusterconfig.model.BackupConfig;
import io.tidemark.clusterconfig.model.BootstrapConfig;
import io.tidemark.clusterconfig.model.CorruptionCheckConfig;
import io.tidemark.clusterconfig.model.GrpcKeepaliveConfig;
import io.tidemark.clusterconfig.model.HttpConfig;
import io.tidemark.clusterconfig.model.MemberLimits;
import io.tidemark.clusterconfig.model.MemberUrls;
import io.tidemark.clusterconfig.model.RaftConfig;
import io.tidemark.clusterconfig.model.RestoreConfig;
import io.tidemark.clusterconfig.model.SecurityConfig;
import io.tidemark.clusterconfig.model.StandbyConfig;
import io.tidemark.clusterconfig.model.TracingConfig;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The validated configuration of one member, like etcd's {@code embed.Config}. Created by {@link
 * MemberConfigReader}.
 *
 * @param name the member's name in the initial cluster
 * @param dataDir the data directory, used by this member only
 * @param walDir directory for the Raft log; null to use the data directory
 * @param urls listen and advertise URLs
 * @param bootstrap cluster bootstrap and membership settings
 * @param discovery discovery service that provides the initial cluster; null if {@code bootstrap}
 *     lists it
 * @param raft Raft timing, snapshot and fsync settings
 * @param limits request and storage limits
 * @param compaction auto-compaction settings
 * @param corruption corruption check settings
 * @param keepalive gRPC keepalive settings
 * @param security TLS and authentication settings
 * @param http settings of the HTTP endpoints
 * @param logging log level, format and outputs
 * @param tracing distributed tracing settings; null if tracing is disabled
 * @param backup continuous backup settings; null if it is disabled
 * @param restore the archive from which a new cluster starts; null if it starts empty
 * @param standby the cluster of which a new one is a standby; null for none
 */
public record MemberConfig(
    String name,
    Path dataDir,
    @Nullable Path walDir,
    MemberUrls urls,
    BootstrapConfig bootstrap,
    @Nullable DiscoveryConfig discovery,
    RaftConfig raft,
    MemberLimits limits,
    AutoCompactionConfig compaction,
    CorruptionCheckConfig corruption,
    GrpcKeepaliveConfig keepalive,
    SecurityConfig security,
    HttpConfig http,
    LoggingConfig logging,
    @Nullable TracingConfig tracing,
    @Nullable BackupConfig backup,
    @Nullable RestoreConfig restore,
    @Nullable StandbyConfig standby) {
  /**
   * Returns whether an earlier start or a restore has initialized the data directory. As in etcd,
   * the {@code --initial-*} flags are then ignored. Blocks on disk I/O.
   */
  public boolean isInitialized() {
    return isInitialized(dataDir);
  }

  static boolean isInitialized(Path dataDir) {
    // The second file marks a directory that the start rejects, whatever the flags are.
    return Files.exists(dataDir.resolve("member/metadata"))
        || Files.exists(dataDir.resolve("member/identity"));
  }

  /** Returns a copy with another initial cluster, given as peer URLs by member name. */
  public MemberConfig withInitialCluster(Map<String, List<URI>> cluster) {

    BootstrapConfig changed =
        new BootstrapConfig(
            cluster,
            bootstrap.state(),
            bootstrap.stateGiven(),
            bootstrap.token(),
            bootstrap.strictReconfigCheck(),
            bootstrap.autoPromoteLearners(),
            bootstrap.autopilot(),
            bootstrap.readReplica(),
            bootstrap.instanceId(),
            bootstrap.forceNewCluster(),
            bootstrap.bumpRevision(),
            bootstrap.srvDomain(),
            bootstrap.srvName());
    return with(changed, limits);
  }

  /** Returns a copy with other limits. */
  public MemberConfig withLimits(MemberLimits changed) {
    return with(bootstrap, changed);
  }

  private MemberConfig with(BootstrapConfig newBootstrap, MemberLimits newLimits) {
    return new MemberConfig(
        name,
        dataDir,
        walDir,
        urls,
        newBootstrap,
        discovery,
        raft,
        newLimits,
        compaction,
        corruption,
        keepalive,
        security,
        http,
        logging,
        tracing,
        backup,
        restore,
        standby);
  }
}
