package io.tidemark.server;

import io.tidemark.clusterconfig.MemberConfig;
import io.tidemark.clusterconfig.TidemarkVersion;
import io.tidemark.clusterconfig.model.AutoCompactionConfig;
import io.tidemark.clusterconfig.model.MemberUrls;
import io.tidemark.clusterconfig.model.SecurityConfig;
import io.tidemark.clusterconfig.model.TlsInfo;
import io.tidemark.clusterconfig.types.Redaction;
import io.tidemark.common.memory.MemoryBudget;
import io.tidemark.member.config.RaftConfigMapper;
import io.tidemark.member.config.RaftMemberConfig;
import io.tidemark.statemachine.feature.SupportedLevels;
import java.net.URI;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.spi.LoggingEventBuilder;

/**
 * Logs a member's version, configuration and listeners at startup, with etcd's messages. Never logs
 * keys, passwords, token options or the credentials in a URL.
 */
final class StartupLog {
  private static final Logger LOG = LoggerFactory.getLogger(StartupLog.class);

  private StartupLog() {}

  /** Returns the effective settings by flag name, in a fixed order. */
  static Map<String, Object> effectiveFlags(MemberConfig config) {
    Map<String, Object> flags = new LinkedHashMap<>();
    flags.put("name", config.name());
    flags.put("data-dir", config.dataDir());
    flags.put("force-new-cluster", config.bootstrap().forceNewCluster());
    flags.put("heartbeat-interval", config.raft().heartbeatIntervalMillis() + "ms");
    flags.put("election-timeout", config.raft().electionTimeoutMillis() + "ms");
    flags.put("snapshot-count", config.raft().snapshotCount());
    flags.put("snapshot-catchup-entries", config.raft().snapshotCatchupEntries());
    flags.put("initial-advertise-peer-urls", redacted(config.urls().advertisePeer()));
    flags.put("listen-peer-urls", config.urls().listenPeer());
    flags.put("advertise-client-urls", redacted(config.urls().advertiseClient()));
    flags.put("listen-client-urls", config.urls().listenClient());
    flags.put("listen-client-http-urls", config.urls().listenClientHttp());
    flags.put("listen-metrics-urls", config.urls().listenMetrics());
    flags.put("cors", redacted(config.http().cors()));
    flags.put("host-whitelist", config.http().hostWhitelist());
    flags.put("initial-cluster", Redaction.urls(config.bootstrap().initialClusterFlag()));
    flags.put("initial-cluster-state", config.bootstrap().state().name().toLowerCase(Locale.ROOT));
    flags.put("quota-backend-bytes", config.limits().quotaBackendBytes());
    flags.put("max-request-bytes", config.limits().maxRequestBytes());
    flags.put("max-txn-ops", config.limits().maxTxnOps());
    flags.put("max-concurrent-streams", config.limits().maxConcurrentStreams());
    flags.put("max-learners", config.limits().maxLearners());
    flags.put("initial-corrupt-check", config.corruption().initialCheck());
    flags.put("corrupt-check-time", config.corruption().checkInterval().toSeconds() + "s");
    flags.put("auto-compaction-mode", config.compaction().mode().name().toLowerCase(Locale.ROOT));
    flags.put("auto-compaction-retention", retention(config.compaction()));
    flags.replaceAll((name, value) ->
        Redaction.setting(value.toString()).equals(Redaction.MASK) ? Redaction.MASK : value);
    return flags;
  }

  private static List<String> redacted(List<?> urls) {
    return urls.stream().map(url -> Redaction.urls(url.toString())).toList();
  }

  /**
   * Logs the version and configuration. Called before anything is opened, so that they appear even
   * if startup fails or hangs.
   */
  static void logStarting(MemberConfig config, TidemarkVersion version) {
    LoggingEventBuilder event =
        LOG.atInfo()
            .addKeyValue("etcd-version", version.server())
            .addKeyValue("tidemark-version", TidemarkVersion.TIDEMARK)
            .addKeyValue("min-feature-level", SupportedLevels.OF_PROCESS.min().number())
            .addKeyValue("max-feature-level", SupportedLevels.OF_PROCESS.max().number())
            .addKeyValue("java-version", System.getProperty("java.version"))
            .addKeyValue("os", System.getProperty("os.name"))
            .addKeyValue("arch", System.getProperty("os.arch"))
            .addKeyValue("max-cpu-available", Runtime.getRuntime().availableProcessors())
            .addKeyValue("max-heap-bytes", Runtime.getRuntime().maxMemory());
    for (Map.Entry<String, Object> flag : effectiveFlags(config).entrySet()) {
      event = event.addKeyValue(flag.getKey(), flag.getValue());
    }
    event.log("starting an etcd server");
    logMemoryBudget(RaftConfigMapper.memoryBudget(config.limits()));
    logTls("starting with peer TLS", config.security().peer(), config.security());
    logTls("starting with client TLS", config.security().client(), config.security());
  }

  private static void logMemoryBudget(MemoryBudget memory) {
    LOG.atInfo()
        .addKeyValue("memory-bytes", memory.totalBytes())
        .addKeyValue("heap-bytes", memory.heap().bytes())
        .addKeyValue("network-buffer-bytes", memory.networkBytes())
        .addKeyValue("block-cache-bytes", memory.blockCacheBytes())
        .addKeyValue("memtable-bytes", memory.memtableBytes())
        .addKeyValue("runtime-bytes", memory.runtimeBytes())
        .addKeyValue("max-range-response-bytes", memory.heap().largestReadBytes())
        .log("divided the memory budget");
  }

  /** Logs the member and cluster IDs, once they are resolved. */
  static void logIdentity(RaftMemberConfig raftConfig) {
    LOG.atInfo()
        .addKeyValue("local-member-id", Long.toHexString(raftConfig.memberId()))
        .addKeyValue("cluster-id", Long.toHexString(raftConfig.clusterId()))
        .addKeyValue("timeline", raftConfig.directory().timeline())
        .log("starting local member");
  }

  /** Logs the listen addresses, once all ports are bound. */
  static void logListeners(MemberUrls urls) {
    urls.listenPeer().forEach(url -> logListener("serving peer traffic", url));
    for (List<URI> clientUrls : List.of(urls.listenClient(), urls.listenClientHttp())) {
      for (URI url : clientUrls) {
        logListener(
            url.getScheme().endsWith("s")
                ? "serving client traffic securely"
                : "serving client traffic insecurely; this is strongly discouraged!",
            url);
      }
    }
    urls.listenMetrics().forEach(url -> logListener("serving metrics", url));
  }

  private static void logListener(String message, URI url) {
    LOG.atInfo().addKeyValue("address", url).log(message);
  }

  private static void logTls(String message, TlsInfo files, SecurityConfig securityConfig) {
    if (files.enabled()) {
      LOG.atInfo()
          .addKeyValue("cert-file", Objects.toString(files.certFile(), ""))
          .addKeyValue("trusted-ca-file", Objects.toString(files.trustedCaFile(), ""))
          .addKeyValue("crl-file", Objects.toString(files.crlFile(), ""))
          .addKeyValue("auto-tls", files.autoTls())
          .addKeyValue("client-cert-auth", files.clientCertAuth())
          .addKeyValue("allowed-cn", files.allowedCommonNames())
          .addKeyValue("allowed-hostname", files.allowedHostnames())
          .addKeyValue("cipher-suites", securityConfig.cipherSuites())
          .log(message);
    }
  }

  private static String retention(AutoCompactionConfig compaction) {
    return compaction.mode() == AutoCompactionConfig.Mode.REVISION
        ? Long.toString(compaction.retentionRevisions())
        : compaction.retentionPeriod().toSeconds() + "s";
  }
}
