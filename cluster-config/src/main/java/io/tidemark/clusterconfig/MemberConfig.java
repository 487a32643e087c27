package io.tidemark.clusterconfig;

import io.tidemark.clusterconfig.model.AutoCompactionConfig;
import io.tidemark.clusterconfig.model.BootstrapConfig;
import io.tidemark.clusterconfig.model.CorruptionCheckConfig;
import io.tidemark.clusterconfig.model.GrpcKeepaliveConfig;
import io.tidemark.clusterconfig.model.HttpConfig;
import io.tidemark.clusterconfig.model.MemberLimits;
import io.tidemark.clusterconfig.model.MemberUrls;
import io.tidemark.clusterconfig.model.RaftConfig;
import io.tidemark.clusterconfig.model.SecurityConfig;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Everything one member is told at start, already checked: see {@link MemberConfigReader}.
 *
 * @param name the member's entry in the initial cluster
 * @param dataDir directory owned by this member alone
 * @param walDir directory for the Raft log; null for the data directory
 * @param urls addresses
 * @param bootstrap how the cluster comes into being
 * @param discovery where to find the initial cluster; null if {@code bootstrap} lists it
 * @param raft pace of the replicated log
 * @param limits bounds on requests and storage
 * @param compaction automatic compaction
 * @param corruption comparison of members
 * @param keepalive HTTP/2 pings
 * @param security TLS and authentication
 * @param http what plain HTTP serves
 * @param logging log level, format, outputs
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
    LoggingConfig logging) {
  /**
   * Whether the data directory belongs to a member already, by an earlier start or a restore. As in
   * etcd, the {@code --initial-*} flags are then ignored. Blocks on the disk.
   */
  public boolean isInitialized() {
    return Files.exists(dataDir.resolve("member").resolve("owner"));
  }

  /** Returns a copy with another initial cluster, given as peer URLs by member name. */
  public MemberConfig withInitialCluster(Map<String, List<URI>> cluster) {
    BootstrapConfig changed =
        new BootstrapConfig(
            cluster,
            bootstrap.state(),
            bootstrap.token(),
            bootstrap.strictReconfigCheck(),
            bootstrap.autoPromoteLearners(),
            bootstrap.forceNewCluster());
    return new MemberConfig(
        name,
        dataDir,
        walDir,
        urls,
        changed,
        discovery,
        raft,
        limits,
        compaction,
        corruption,
        keepalive,
        security,
        http,
        logging);
  }
}
