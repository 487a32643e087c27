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
import io.tidemark.clusterconfig.types.Urls;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Turns settings into records and has them checked. */
final class MemberConfigFactory {
  private static final Duration PROGRESS_DEFAULT = Duration.ofMinutes(10);
  private static final Duration PROGRESS_LEAST = Duration.ofMillis(100);
  private static final long DEFAULT_QUOTA_BYTES = 2_147_483_648L;
  private static final int DEFAULT_COMPACTION_BATCH_LIMIT = 500;
  private static final int COMPACTION_BATCH_LIMIT_MAX = 1_000_000; // a batch is built in the heap
  private static final long STORE_MEMORY_LEAST = 16L * 1024 * 1024;
  private static final long DEFAULT_SNAPSHOT_COUNT = 10_000;
  private static final long MAX_UINT32 = 4_294_967_295L;

  private final FlagValues settings;
  private final List<String> malformedClusterEntries = new ArrayList<>();

  private MemberConfigFactory(FlagValues settings) {
    this.settings = settings;
  }

  static ConfigResult assemble(FlagValues settings) {
    MemberConfigFactory assembly = new MemberConfigFactory(settings);
    MemberConfig config = assembly.config();
    new MemberConfigValidator(settings, config).run(assembly.malformedClusterEntries);
    return settings.problems().isEmpty()
        ? new ConfigResult.Valid(config, settings.warnings())
        : new ConfigResult.Invalid(settings.problems(), settings.warnings());
  }

  private MemberConfig config() {
    String name = settings.text("name");
    MemberUrls urls =
        new MemberUrls(
            settings.urls("listen-client-urls"),
            settings.urls("listen-client-http-urls"),
            settings.urls("advertise-client-urls"),
            settings.urls("listen-peer-urls"),
            settings.urls("initial-advertise-peer-urls"),
            settings.urls("listen-metrics-urls"));
    DiscoveryConfig discovery = DiscoveryConfig.read(settings);
    return new MemberConfig(
        name,
        dataDir(name),
        settings.path("wal-dir"),
        urls,
        bootstrap(name, urls.advertisePeer(), discovery),
        discovery,
        raft(),
        limits(),
        compaction(),
        corruption(),
        new GrpcKeepaliveConfig(
            settings.duration("grpc-keepalive-min-time"),
            settings.duration("grpc-keepalive-interval"),
            settings.duration("grpc-keepalive-timeout")),
        security(),
        http(),
        logging());
  }

  private Path dataDir(String name) {
    Path given = settings.path("data-dir");
    Path directory = given != null ? given : settings.path("name", name + ".etcd");
    // Null only after a problem was recorded, and then the configuration is not used.
    return directory != null ? directory : Path.of("");
  }

  /** etcd's outputs include the journal and {@code file://} URLs. */
  private String logOutput(String given) {
    if (given.equals("systemd/journal")) {
      settings.warn(
          "--log-outputs=systemd/journal writes to stderr, which systemd sends to the journal");
      return "stderr";
    }
    String output = given.startsWith("file:///") ? given.substring("file://".length()) : given;
    // The logging library would replace the characters that the locale cannot encode.
    var unused = settings.path("log-outputs", output);
    return output;
  }

  private LoggingConfig logging() {
    List<String> outputs =
        settings.list("log-outputs").stream().map(this::logOutput).distinct().toList();
    return new LoggingConfig(
        settings.choice("log-level", LoggingConfig.Level.class),
        settings.choice("log-format", LoggingConfig.Format.class),
        outputs,
        LogRotationConfig.read(settings, outputs));
  }

  private BootstrapConfig bootstrap(
      String name, List<URI> advertisePeer, @Nullable DiscoveryConfig discovery) {
    Map<String, List<URI>> cluster = new LinkedHashMap<>();
    String text = settings.text("initial-cluster");
    if (text.isEmpty()) {
      cluster.put(name, advertisePeer);
    } else {
      cluster.putAll(Urls.parseCluster(text, malformedClusterEntries));
    }
    return new BootstrapConfig(
        cluster,
        settings.choice("initial-cluster-state", BootstrapConfig.ClusterState.class),
        discovery == null ? settings.text("initial-cluster-token") : discovery.token(),
        settings.bool("strict-reconfig-check"),
        settings.bool("auto-promote-learners"),
        settings.bool("force-new-cluster"));
  }

  private RaftConfig raft() {
    long snapshotCount = settings.longBetween("snapshot-count", 0, Long.MAX_VALUE);
    boolean unsafeNoFsync = settings.bool("unsafe-no-fsync");
    if (unsafeNoFsync) {
      settings.warn("--unsafe-no-fsync is set: a power failure can lose acknowledged writes");
    }
    return new RaftConfig(
        settings.intBetween("heartbeat-interval", 0, Integer.MAX_VALUE),
        settings.intBetween("election-timeout", 0, Integer.MAX_VALUE),
        snapshotCount == 0 ? DEFAULT_SNAPSHOT_COUNT : snapshotCount,
        settings.longBetween("snapshot-catchup-entries", 0, Long.MAX_VALUE),
        unsafeNoFsync);
  }

  private MemberLimits limits() {
    long quota = settings.longBetween("quota-backend-bytes", Long.MIN_VALUE, Long.MAX_VALUE);
    int batchLimit = settings.intBetween("compaction-batch-limit", 0, COMPACTION_BATCH_LIMIT_MAX);
    return new MemberLimits(
        quota == 0 ? DEFAULT_QUOTA_BYTES : Math.max(quota, -1),
        settings.longBetween("store-memory-bytes", STORE_MEMORY_LEAST, Long.MAX_VALUE),
        batchLimit == 0 ? DEFAULT_COMPACTION_BATCH_LIMIT : batchLimit,
        settings.duration("compaction-sleep-interval"),
        settings.intBetween("max-txn-ops", 0, Integer.MAX_VALUE),
        settings.intBetween("max-request-bytes", 1, MemberLimits.MAX_REQUEST_BYTES_CEILING),
        settings.longBetween("max-concurrent-streams", 1, MAX_UINT32),
        settings.intBetween("max-learners", 0, Integer.MAX_VALUE),
        progressInterval(),
        settings.duration("warning-apply-duration"),
        settings.duration("warning-unary-request-duration"));
  }

  /** As in etcd: too short a pause is made longer, and none is the usual one. */
  private Duration progressInterval() {
    Duration given = settings.duration("watch-progress-notify-interval");
    if (given.isZero()) {
      return PROGRESS_DEFAULT;
    }
    if (given.compareTo(PROGRESS_LEAST) < 0) {
      settings.warn("--watch-progress-notify-interval is too short, 100ms is used");
      return PROGRESS_LEAST;
    }
    return given;
  }

  private AutoCompactionConfig compaction() {
    AutoCompactionConfig.Mode mode =
        settings.choice("auto-compaction-mode", AutoCompactionConfig.Mode.class);
    String retention = settings.text("auto-compaction-retention");
    long revisions = 0;
    Duration period = Duration.ZERO;
    if (mode == AutoCompactionConfig.Mode.REVISION) {
      // Unlike the numeric flags, this one is decimal even with a leading zero.
      revisions =
          retention.matches("\\d{1,18}")
              ? Long.parseLong(retention)
              : settings.longBetween("auto-compaction-retention", 0, Long.MAX_VALUE);
    } else if (!retention.isEmpty()) {
      period = hoursOrDuration(retention);
    }
    return new AutoCompactionConfig(mode, revisions, period);
  }

  private CorruptionCheckConfig corruption() {
    Duration afterCompaction = settings.duration("compact-hash-check-time");
    FeatureGates gates = FeatureGates.read(settings);
    return new CorruptionCheckConfig(
        gates.orFlag("initial-corrupt-check"),
        settings.duration("corrupt-check-time"),
        gates.orFlag("compact-hash-check-enabled") ? afterCompaction : Duration.ZERO);
  }

  private Duration hoursOrDuration(String retention) {
    Optional<Duration> period =
        retention.matches("\\d{1,6}")
            ? Optional.of(Duration.ofHours(Long.parseLong(retention)))
            : GoDuration.parse(retention);
    if (period.isEmpty() || period.get().isNegative()) {
      settings.invalid("auto-compaction-retention", "neither hours nor a duration");
    }
    return period.orElse(Duration.ZERO);
  }

  private SecurityConfig security() {
    return new SecurityConfig(
        tls("", "client-"),
        tls("peer-", "peer-"),
        settings.list("cipher-suites"),
        settings.text("tls-min-version"),
        settings.text("tls-max-version"),
        settings.intBetween("self-signed-cert-validity", 1, 1000),
        settings.text("auth-token"),
        Duration.ofSeconds(settings.longBetween("auth-token-ttl", 1, Integer.MAX_VALUE)),
        settings.intBetween("bcrypt-cost", 4, 31));
  }

  /** The client side spells some of its flags without a prefix, some with {@code client-}. */
  private TlsInfo tls(String prefix, String side) {
    return new TlsInfo(
        settings.path(prefix + "cert-file"),
        settings.path(prefix + "key-file"),
        settings.path(prefix + "client-cert-file"),
        settings.path(prefix + "client-key-file"),
        settings.path(prefix + "trusted-ca-file"),
        settings.bool(prefix + "client-cert-auth"),
        settings.bool(prefix + "auto-tls") && settings.path(prefix + "cert-file") == null,
        settings.path(side + "crl-file"),
        settings.list(side + "cert-allowed-cn"),
        settings.list(side + "cert-allowed-hostname"),
        settings.bool(side + "skip-client-san-verification"));
  }

  private HttpConfig http() {
    String metrics = settings.text("metrics");
    if (!metrics.equals("basic") && !metrics.equals("extensive")) {
      settings.invalid("metrics", "must be one of basic, extensive");
    }
    return new HttpConfig(
        settings.list("cors"),
        settings.list("host-whitelist"),
        settings.bool("enable-grpc-gateway"),
        settings.bool("enable-pprof"),
        metrics.equals("extensive"));
  }
}
