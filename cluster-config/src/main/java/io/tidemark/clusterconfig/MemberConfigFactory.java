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
import io.tidemark.clusterconfig.model.TlsInfo;
import io.tidemark.clusterconfig.types.GoDuration;
import io.tidemark.clusterconfig.types.HostPort;
import io.tidemark.clusterconfig.types.Urls;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Turns settings into records and has them checked. */
final class MemberConfigFactory {
  private static final Duration DEFAULT_PROGRESS_NOTIFY_INTERVAL = Duration.ofMinutes(10);
  private static final Duration MIN_PROGRESS_NOTIFY_INTERVAL = Duration.ofMillis(100);
  private static final long DEFAULT_QUOTA_BYTES = 2_147_483_648L;
  private static final int DEFAULT_COMPACTION_BATCH_LIMIT = 500;
  private static final int MAX_COMPACTION_BATCH_LIMIT = 1_000_000; // a batch is built in the heap
  private static final long MIN_STORE_MEMORY_BYTES = 16L * 1024 * 1024;
  private static final long DEFAULT_SNAPSHOT_COUNT = 10_000;
  private static final long MAX_UINT32 = 4_294_967_295L;

  private final FlagValues flags;
  private final List<String> malformedClusterEntries = new ArrayList<>();

  private MemberConfigFactory(FlagValues flags) {
    this.flags = flags;
  }

  static ConfigResult create(FlagValues flags) {
    MemberConfigFactory factory = new MemberConfigFactory(flags);
    MemberConfig config = factory.config();
    new MemberConfigValidator(flags, config).validate(factory.malformedClusterEntries);
    return flags.errors().isEmpty()
        ? new ConfigResult.Valid(config, flags.warnings())
        : new ConfigResult.Invalid(flags.errors(), flags.warnings());
  }

  private MemberConfig config() {
    String name = flags.string("name");
    List<URI> listenClient = flags.urls("listen-client-urls");
    List<URI> listenPeer = flags.urls("listen-peer-urls");
    Map<String, List<URI>> cluster =
        Urls.parseInitialCluster(flags.string("initial-cluster"), malformedClusterEntries);
    List<URI> advertisePeer = flags.urls("initial-advertise-peer-urls");
    if (!advertisePeer.equals(cluster.get(name))) {
      advertisePeer = withDefaultHost("initial-advertise-peer-urls", advertisePeer, listenPeer);
    }
    if (flags.string("initial-cluster").isEmpty()) {
      cluster = Map.of(name, advertisePeer);
    }
    MemberUrls urls =
        new MemberUrls(
            listenClient,
            flags.urls("listen-client-http-urls"),
            withDefaultHost(
                "advertise-client-urls", flags.urls("advertise-client-urls"), listenClient),
            listenPeer,
            advertisePeer,
            flags.urls("listen-metrics-urls"));
    DiscoveryConfig discovery = DiscoveryConfig.read(flags);
    return new MemberConfig(
        name,
        dataDir(name),
        flags.path("wal-dir"),
        urls,
        bootstrap(cluster, discovery),
        discovery,
        raft(),
        limits(),
        compaction(),
        corruption(),
        new GrpcKeepaliveConfig(
            flags.duration("grpc-keepalive-min-time"),
            flags.duration("grpc-keepalive-interval"),
            flags.duration("grpc-keepalive-timeout")),
        security(),
        http(),
        logging());
  }

  /** As in etcd, a member that listens on 0.0.0.0 advertises the host's address by default. */
  private List<URI> withDefaultHost(String flag, List<URI> advertised, List<URI> listen) {
    Optional<URI> wildcard =
        listen.stream().filter(url -> HostPort.of(url).host().equals("0.0.0.0")).findFirst();
    if (wildcard.isEmpty() || flags.differsFromDefault(flag)) {
      return advertised;
    }
    String listener = wildcard.get().toString();
    return DefaultHost.find()
        .map(host -> List.of(URI.create(listener.replace("0.0.0.0", host))))
        .orElse(advertised);
  }

  private Path dataDir(String name) {
    Path configured = flags.path("data-dir");
    Path directory = configured != null ? configured : flags.path("name", name + ".etcd");
    // Null only after a problem was recorded, and then the configuration is not used.
    return directory != null ? directory : Path.of("");
  }

  /** etcd's outputs include the journal and {@code file://} URLs. */
  private String logOutput(String configured) {
    if (configured.equals("systemd/journal")) {
      flags.addWarning(
          "--log-outputs=systemd/journal writes to stderr, which systemd sends to the journal");
      return "stderr";
    }
    String output =
        configured.startsWith("file:///") ? configured.substring("file://".length()) : configured;
    // The logging library would replace the characters that the locale cannot encode.
    var unused = flags.path("log-outputs", output);
    return output;
  }

  private LoggingConfig logging() {
    List<String> outputs =
        flags.list("log-outputs").stream().map(this::logOutput).distinct().toList();
    return new LoggingConfig(
        flags.enumValue("log-level", LoggingConfig.Level.class),
        flags.enumValue("log-format", LoggingConfig.Format.class),
        outputs,
        LogRotationConfig.read(flags, outputs));
  }

  private BootstrapConfig bootstrap(
      Map<String, List<URI>> cluster, @Nullable DiscoveryConfig discovery) {
    return new BootstrapConfig(
        cluster,
        flags.enumValue("initial-cluster-state", BootstrapConfig.ClusterState.class),
        discovery == null ? flags.string("initial-cluster-token") : discovery.token(),
        flags.bool("strict-reconfig-check"),
        flags.bool("auto-promote-learners"),
        flags.bool("force-new-cluster"));
  }

  private RaftConfig raft() {
    long snapshotCount = flags.longInRange("snapshot-count", 0, Long.MAX_VALUE);
    boolean unsafeNoFsync = flags.bool("unsafe-no-fsync");
    if (unsafeNoFsync) {
      flags.addWarning("--unsafe-no-fsync is set: a power failure can lose acknowledged writes");
    }
    return new RaftConfig(
        flags.intInRange("heartbeat-interval", 0, Integer.MAX_VALUE),
        flags.intInRange("election-timeout", 0, Integer.MAX_VALUE),
        snapshotCount == 0 ? DEFAULT_SNAPSHOT_COUNT : snapshotCount,
        flags.longInRange("snapshot-catchup-entries", 0, Long.MAX_VALUE),
        unsafeNoFsync);
  }

  private MemberLimits limits() {
    long quota = flags.longInRange("quota-backend-bytes", Long.MIN_VALUE, Long.MAX_VALUE);
    int batchLimit = flags.intInRange("compaction-batch-limit", 0, MAX_COMPACTION_BATCH_LIMIT);
    return new MemberLimits(
        quota == 0 ? DEFAULT_QUOTA_BYTES : Math.max(quota, -1),
        flags.longInRange("store-memory-bytes", MIN_STORE_MEMORY_BYTES, Long.MAX_VALUE),
        batchLimit == 0 ? DEFAULT_COMPACTION_BATCH_LIMIT : batchLimit,
        flags.duration("compaction-sleep-interval"),
        flags.intInRange("max-txn-ops", 0, Integer.MAX_VALUE),
        flags.intInRange("max-request-bytes", 1, MemberLimits.MAX_REQUEST_BYTES_LIMIT),
        flags.longInRange("max-concurrent-streams", 1, MAX_UINT32),
        flags.intInRange("max-learners", 0, Integer.MAX_VALUE),
        progressInterval(),
        flags.duration("warning-apply-duration"),
        flags.duration("warning-unary-request-duration"));
  }

  /** As in etcd: too short a pause is made longer, and none is the usual one. */
  private Duration progressInterval() {
    Duration configured = flags.duration("watch-progress-notify-interval");
    if (configured.isZero()) {
      return DEFAULT_PROGRESS_NOTIFY_INTERVAL;
    }
    if (configured.compareTo(MIN_PROGRESS_NOTIFY_INTERVAL) < 0) {
      flags.addWarning("--watch-progress-notify-interval is too short, 100ms is used");
      return MIN_PROGRESS_NOTIFY_INTERVAL;
    }
    return configured;
  }

  private AutoCompactionConfig compaction() {
    AutoCompactionConfig.Mode mode =
        flags.enumValue("auto-compaction-mode", AutoCompactionConfig.Mode.class);
    String retention = flags.string("auto-compaction-retention");
    long revisions = 0;
    Duration period = Duration.ZERO;
    if (mode == AutoCompactionConfig.Mode.REVISION) {
      // Unlike the numeric flags, this one is decimal even with a leading zero.
      revisions =
          retention.matches("\\d{1,18}")
              ? Long.parseLong(retention)
              : flags.longInRange("auto-compaction-retention", 0, Long.MAX_VALUE);
    } else if (!retention.isEmpty()) {
      period = parseRetentionPeriod(retention);
    }
    return new AutoCompactionConfig(mode, revisions, period);
  }

  private CorruptionCheckConfig corruption() {
    Duration afterCompaction = flags.duration("compact-hash-check-time");
    FeatureGates gates = FeatureGates.read(flags);
    return new CorruptionCheckConfig(
        gates.isEnabled("initial-corrupt-check"),
        flags.duration("corrupt-check-time"),
        gates.isEnabled("compact-hash-check-enabled") ? afterCompaction : Duration.ZERO);
  }

  private Duration parseRetentionPeriod(String retention) {
    Optional<Duration> period =
        retention.matches("\\d{1,6}")
            ? Optional.of(Duration.ofHours(Long.parseLong(retention)))
            : GoDuration.parse(retention);
    if (period.isEmpty() || period.get().isNegative()) {
      flags.addInvalidValue("auto-compaction-retention", "neither hours nor a duration");
    }
    return period.orElse(Duration.ZERO);
  }

  private SecurityConfig security() {
    return new SecurityConfig(
        tls("", "client-"),
        tls("peer-", "peer-"),
        flags.list("cipher-suites"),
        flags.string("tls-min-version"),
        flags.string("tls-max-version"),
        flags.intInRange("self-signed-cert-validity", 1, 1000),
        flags.string("auth-token"),
        Duration.ofSeconds(flags.longInRange("auth-token-ttl", 1, Integer.MAX_VALUE)),
        flags.intInRange("bcrypt-cost", 4, 31));
  }

  /** The client side spells some of its flags without a prefix, some with {@code client-}. */
  private TlsInfo tls(String prefix, String side) {
    return new TlsInfo(
        flags.path(prefix + "cert-file"),
        flags.path(prefix + "key-file"),
        flags.path(prefix + "client-cert-file"),
        flags.path(prefix + "client-key-file"),
        flags.path(prefix + "trusted-ca-file"),
        flags.bool(prefix + "client-cert-auth"),
        flags.bool(prefix + "auto-tls") && flags.path(prefix + "cert-file") == null,
        flags.path(side + "crl-file"),
        flags.list(side + "cert-allowed-cn"),
        flags.list(side + "cert-allowed-hostname"),
        flags.bool(side + "skip-client-san-verification"));
  }

  private HttpConfig http() {
    String metrics = flags.string("metrics");
    if (!metrics.equals("basic") && !metrics.equals("extensive")) {
      flags.addInvalidValue("metrics", "must be one of basic, extensive");
    }
    return new HttpConfig(
        flags.list("cors"),
        flags.list("host-whitelist"),
        flags.bool("enable-grpc-gateway"),
        flags.bool("enable-pprof"),
        metrics.equals("extensive"));
  }
}
