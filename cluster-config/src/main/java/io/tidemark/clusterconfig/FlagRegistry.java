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

/**
 * The definitions of all server flags, in {@code --help} order. Immutable.
 *
 * <p>The tables in {@code docs/reference/configuration.md} are generated from them.
 */
final class FlagRegistry {
  static final FlagRegistry INSTANCE = new FlagRegistry();

  /**
   * etcd's default for {@code --initial-cluster}. etcd treats this value as if the flag were unset.
   */
  static final String ETCD_DEFAULT_INITIAL_CLUSTER = "default=http://localhost:2380";

  /**
   * Flags of early etcd releases that etcd 3.7 and Tidemark accept but ignore. They never consume
   * the next argument, so a value must be given as {@code --flag=value}.
   */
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

  private static final String USAGE =
      """
      Usage:

        tidemark [flags]
          Start a member.

        tidemark --version
          Show the version.

      Each flag can also be set by an environment variable: ETCD_SOME_FLAG for --some-flag.
      Flags override environment variables. With --config-file, only the file is used.
      A duration is a number with a unit (ns, us, ms, s, m, h), such as 500ms or 1h30m.

      Flags (default values in quotes):
      """;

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
    addBackupFlags();
    addStandbyFlags();
  }

  List<Flag> all() {
    return new ArrayList<>(flags.values());
  }

  /** Returns the flag with this name or {@code experimental-} alias, or null if there is none. */
  @Nullable Flag find(String name) {
    Flag flag = flags.get(name);
    if (flag == null && name.startsWith(EXPERIMENTAL_PREFIX)) {
      return flags.get(name.substring(EXPERIMENTAL_PREFIX.length()));
    }
    return flag;
  }

  /** Returns the output of {@code --help}. */
  String helpText() {
    StringBuilder text = new StringBuilder(USAGE);
    for (Flag flag : flags.values()) {
      text.append("  --").append(flag.name());
      if (!flag.defaultValue().isEmpty()) {
        text.append(" '").append(flag.defaultValue()).append('\'');
      }
      text.append("\n    ").append(flag.usage()).append('\n');
    }
    return text.toString();
  }

  private void addMemberFlags() {
    textFlag(
        "name",
        "default",
        "Human-readable name of this member; must match an entry of --initial-cluster.");
    textFlag(
        "data-dir",
        "",
        "Path to the data directory (default: NAME.etcd, where NAME is the value of --name).");
    textFlag(
        "wal-dir",
        "",
        "Path to a dedicated directory for the Raft log (default: inside the data directory).");
    textFlag(
        "config-file",
        "",
        "Path to a YAML configuration file. If set, all other flags and environment"
            + " variables are ignored.");
  }

  private void addUrlFlags() {
    urlsFlag(
        "listen-client-urls",
        "http://localhost:2379",
        "Comma-separated URLs to listen on for client gRPC and HTTP traffic.");
    urlsFlag(
        "listen-client-http-urls",
        "",
        "Comma-separated URLs to listen on for client HTTP traffic only. If set,"
            + " --listen-client-urls serves only gRPC.");
    urlsFlag(
        "advertise-client-urls",
        "http://localhost:2379",
        "Comma-separated client URLs of this member to advertise to clients and peers."
            + " Required if --listen-client-urls is set.");
    urlsFlag(
        "listen-peer-urls",
        "http://localhost:2380",
        "Comma-separated URLs to listen on for peer traffic.");
    urlsFlag(
        "initial-advertise-peer-urls",
        "http://localhost:2380",
        "Comma-separated peer URLs of this member to advertise to the rest of the cluster.");
    urlsFlag(
        "listen-metrics-urls",
        "",
        "Comma-separated additional URLs to listen on for /metrics and the health endpoints.");
    boolFlag(
        "metrics-name-users",
        false,
        "Give each user its own series on --listen-metrics-urls, which shows the user names to"
            + " everyone who reaches that port. Not an etcd flag.");
  }

  private void addBootstrapFlags() {
    textFlag(
        "initial-cluster",
        "",
        "Initial cluster members for bootstrapping, as NAME=PEER_URL,NAME=PEER_URL (default:"
            + " only this member).");
    textFlag(
        "initial-cluster-state",
        "new",
        "Initial cluster state: 'new' to bootstrap a cluster, 'existing' to join a running one.");
    textFlag(
        "initial-cluster-token",
        "etcd-cluster",
        "Token from which the cluster and member IDs are derived at bootstrap. Use a unique"
            + " token for each cluster.");
    boolFlag(
        "strict-reconfig-check", true, "Reject membership changes that would cause quorum loss.");
    boolFlag(
        "auto-promote-learners",
        false,
        "While this member is the leader, promote learners to voting members once they have"
            + " caught up. Not an etcd flag.");
    boolFlag(
        "autopilot",
        false,
        "Let a member with an empty data directory join the cluster by itself, replacing a member"
            + " that had its peer URL. Set it on every member. Not an etcd flag.");
    boolFlag(
        "read-replica",
        false,
        "With --autopilot, join the cluster as a read replica, which never votes. Not an etcd flag.");
    textFlag(
        "instance-id",
        "",
        "With --autopilot, identifies the pod that runs this member. If the member was removed while"
            + " it ran under another ID, its data is set aside and it joins again. Not an etcd flag.");
    boolFlag(
        "force-new-cluster",
        false,
        "Force a new single-member cluster from this member's data, removing all other members.");
    integerFlag(
        "force-new-cluster-bump-revision",
        "0",
        "With --force-new-cluster, raise the revision by this amount and mark the earlier revisions"
            + " as compacted, so that watchers reload. The value auto raises it above the revisions of"
            + " earlier recoveries too. Given together on the command line, both"
            + " also apply with --config-file. Not an etcd flag.");
  }

  private void addDiscoveryFlags() {
    textFlag("discovery-srv", "", "DNS domain whose SRV records list the initial cluster.");
    textFlag(
        "discovery-srv-name",
        "",
        "Suffix of the DNS SRV service name queried for --discovery-srv.");
    textFlag(
        "discovery-token",
        "",
        "Token that identifies the new cluster in the discovery service; replaces"
            + " --initial-cluster-token.");
    textFlag(
        "discovery-endpoints",
        "",
        "Comma-separated client endpoints of the v3 discovery service; replaces"
            + " --initial-cluster.");
    durationFlag(
        "discovery-dial-timeout",
        "2s",
        "Timeout (duration) for connecting to the discovery service; 0 disables the timeout.");
    durationFlag(
        "discovery-request-timeout",
        "5s",
        "Timeout (duration) of each request to the discovery service.");
    durationFlag(
        "discovery-keepalive-time",
        "2s",
        "Idle time (duration) before a keepalive ping is sent to the discovery service. gRPC"
            + " raises values below 10s to 10s; 0 disables pings.");
    durationFlag(
        "discovery-keepalive-timeout",
        "6s",
        "Timeout (duration) for the discovery service to acknowledge a keepalive ping.");
    boolFlag(
        "discovery-insecure-transport",
        true,
        "Connect without TLS to discovery endpoints that have no scheme, unless another"
            + " discovery TLS flag is set.");
    boolFlag(
        "discovery-insecure-skip-tls-verify",
        false,
        "Skip verification of the discovery service's TLS certificate. Insecure; for testing"
            + " only.");
    textFlag(
        "discovery-cert",
        "",
        "Path to the TLS client certificate presented to the discovery service.");
    textFlag("discovery-key", "", "Path to the private key for --discovery-cert.");
    textFlag(
        "discovery-cacert",
        "",
        "Path to the CA bundle used to verify the discovery service's TLS certificate.");
    textFlag("discovery-user", "", "User name for authenticating to the discovery service.");
    textFlag(
        "discovery-password",
        "",
        "Password of --discovery-user for authenticating to the discovery service.");
    ignored("discovery-fallback", Kind.TEXT, "exit");
  }

  private void addRaftAndStorageFlags() {
    integerFlag(
        "heartbeat-interval", "100", "Interval in milliseconds between the leader's heartbeats.");
    integerFlag(
        "election-timeout",
        "1000",
        "Time in milliseconds without a heartbeat before a follower may start an election."
            + " At least 5 times --heartbeat-interval, at most 50000.");
    integerFlag(
        "leader-priority",
        "0",
        "A leader hands over to a healthy voter with a higher number. Not an etcd flag.");
    ignored("initial-election-tick-advance", Kind.BOOL, "true");
    ignored("pre-vote", Kind.BOOL, "true");
    integerFlag(
        "snapshot-count",
        "10000",
        "Number of applied Raft entries that triggers a snapshot. With 10000 or more, only"
            + " the size of the Raft log triggers snapshots.");
    integerFlag(
        "snapshot-catchup-entries",
        "0",
        "Minimum number of Raft entries that a snapshot leaves in the log for slow followers."
            + " The entries since the previous snapshot are always left.");
    boolFlag(
        "unsafe-no-fsync",
        false,
        "Disable fsync of the Raft log. Unsafe: a power failure can lose acknowledged writes.");
    textFlag(
        "auto-compaction-mode",
        "periodic",
        "How --auto-compaction-retention is interpreted: 'periodic' (time) or 'revision' (number of revisions).");
    textFlag(
        "auto-compaction-retention",
        "0",
        "History retained by auto-compaction: hours or a duration such as 30m in"
            + " periodic mode, a number of revisions in revision mode. 0 disables"
            + " auto-compaction.");
    integerFlag(
        "compaction-batch-limit",
        "500",
        "Maximum number of key versions in each batch of a history compaction.");
    durationFlag(
        "compaction-sleep-interval",
        "0s",
        "Time (duration) to sleep between the batches of a history compaction.");
    ignored("max-wals", Kind.INTEGER, "5");
    ignored("max-snapshots", Kind.INTEGER, "5");
    ignored("backend-batch-interval", Kind.DURATION, "0s");
    ignored("backend-batch-limit", Kind.INTEGER, "0");
    ignored("backend-bbolt-freelist-type", Kind.TEXT, "map");
    ignored("bootstrap-defrag-threshold-megabytes", Kind.INTEGER, "0");
    ignored("memory-mlock", Kind.BOOL, "false");
    ignored("logger", Kind.TEXT, "zap");
    ignored("v2-deprecation", Kind.TEXT, "write-only");
  }

  private void addLimitFlags() {
    integerFlag(
        "quota-backend-bytes",
        "0",
        "Storage quota in bytes; exceeding it raises the NOSPACE alarm. 0 selects 2 GiB; a"
            + " negative value disables the quota.");
    integerFlag(
        "memory-bytes",
        "0",
        "Memory budget in bytes of the whole process; at least 268435456 (256 MiB). 0"
            + " selects the memory of the container or machine. Not an etcd flag.");
    integerFlag(
        "store-memory-bytes",
        "0",
        "Memory in bytes for the RocksDB block cache and memtables; at least 16777216"
            + " (16 MiB). 0 selects their share of the memory budget. Not an etcd flag.");
    integerFlag(
        "max-txn-ops",
        "128",
        "Maximum number of operations in each list (compare, success, failure) of a transaction.");
    integerFlag(
        "max-request-bytes",
        Integer.toString(MemberLimits.DEFAULT_MAX_REQUEST_BYTES),
        "Maximum size in bytes of a client request; lowered to 16 MiB, and to what the memory allows.");
    integerFlag(
        "max-concurrent-streams",
        "4294967295",
        "Maximum number of concurrent HTTP/2 streams on each client connection.");
    integerFlag(
        "max-learners", "1", "Maximum number of learners (non-voting members) in the cluster.");
    durationFlag(
        "grpc-keepalive-min-time",
        "5s",
        "Minimum interval (duration) between a client's keepalive pings. A client that pings"
            + " more often is disconnected.");
    durationFlag(
        "grpc-keepalive-interval",
        "2h",
        "Idle time (duration) before the server sends a keepalive ping on a client"
            + " connection; 0 disables pings.");
    durationFlag(
        "grpc-keepalive-timeout",
        "20s",
        "Time (duration) to wait for a client to acknowledge a keepalive ping before closing"
            + " its connection; 0 disables pings.");
    ignored("raft-read-timeout", Kind.DURATION, "5s");
    ignored("raft-write-timeout", Kind.DURATION, "5s");
    ignored("socket-reuse-port", Kind.BOOL, "false");
    ignored("socket-reuse-address", Kind.BOOL, "false");
  }

  private void addClientSecurityFlags() {
    textFlag("cert-file", "", "Path to the TLS server certificate presented to clients.");
    textFlag("key-file", "", "Path to the private key for --cert-file.");
    // These two flags are unused because a member never connects to its own client port.
    ignored("client-cert-file", Kind.TEXT, "");
    ignored("client-key-file", Kind.TEXT, "");
    boolFlag(
        "client-cert-auth",
        false,
        "Require clients to present a TLS certificate signed by a trusted CA.");
    textFlag(
        "trusted-ca-file",
        "",
        "Path to the CA bundle used to verify client certificates. If set, clients must"
            + " present a certificate.");
    boolFlag(
        "auto-tls",
        false,
        "Use a generated self-signed certificate for client TLS, unless --cert-file is set.");
    textFlag(
        "client-crl-file",
        "",
        "Path to the certificate revocation list (CRL) for client certificates.");
    textFlag(
        "client-cert-allowed-hostname",
        "",
        "Comma-separated host names, one of which must match a subject alternative name of a"
            + " client's certificate (default: any).");
    textFlag(
        "client-cert-allowed-cn",
        "",
        "Comma-separated common names (CN) allowed in client certificates (default: any)."
            + " Not an etcd flag.");
    ignored("client-skip-client-san-verification", Kind.BOOL, "false");
    textFlag(
        "cipher-suites",
        "",
        "Comma-separated TLS 1.2 cipher suites for client and peer connections (default:"
            + " Go's default suites, as in etcd).");
    textFlag(
        "tls-min-version",
        "TLS1.2",
        "Minimum TLS version for client and peer connections: 'TLS1.2' or 'TLS1.3'.");
    textFlag(
        "tls-max-version",
        "",
        "Maximum TLS version for client and peer connections: 'TLS1.2' or 'TLS1.3' (default:"
            + " the highest supported).");
    integerFlag(
        "self-signed-cert-validity",
        "1",
        "Validity in years of the certificates generated by --auto-tls and --peer-auto-tls.");
    textFlag(
        "auth-token",
        "simple",
        "Type of authentication token: 'simple', or 'jwt,sign-method=ALG,pub-key=FILE,priv-key=FILE,ttl=DURATION'.");
    integerFlag("auth-token-ttl", "300", "Lifetime in seconds of a simple authentication token.");
    integerFlag(
        "bcrypt-cost", "10", "Cost factor for hashing passwords with bcrypt, from 4 to 31.");
    textFlag(
        "root-password",
        "",
        "If authentication is disabled, give the user root this password and enable"
            + " authentication before serving clients. Not an etcd flag.");
    textFlag(
        "root-password-file",
        "",
        "Path to a file that contains the value of --root-password. Not an etcd flag.");
  }

  private void addPeerSecurityFlags() {
    textFlag("peer-cert-file", "", "Path to the TLS certificate presented to peers.");
    textFlag("peer-key-file", "", "Path to the private key for --peer-cert-file.");
    textFlag(
        "peer-client-cert-file",
        "",
        "Path to the TLS client certificate for outgoing peer connections (default:"
            + " --peer-cert-file).");
    textFlag("peer-client-key-file", "", "Path to the private key for --peer-client-cert-file.");
    boolFlag(
        "peer-client-cert-auth",
        false,
        "Require connecting peers to present a TLS certificate signed by a trusted CA.");
    textFlag(
        "peer-trusted-ca-file",
        "",
        "Path to the CA bundle used to verify peer certificates. If set, connecting peers"
            + " must present a certificate.");
    boolFlag(
        "peer-auto-tls",
        false,
        "Use a generated self-signed certificate for peer TLS, unless --peer-cert-file is"
            + " set. Peer certificates are then not verified.");
    textFlag(
        "peer-crl-file",
        "",
        "Path to the certificate revocation list (CRL) for peer certificates.");
    textFlag(
        "peer-cert-allowed-cn",
        "",
        "Comma-separated common names (CN) allowed in peer certificates (default: any).");
    textFlag(
        "peer-cert-allowed-hostname",
        "",
        "Comma-separated host names, one of which must match a subject alternative name of a"
            + " peer's certificate (default: any).");
    boolFlag(
        "peer-skip-client-san-verification",
        false,
        "Accept a peer's certificate although it is not for the address that the peer connects from.");
  }

  private void addHttpAndLoggingFlags() {
    textFlag(
        "cors",
        "*",
        "Comma-separated origins allowed for cross-origin (CORS) HTTP requests; '*' allows all.");
    textFlag(
        "host-whitelist",
        "*",
        "Comma-separated host names accepted in the Host header of client HTTP requests"
            + " without TLS; '*' allows all.");
    boolFlag(
        "enable-grpc-gateway",
        true,
        "Enable the gRPC gateway, which serves the v3 API as JSON over HTTP.");
    boolFlag(
        "enable-console",
        true,
        "Serve the web console at /console. It needs the gRPC gateway. Not an etcd flag.");
    ignored("enable-pprof", Kind.BOOL, "false");
    textFlag(
        "metrics",
        "basic",
        "Level of detail of exported metrics: 'basic', or 'extensive' to add gRPC latency"
            + " histograms.");
    textFlag(
        "log-level",
        "info",
        "Minimum log level: 'debug', 'info', 'warn', 'error', 'panic' or 'fatal'.");
    textFlag("log-format", "json", "Log format: 'json' or 'console' (plain text).");
    textFlag(
        "log-outputs",
        "default",
        "Comma-separated log destinations: 'stdout', 'stderr' or file paths. 'default' is stderr.");
    boolFlag(
        "enable-log-rotation",
        false,
        "Enable rotation of the log file. --log-outputs must contain exactly one file path.");
    textFlag(
        "log-rotation-config-json",
        "{\"maxsize\": 100, \"maxage\": 0, \"maxbackups\": 0, \"localtime\": false,"
            + " \"compress\": false}",
        "Log rotation settings as JSON: maxsize (MiB per file), maxage (days to keep rotated"
            + " files), maxbackups (number of rotated files to keep), localtime (local time in"
            + " file names), compress. A maxage or maxbackups of 0 means no limit.");
    textFlag(
        "audit-log-path",
        "",
        "Write an audit log to this file, or to 'stdout' or 'stderr'. Not an etcd flag.");
    textFlag(
        "audit-log-level",
        "writes",
        "What the audit log records: 'writes' (changes, logins, snapshots and denied "
            + "requests), or 'all' to add reads and watch creations. Not an etcd flag.");
    textFlag(
        "audit-log-rotation-config-json",
        "{\"maxsize\": 100, \"maxbackups\": 10}",
        "Rotation settings of the audit log file, in the format of "
            + "--log-rotation-config-json. Not an etcd flag.");
  }

  private void addMonitoringFlags() {
    durationFlag(
        "watch-progress-notify-interval",
        "10m",
        "Interval (duration) between progress notifications to idle watchers that requested"
            + " them; at least 100ms.");
    durationFlag(
        "warning-apply-duration",
        "100ms",
        "Log a warning if applying a Raft entry or executing a read takes longer than this"
            + " duration.");
    durationFlag(
        "warning-unary-request-duration",
        "300ms",
        "Log a warning if a unary request takes longer than this duration.");
    durationFlag(
        "corrupt-check-time",
        "0s",
        "Interval (duration) at which the leader compares the members' KV hashes to detect"
            + " corruption; 0 disables the check.");
    boolFlag(
        "initial-corrupt-check",
        false,
        "Compare this member's KV hash with its peers' at startup, before serving clients,"
            + " to detect corruption. Not an etcd flag.");
    boolFlag(
        "compact-hash-check-enabled",
        true,
        "Have the leader compare the members' KV hashes after each compaction to detect"
            + " corruption. Not an etcd flag.");
    durationFlag(
        "compact-hash-check-time",
        "1m",
        "Interval (duration) at which the leader checks for a new compaction and, if there"
            + " is one, compares the members' KV hashes.");
    ignored("downgrade-check-time", Kind.DURATION, "5s");
    textFlag(
        "feature-gates",
        "",
        "Comma-separated NAME=BOOL feature gates. InitialCorruptCheck, CompactHashCheck and"
            + " SetMemberLocalAddr are supported; etcd's other gates only cause a warning.");
  }

  private void addBackupFlags() {
    textFlag(
        "backup-url",
        "",
        "Back up continuously to this directory or s3://BUCKET/PREFIX. Set it on all members. Not an etcd flag.");
    textFlag(
        "backup-key-file",
        "",
        "Path to a file with the key that encrypts the backup. Not an etcd flag.");
    durationFlag(
        "backup-interval",
        "2s",
        "Interval (duration) at which the leader uploads the log to --backup-url. Not an etcd flag.");
    durationFlag(
        "backup-snapshot-interval",
        "1h",
        "Interval (duration) at which the leader uploads a snapshot to --backup-url. Not an etcd flag.");
    durationFlag(
        "backup-retention",
        "24h",
        "How far back (duration) the backup stays restorable. Not an etcd flag.");
    textFlag(
        "restore-url",
        "",
        "Start a new cluster from the backup in this directory or s3://BUCKET/PREFIX. Ignored if the member has data or joins a cluster. Not an etcd flag.");
    textFlag(
        "restore-timeline",
        "",
        "Timeline in --restore-url to restore; required if there are several. Not an etcd flag.");
    integerFlag(
        "restore-to-revision",
        "0",
        "Revision to restore from --restore-url, or 0 for the latest state. Not an etcd flag.");
    integerFlag(
        "restore-bump-revision",
        "auto",
        "With auto, start above every revision in --restore-url and above those of earlier restores, and mark the earlier revisions as compacted. A number is the least distance from the revisions in the archive. 0 keeps the revision and the history. Not an etcd flag.");
    textFlag(
        "restore-key-file",
        "",
        "Path to a file with the keys that decrypt --restore-url. Not an etcd flag.");
  }

  private void addStandbyFlags() {
    urlsFlag(
        "standby-of",
        "",
        "Make a new cluster a standby of the etcd or Tidemark cluster at these client URLs. Set it on all members. After the promotion, the cluster keeps that source fenced until the flag is removed. Not an etcd flag.");
    textFlag(
        "standby-cacert",
        "",
        "Path to the CAs that verify the members in --standby-of. Not an etcd flag.");
    textFlag(
        "standby-cert",
        "",
        "Path to the client certificate presented to --standby-of. Not an etcd flag.");
    textFlag("standby-key", "", "Path to the private key for --standby-cert. Not an etcd flag.");
    textFlag(
        "standby-user", "", "User of --standby-of, who needs the role root. Not an etcd flag.");
    textFlag("standby-password", "", "Password of --standby-user. Not an etcd flag.");
    textFlag(
        "standby-password-file",
        "",
        "Path to a file that contains the value of --standby-password. Not an etcd flag.");
  }

  private void addTracingFlags() {
    boolFlag("enable-distributed-tracing", false, "Enable OpenTelemetry distributed tracing.");
    textFlag(
        "distributed-tracing-address",
        "localhost:4317",
        "Address (HOST:PORT) of the OpenTelemetry collector for distributed tracing.");
    textFlag(
        "distributed-tracing-service-name", "etcd", "Service name reported in distributed traces.");
    textFlag(
        "distributed-tracing-instance-id",
        "",
        "Instance ID that identifies this member in distributed traces.");
    integerFlag(
        "distributed-tracing-sampling-rate",
        "0",
        "Number of requests per million that are traced, besides those whose caller traces them.");
  }

  private void textFlag(String name, String defaultValue, String help) {
    supported(name, Kind.TEXT, defaultValue, help);
  }

  private void integerFlag(String name, String defaultValue, String help) {
    supported(name, Kind.INTEGER, defaultValue, help);
  }

  private void boolFlag(String name, boolean defaultValue, String help) {
    supported(name, Kind.BOOL, Boolean.toString(defaultValue), help);
  }

  private void durationFlag(String name, String defaultValue, String help) {
    supported(name, Kind.DURATION, defaultValue, help);
  }

  private void urlsFlag(String name, String defaultValue, String help) {
    supported(name, Kind.URLS, defaultValue, help);
  }

  private void supported(String name, Kind kind, String defaultValue, String help) {
    flags.put(name, new Flag(name, kind, defaultValue, Support.SUPPORTED, help));
  }

  private void ignored(String name, Kind kind, String defaultValue) {
    flags.put(
        name,
        new Flag(
            name,
            kind,
            defaultValue,
            Support.IGNORED,
            "Accepted for compatibility with etcd; has no effect."));
  }
}
