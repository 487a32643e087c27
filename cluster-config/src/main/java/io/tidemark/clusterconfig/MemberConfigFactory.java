package io.tidemark.clusterconfig;

import io.tidemark.clusterconfig.model.AutoCompactionConfig;
import io.tidemark.clusterconfig.model.BootstrapConfig;
import io.tidemark.clusterconfig.model.CorruptionCheckConfig;
import io.tidemark.clusterconfig.model.GrpcKeepaliveConfig;
import io.tidemark.clusterconfig.model.HttpConfig;
import io.tidemark.clusterconfig.model.MemberLimits;
import io.tidemark.clusterconfig.model.MemberUrls;
import io.tidemark.clusterconfig.model.RaftConfig;
import io.tidemark.clusterconfig.model.RestoreConfig;
import io.tidemark.clusterconfig.model.SecurityConfig;
import io.tidemark.clusterconfig.model.TlsInfo;
import io.tidemark.clusterconfig.model.TracingConfig;
import io.tidemark.clusterconfig.types.HostPort;
import io.tidemark.clusterconfig.types.Redaction;
import io.tidemark.clusterconfig.types.Urls;
import java.net.InetAddress;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/** Builds a {@link MemberConfig} from flag values and validates it. */
final class MemberConfigFactory {
  private static final Duration MIN_PROGRESS_NOTIFY_INTERVAL = Duration.ofMillis(100);
  private static final long DEFAULT_QUOTA_BYTES = 2_147_483_648L;
  private static final int MAX_COMPACTION_BATCH_LIMIT = 1_000_000; // bounds a batch's heap use
  private static final long MIN_MEMORY_BYTES = 256L * 1024 * 1024;
  private static final long MIN_STORE_MEMORY_BYTES = 16L * 1024 * 1024;
  private static final long MAX_UINT32 = 4_294_967_295L;
  private static final int MAX_CERT_VALIDITY_YEARS = 1000;
  private static final int MIN_BCRYPT_COST = 4;
  private static final int MAX_BCRYPT_COST = 31;
  private static final int DEFAULT_BCRYPT_COST = 10;
  private static final long MAX_RETENTION_HOURS = Duration.ofNanos(Long.MAX_VALUE).toHours();
  private static final Map<String, String> LOG_LEVEL_ALIASES =
      Map.of("warning", "warn", "dpanic", "panic");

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
    List<URI> listenClient = flags.listenUrls("listen-client-urls");
    List<URI> listenPeer = flags.listenUrls("listen-peer-urls");
    String clusterText = flags.string("initial-cluster");
    if (clusterText.equals(FlagRegistry.ETCD_DEFAULT_INITIAL_CLUSTER) && !name.equals("default")) {
      // As in etcd, treat the default as unset: users of the sample file often change only the
      // name.
      clusterText = "";
    }
    Map<String, List<URI>> cluster = Urls.parseInitialCluster(clusterText, malformedClusterEntries);
    List<URI> advertisePeer = flags.urls("initial-advertise-peer-urls");
    if (!advertisePeer.equals(cluster.get(name))) {
      advertisePeer = withDefaultHost("initial-advertise-peer-urls", advertisePeer, listenPeer);
    }
    if (clusterText.isEmpty()) {
      cluster = Map.of(name, advertisePeer);
    }
    MemberUrls urls =
        new MemberUrls(
            listenClient,
            flags.listenUrls("listen-client-http-urls"),
            withDefaultHost(
                "advertise-client-urls", flags.urls("advertise-client-urls"), listenClient),
            listenPeer,
            advertisePeer,
            flags.listenUrls("listen-metrics-urls"));
    DiscoveryConfig discovery = DiscoveryConfig.read(flags);
    Path dataDir = dataDir(name);
    FeatureGates gates = FeatureGates.read(flags);
    return new MemberConfig(
        name,
        dataDir,
        directory("wal-dir"),
        urls,
        bootstrap(cluster, discovery),
        discovery,
        raft(),
        limits(),
        compaction(),
        corruption(gates),
        new GrpcKeepaliveConfig(
            flags.duration("grpc-keepalive-min-time"),
            flags.duration("grpc-keepalive-interval"),
            flags.duration("grpc-keepalive-timeout")),
        security(gates.localAddress(advertisePeer)),
        http(),
        logging(),
        tracing(),
        ArchiveConfigReader.backup(flags),
        restore(dataDir),
        StandbyConfigReader.read(flags));
  }

  private @Nullable RestoreConfig restore(Path dataDir) {
    return MemberConfig.isInitialized(dataDir)
            || flags.string("initial-cluster-state").equals("existing")
        ? flags.readUnused(
            "the member has data or joins a cluster", () -> ArchiveConfigReader.restore(flags))
        : ArchiveConfigReader.restore(flags);
  }

  private @Nullable TracingConfig tracing() {
    if (!flags.bool("enable-distributed-tracing")) {
      return null;
    }
    String address = flags.string("distributed-tracing-address");
    if (Redaction.isSuspect(address)
        || Urls.parse("http://" + address, new ArrayList<>()).size() != 1) {
      flags.addInvalidValue("distributed-tracing-address", "expected HOST:PORT");
    }
    return new TracingConfig(
        address,
        flags.string("distributed-tracing-service-name"),
        flags.string("distributed-tracing-instance-id"),
        flags.intInRange("distributed-tracing-sampling-rate", 0, 1_000_000));
  }

  /**
   * Returns the URLs to advertise. As in etcd, a member that listens on 0.0.0.0 advertises the
   * host's default address unless the flag overrides it.
   */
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
    Path configured = directory("data-dir");
    Path directory = configured != null ? configured : flags.path("name", name + ".etcd");
    // The path is null only if an error was recorded, in which case the configuration is discarded.
    return directory != null ? directory : Path.of("");
  }

  /** Returns a normalized path. As in Go, "a/../b" is "b" even if "a" does not exist. */
  private @Nullable Path directory(String flag) {
    Path path = flags.path(flag);
    return path == null || path.normalize().toString().isEmpty() ? path : path.normalize();
  }

  /**
   * Normalizes one log output. etcd also accepts {@code systemd/journal} and {@code file://} URLs.
   */
  private String logOutput(String configured) {
    if (configured.equals("systemd/journal")) {
      flags.addWarning(
          "--log-outputs=systemd/journal writes to stderr, which systemd sends to the journal");
      return "stderr";
    }
    String output =
        configured.startsWith("file:///") ? configured.substring("file://".length()) : configured;
    // Validate the path here: the logging library would silently replace characters that the locale
    // cannot encode.
    var unused = flags.path("log-outputs", output);
    return output;
  }

  private LoggingConfig logging() {
    List<String> outputs =
        flags.list("log-outputs").stream().map(this::logOutput).distinct().toList();
    String level = flags.string("log-level").toLowerCase(Locale.ROOT);
    return new LoggingConfig(
        flags.enumValue(
            "log-level", LOG_LEVEL_ALIASES.getOrDefault(level, level), LoggingConfig.Level.class),
        flags.enumValue("log-format", LoggingConfig.Format.class),
        outputs,
        LogRotationConfig.read(flags, outputs),
        AuditLogConfig.read(flags, outputs));
  }

  private BootstrapConfig bootstrap(
      Map<String, List<URI>> cluster, @Nullable DiscoveryConfig discovery) {
    return new BootstrapConfig(
        cluster,
        flags.enumValue("initial-cluster-state", BootstrapConfig.ClusterState.class),
        flags.isSet("initial-cluster-state"),
        discovery == null ? flags.string("initial-cluster-token") : discovery.token(),
        flags.bool("strict-reconfig-check"),
        flags.bool("auto-promote-learners") || flags.bool("autopilot"),
        flags.bool("autopilot"),
        flags.bool("read-replica"),
        flags.string("instance-id"),
        flags.bool("force-new-cluster"),
        ArchiveConfigReader.revisionBump(flags, "force-new-cluster-bump-revision"),
        flags.string("discovery-srv"),
        flags.string("discovery-srv-name"));
  }

  private RaftConfig raft() {
    boolean unsafeNoFsync = flags.bool("unsafe-no-fsync");
    if (unsafeNoFsync) {
      flags.addWarning("--unsafe-no-fsync is set: a power failure can lose acknowledged writes");
    }
    return new RaftConfig(
        flags.intInRange("heartbeat-interval", 0, Integer.MAX_VALUE),
        flags.intInRange("election-timeout", 0, Integer.MAX_VALUE),
        flags.cappedOrDefault("snapshot-count", Long.MAX_VALUE),
        flags.cappedAt("snapshot-catchup-entries", Long.MAX_VALUE),
        unsafeNoFsync,
        flags.intInRange("leader-priority", 0, Integer.MAX_VALUE));
  }

  private MemberLimits limits() {
    long quota = flags.longInRange("quota-backend-bytes", Long.MIN_VALUE, Long.MAX_VALUE);
    long streams = flags.longInRange("max-concurrent-streams", 0, MAX_UINT32);
    return new MemberLimits(
        quota == 0 ? DEFAULT_QUOTA_BYTES : Math.max(quota, -1),
        zeroOrAtLeast("memory-bytes", MIN_MEMORY_BYTES),
        zeroOrAtLeast("store-memory-bytes", MIN_STORE_MEMORY_BYTES),
        (int) flags.cappedOrDefault("compaction-batch-limit", MAX_COMPACTION_BATCH_LIMIT),
        flags.duration("compaction-sleep-interval"),
        (int) flags.cappedAt("max-txn-ops", Integer.MAX_VALUE),
        maxRequestBytes(),
        streams == 0 ? MAX_UINT32 : streams,
        (int) flags.cappedAt("max-learners", Integer.MAX_VALUE),
        progressInterval(),
        flags.duration("warning-apply-duration"),
        flags.durationOrDefault("warning-unary-request-duration"));
  }

  private int maxRequestBytes() {
    int limit = MemberLimits.MAX_REQUEST_BYTES_LIMIT;
    if (flags.cappedAt("max-request-bytes", Long.MAX_VALUE) <= limit) {
      return flags.intInRange("max-request-bytes", 1, limit);
    }
    flags.addWarning("--max-request-bytes is too large, " + limit + " is used");
    return limit;
  }

  private long zeroOrAtLeast(String flag, long min) {
    return flags.cappedAt(flag, Long.MAX_VALUE) == 0
        ? 0
        : flags.longInRange(flag, min, Long.MAX_VALUE);
  }

  /**
   * Returns the progress notify interval. As in etcd, zero selects the default and a value below
   * the minimum is raised to it.
   */
  private Duration progressInterval() {
    Duration configured = flags.durationOrDefault("watch-progress-notify-interval");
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
    // The retention is always decimal, whereas other numeric flags read a leading zero as octal.
    OptionalLong number =
        retention.matches("\\+?\\d{1,18}")
            ? OptionalLong.of(Long.parseLong(retention))
            : OptionalLong.empty();
    if (mode == AutoCompactionConfig.Mode.PERIODIC) {
      Duration period =
          number.isPresent()
              ? Duration.ofHours(Math.min(number.getAsLong(), MAX_RETENTION_HOURS))
              : flags.duration("auto-compaction-retention");
      return new AutoCompactionConfig(mode, 0, period);
    }
    long revisions = number.orElseGet(() -> flags.duration("auto-compaction-retention").toNanos());
    if (number.isEmpty() && revisions > 0) {
      flags.addWarning(
          "--auto-compaction-retention=%s keeps %s revisions; for a duration, set"
                  .formatted(retention, revisions)
              + " --auto-compaction-mode=periodic");
    }
    return new AutoCompactionConfig(mode, revisions, Duration.ZERO);
  }

  private CorruptionCheckConfig corruption(FeatureGates gates) {
    Duration afterCompaction = flags.duration("compact-hash-check-time");
    return new CorruptionCheckConfig(
        gates.isEnabled("initial-corrupt-check"),
        flags.duration("corrupt-check-time"),
        gates.isEnabled("compact-hash-check-enabled") ? afterCompaction : Duration.ZERO);
  }

  private SecurityConfig security(@Nullable InetAddress peerLocalAddress) {
    return new SecurityConfig(
        tls("", "client-", null),
        tls("peer-", "peer-", peerLocalAddress),
        flags.list("cipher-suites"),
        flags.string("tls-min-version"),
        flags.string("tls-max-version"),
        (int) flags.cappedOrDefault("self-signed-cert-validity", MAX_CERT_VALIDITY_YEARS),
        flags.string("auth-token"),
        Duration.ofSeconds(flags.cappedOrDefault("auth-token-ttl", Integer.MAX_VALUE)),
        bcryptCost(),
        PasswordReader.read(flags, "root-password"));
  }

  private int bcryptCost() {
    int cost = (int) flags.cappedAt("bcrypt-cost", Integer.MAX_VALUE);
    if (cost >= MIN_BCRYPT_COST && cost <= MAX_BCRYPT_COST) {
      return cost;
    }
    flags.addWarning(
        "--bcrypt-cost is outside [%s, %s]; using %s"
            .formatted(MIN_BCRYPT_COST, MAX_BCRYPT_COST, DEFAULT_BCRYPT_COST));
    return DEFAULT_BCRYPT_COST;
  }

  /**
   * Reads the TLS flags of the client port or the peer port.
   *
   * @param prefix "" or "peer-", for flags such as {@code --cert-file} and {@code --peer-cert-file}
   * @param side "client-" or "peer-", for flags such as {@code --client-crl-file}
   */
  private TlsInfo tls(String prefix, String side, @Nullable InetAddress localAddress) {
    boolean autoTls = flags.bool(prefix + "auto-tls") && flags.path(prefix + "cert-file") == null;
    boolean hasCa = flags.path(prefix + "trusted-ca-file") != null;
    // With auto TLS, etcd ignores the port's other TLS flags, because no CA has signed the
    // generated certificates. Tidemark does too, except on a client port with a trusted CA, where
    // clients' certificates can still be verified.
    if (autoTls && (side.equals("peer-") || !hasCa)) {
      if (hasCa || flags.bool(prefix + "client-cert-auth")) {
        flags.addWarning(
            ("--%1$sauto-tls is set, so client certificates are not verified on that port; to verify"
                    + " them, use --%1$scert-file, --%1$skey-file and --%1$strusted-ca-file instead")
                .formatted(prefix));
      }
      return new TlsInfo(
          null, null, null, null, null, false, true, null, List.of(), List.of(), false, null);
    }
    return new TlsInfo(
        flags.path(prefix + "cert-file"),
        flags.path(prefix + "key-file"),
        flags.path(prefix + "client-cert-file"),
        flags.path(prefix + "client-key-file"),
        flags.path(prefix + "trusted-ca-file"),
        flags.bool(prefix + "client-cert-auth"),
        autoTls,
        flags.path(side + "crl-file"),
        flags.list(side + "cert-allowed-cn"),
        flags.list(side + "cert-allowed-hostname"),
        flags.bool(side + "skip-client-san-verification"),
        localAddress);
  }

  private HttpConfig http() {
    String metrics = flags.string("metrics");
    if (!metrics.equals("basic") && !metrics.equals("extensive")) {
      flags.addWarning("--metrics is neither basic nor extensive; using basic");
    }
    return new HttpConfig(
        flags.list("cors"),
        flags.list("host-whitelist"),
        flags.bool("enable-grpc-gateway"),
        flags.bool("enable-console"),
        metrics.equals("extensive"),
        flags.bool("metrics-name-users"));
  }
}
