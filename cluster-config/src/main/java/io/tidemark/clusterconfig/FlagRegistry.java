package io.tidemark.clusterconfig;

import io.tidemark.clusterconfig.Flag.Kind;
import io.tidemark.clusterconfig.Flag.Support;
import io.tidemark.clusterconfig.model.MemberLimits;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** All flags by name, in the order of the help text. Immutable. */
final class FlagRegistry {
  static final FlagRegistry INSTANCE = new FlagRegistry();

  /** The value of {@code --initial-cluster} that etcd cannot tell from an absent one. */
  static final String ETCD_DEFAULT_INITIAL_CLUSTER = "default=http://localhost:2380";

  /** Flags of early etcd releases that etcd 3.7 still skips. A value needs an equals sign. */
  static final Set<String> OBSOLETE_FLAGS =
      Set.of(
          "cluster-active-size",
          "cluster-remove-delay",
          "cluster-sync-interval",
          "config",
          "force",
          "max-result-buffer",
          "max-retry-attempts",
          "peer-election-timeout",
          "peer-heartbeat-interval",
          "retry-interval",
          "snapshot",
          "test.coverprofile",
          "test.outputdir",
          "v",
          "vv");

  private static final String EXPERIMENTAL_PREFIX = "experimental-";

  private final Map<String, Flag> flags = new LinkedHashMap<>();

  private FlagRegistry() {
    addMemberFlags();
    addUrlFlags();
    addBootstrapFlags();
    addDiscoveryFlags();
    addRaftAndStorageFlags();
    addLimitFlags();
    addClientSecurityFlags();
    addPeerSecurityFlags();
    addHttpAndLoggingFlags();
    addMonitoringFlags();
    addTracingFlags();
  }

  List<Flag> all() {
    return new ArrayList<>(flags.values());
  }

  /** The flag, also under its former name with {@code experimental-} in front; null if unknown. */
  @Nullable Flag find(String name) {
    Flag flag = flags.get(name);
    if (flag == null && name.startsWith(EXPERIMENTAL_PREFIX)) {
      return flags.get(name.substring(EXPERIMENTAL_PREFIX.length()));
    }
    return flag;
  }

  private void addMemberFlags() {
    stringFlag("name", "default", "Name of this member; an entry of --initial-cluster.");
    stringFlag("data-dir", "", "Directory of this member's data (default: NAME.etcd).");
    stringFlag("wal-dir", "", "Directory of the Raft log, if not the data directory.");
    stringFlag("config-file", "", "YAML file with all settings; other flags are then ignored.");
  }

  private void addUrlFlags() {
    supported("listen-client-urls", Kind.URLS, "http://localhost:2379", "Where clients connect.");
    supported("listen-client-http-urls", Kind.URLS, "", "Where HTTP alone is served, if apart.");
    supported(
        "advertise-client-urls",
        Kind.URLS,
        "http://localhost:2379",
        "Client URLs told to others; required with --listen-client-urls.");
    supported("listen-peer-urls", Kind.URLS, "http://localhost:2380", "Where members connect.");
    supported(
        "initial-advertise-peer-urls",
        Kind.URLS,
        "http://localhost:2380",
        "Peer URLs told to others.");
    supported("listen-metrics-urls", Kind.URLS, "", "Extra addresses of /metrics and /health.");
  }

  private void addBootstrapFlags() {
    stringFlag("initial-cluster", "", "Founders: NAME=URL,NAME=URL (default: this member alone).");
    supported(
        "initial-cluster-state",
        Kind.STRING,
        "new",
        "'new' to found a cluster, 'existing' to join one.");
    stringFlag("initial-cluster-token", "etcd-cluster", "Keeps clusters with equal URLs apart.");
    supported(
        "strict-reconfig-check",
        Kind.BOOL,
        "true",
        "Refuse membership changes that would lose the quorum.");
    boolFlag(
        "auto-promote-learners",
        false,
        "Give a learner its vote once it has caught up, while this member leads; not a flag of"
            + " etcd's.");
    boolFlag(
        "force-new-cluster",
        false,
        "Make this member a cluster of one, with its data; the others count as removed.");
  }

  private void addDiscoveryFlags() {
    rejected(
        "discovery-srv", Kind.STRING, "", "DNS domain whose SRV records list the initial cluster.");
    rejected("discovery-srv-name", Kind.STRING, "", "Suffix of the SRV service name.");
    stringFlag(
        "discovery-token",
        "",
        "Name of the new cluster in the discovery service; replaces --initial-cluster-token.");
    supported(
        "discovery-endpoints",
        Kind.LIST,
        "",
        "Client endpoints of the discovery service; replaces --initial-cluster.");
    supported(
        "discovery-dial-timeout",
        Kind.DURATION,
        "2s",
        "Timeout for connecting to the discovery service.");
    supported(
        "discovery-request-timeout",
        Kind.DURATION,
        "5s",
        "Timeout of one request to the discovery service.");
    supported(
        "discovery-keepalive-time",
        Kind.DURATION,
        "2s",
        "Idle time before a ping to the discovery service; gRPC raises it to 10s, 0 is off.");
    supported(
        "discovery-keepalive-timeout",
        Kind.DURATION,
        "6s",
        "Timeout of a ping to the discovery service.");
    boolFlag(
        "discovery-insecure-transport",
        true,
        "Use no TLS for discovery endpoints without a scheme, unless another TLS flag is set.");
    boolFlag(
        "discovery-insecure-skip-tls-verify",
        false,
        "Accept any certificate from the discovery service; for tests only.");
    stringFlag("discovery-cert", "", "Client certificate for the discovery service.");
    stringFlag("discovery-key", "", "Private key of --discovery-cert.");
    stringFlag(
        "discovery-cacert", "", "CA bundle that verifies the discovery service's certificate.");
    stringFlag("discovery-user", "", "User name for the discovery service.");
    stringFlag("discovery-password", "", "Password of --discovery-user.");
    ignored("discovery-fallback", Kind.STRING, "exit");
  }

  private void addRaftAndStorageFlags() {
    uintFlag("heartbeat-interval", "100", "Milliseconds between a leader's heartbeats.");
    uintFlag(
        "election-timeout",
        "1000",
        "Milliseconds without a heartbeat before a follower may campaign.");
    ignored("initial-election-tick-advance", Kind.BOOL, "true");
    ignored("pre-vote", Kind.BOOL, "true");
    uintFlag(
        "snapshot-count",
        "10000",
        "Applied entries between snapshots; from 10000 on, the size of the log decides.");
    ignored("snapshot-catchup-entries", Kind.UINT, "5000");
    boolFlag("unsafe-no-fsync", false, "Do not fsync the Raft log; a power failure loses data.");
    stringFlag("auto-compaction-mode", "periodic", "'periodic' or 'revision'.");
    stringFlag(
        "auto-compaction-retention", "0", "Hours or duration kept, or revisions kept; 0 is off.");
    uintFlag(
        "compaction-batch-limit", "500", "Key versions in one batch of a physical compaction.");
    supported("compaction-sleep-interval", Kind.DURATION, "0s", "Pause between those batches.");
    ignored("max-wals", Kind.UINT, "5");
    ignored("max-snapshots", Kind.UINT, "5");
    ignored("backend-batch-interval", Kind.DURATION, "0s");
    ignored("backend-batch-limit", Kind.INT, "0");
    ignored("backend-bbolt-freelist-type", Kind.STRING, "map");
    ignored("bootstrap-defrag-threshold-megabytes", Kind.UINT, "0");
    ignored("memory-mlock", Kind.BOOL, "false");
    ignored("logger", Kind.STRING, "zap");
    ignored("v2-deprecation", Kind.STRING, "write-only");
  }

  private void addLimitFlags() {
    supported("quota-backend-bytes", Kind.INT, "0", "Storage quota; 0 is 2 GiB, -1 is none.");
    uintFlag(
        "store-memory-bytes",
        "134217728",
        "Memory of the store for caches and what isn't written out yet; not a flag of etcd's.");
    uintFlag("max-txn-ops", "128", "Operations in one list of a transaction.");
    uintFlag(
        "max-request-bytes",
        Integer.toString(MemberLimits.DEFAULT_MAX_REQUEST_BYTES),
        "Largest client request that this member accepts; at most 16777216.");
    uintFlag("max-concurrent-streams", "4294967295", "Streams of one client connection.");
    supported("max-learners", Kind.INT, "1", "Non-voting members at a time.");
    supported("grpc-keepalive-min-time", Kind.DURATION, "5s", "Least pause between pings.");
    supported("grpc-keepalive-interval", Kind.DURATION, "2h", "Pause before the server pings.");
    supported("grpc-keepalive-timeout", Kind.DURATION, "20s", "Time to answer a ping.");
    ignored("raft-read-timeout", Kind.DURATION, "5s");
    ignored("raft-write-timeout", Kind.DURATION, "5s");
    ignored("socket-reuse-port", Kind.BOOL, "false");
    ignored("socket-reuse-address", Kind.BOOL, "false");
  }

  private void addClientSecurityFlags() {
    stringFlag("cert-file", "", "Server certificate for clients.");
    stringFlag("key-file", "", "Its key.");
    // A member opens no connection to itself.
    ignored("client-cert-file", Kind.STRING, "");
    ignored("client-key-file", Kind.STRING, "");
    boolFlag("client-cert-auth", false, "Demand client certificates.");
    stringFlag("trusted-ca-file", "", "Authorities for client certificates.");
    supported("auto-tls", Kind.BOOL, "false", "Self-signed certificate for clients.");
    supported("client-crl-file", Kind.STRING, "", "Revoked client certificates.");
    supported("client-cert-allowed-hostname", Kind.LIST, "", "Accepted host names.");
    supported("client-cert-allowed-cn", Kind.LIST, "", "Accepted common names.");
    ignored("client-skip-client-san-verification", Kind.BOOL, "false");
    supported("cipher-suites", Kind.LIST, "", "Suites of TLS 1.2, comma-separated.");
    stringFlag("tls-min-version", "TLS1.2", "Least TLS version.");
    stringFlag("tls-max-version", "", "Highest TLS version.");
    uintFlag("self-signed-cert-validity", "1", "Years.");
    stringFlag("auth-token", "simple", "'simple' or 'jwt,...'.");
    uintFlag("auth-token-ttl", "300", "Life of a simple token in seconds.");
    uintFlag("bcrypt-cost", "10", "Work factor of password hashes.");
  }

  private void addPeerSecurityFlags() {
    supported("peer-cert-file", Kind.STRING, "", "Certificate for members.");
    supported("peer-key-file", Kind.STRING, "", "Its key.");
    supported("peer-client-cert-file", Kind.STRING, "", "Certificate for dialling members.");
    supported("peer-client-key-file", Kind.STRING, "", "Its key.");
    supported("peer-client-cert-auth", Kind.BOOL, "false", "Demand certificates of members.");
    supported("peer-trusted-ca-file", Kind.STRING, "", "Authorities for members.");
    supported("peer-auto-tls", Kind.BOOL, "false", "Self-signed certificate for members.");
    supported("peer-crl-file", Kind.STRING, "", "Revoked certificates of members.");
    supported("peer-cert-allowed-cn", Kind.LIST, "", "Accepted common names.");
    supported("peer-cert-allowed-hostname", Kind.LIST, "", "Accepted host names.");
    ignored("peer-skip-client-san-verification", Kind.BOOL, "false");
  }

  private void addHttpAndLoggingFlags() {
    supported("cors", Kind.LIST, "*", "Allowed origins.");
    supported("host-whitelist", Kind.LIST, "*", "Accepted Host headers on plain HTTP.");
    supported("enable-grpc-gateway", Kind.BOOL, "true", "Serve the JSON gateway.");
    boolFlag(
        "enable-pprof", false, "Serve /debug/pprof/: threads, heap, profile; anybody may ask.");
    supported("metrics", Kind.STRING, "basic", "'basic', or 'extensive' for gRPC histograms too.");
    stringFlag("log-level", "info", "debug, info, warn, error, panic or fatal.");
    stringFlag("log-format", "json", "'json' or 'console'.");
    supported("log-outputs", Kind.LIST, "default", "stdout, stderr or files.");
    boolFlag("enable-log-rotation", false, "Rotate the one file of --log-outputs.");
    stringFlag(
        "log-rotation-config-json",
        "{\"maxsize\": 100, \"maxage\": 0, \"maxbackups\": 0, \"localtime\": false,"
            + " \"compress\": false}",
        "Size in MiB; days and number of old files, 0 for all.");
  }

  private void addMonitoringFlags() {
    supported("watch-progress-notify-interval", Kind.DURATION, "10m", "Pause between notices.");
    supported("warning-apply-duration", Kind.DURATION, "100ms", "Slow apply is logged.");
    supported("warning-unary-request-duration", Kind.DURATION, "300ms", "Slow calls are logged.");
    supported("corrupt-check-time", Kind.DURATION, "0s", "Pause between comparisons of members.");
    boolFlag("initial-corrupt-check", false, "Compare with the other members at start.");
    boolFlag("compact-hash-check-enabled", true, "Compare members after compactions.");
    supported("compact-hash-check-time", Kind.DURATION, "1m", "Pause between looks for one.");
    ignored("downgrade-check-time", Kind.DURATION, "5s");
    supported(
        "feature-gates", Kind.LIST, "", "InitialCorruptCheck, CompactHashCheck; others warn.");
  }

  private void addTracingFlags() {
    notImplemented("enable-distributed-tracing", Kind.BOOL, "false", "Tracing.");
    notImplemented("distributed-tracing-address", Kind.STRING, "localhost:4317", "Tracing.");
    notImplemented("distributed-tracing-service-name", Kind.STRING, "etcd", "Tracing.");
    notImplemented("distributed-tracing-instance-id", Kind.STRING, "", "Tracing.");
    notImplemented("distributed-tracing-sampling-rate", Kind.UINT, "0", "Tracing.");
  }

  private void stringFlag(String name, String defaultValue, String help) {
    supported(name, Kind.STRING, defaultValue, help);
  }

  private void boolFlag(String name, boolean defaultValue, String help) {
    supported(name, Kind.BOOL, Boolean.toString(defaultValue), help);
  }

  private void uintFlag(String name, String defaultValue, String help) {
    supported(name, Kind.UINT, defaultValue, help);
  }

  private void supported(String name, Kind kind, String defaultValue, String help) {
    flags.put(name, new Flag(name, kind, defaultValue, Support.SUPPORTED, help));
  }

  private void notImplemented(String name, Kind kind, String defaultValue, String help) {
    flags.put(name, new Flag(name, kind, defaultValue, Support.NOT_IMPLEMENTED, help));
  }

  private void rejected(String name, Kind kind, String defaultValue, String help) {
    flags.put(name, new Flag(name, kind, defaultValue, Support.REJECTED, help));
  }

  private void ignored(String name, Kind kind, String defaultValue) {
    flags.put(name, new Flag(name, kind, defaultValue, Support.IGNORED, "Accepted, no effect."));
  }
}
