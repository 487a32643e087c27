package io.tidemark.clusterconfig;

import io.tidemark.clusterconfig.model.BootstrapConfig;
import io.tidemark.clusterconfig.model.MemberUrls;
import io.tidemark.clusterconfig.model.SecurityConfig;
import io.tidemark.clusterconfig.model.TlsInfo;
import io.tidemark.clusterconfig.types.HostPort;
import io.tidemark.clusterconfig.types.PeerUrlMatcher;
import io.tidemark.clusterconfig.types.Redaction;
import io.tidemark.clusterconfig.types.Urls;
import java.net.URI;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Validates constraints that involve several flags, like etcd's {@code Config.Validate}. Records
 * errors and warnings in {@link FlagValues}.
 */
final class MemberConfigValidator {
  private static final int MAX_ELECTION_MILLIS = 50_000;
  private static final Set<String> TLS_VERSIONS = Set.of("TLS1.2", "TLS1.3");
  private static final Set<String> V2_DEPRECATION_STAGES =
      Set.of("write-only", "write-only-skip-check", "write-only-drop-data", "gone");

  private final FlagValues flags;
  private final MemberConfig config;

  MemberConfigValidator(FlagValues flags, MemberConfig config) {
    this.flags = flags;
    this.config = config;
  }

  /**
   * Runs all checks.
   *
   * @param malformedClusterEntries the errors from parsing {@code --initial-cluster}
   */
  void validate(List<String> malformedClusterEntries) {
    if (config.name().isEmpty()) {
      // The empty name is reserved: in the member list, it marks a member that has not started yet.
      flags.addError("--name must not be empty");
    }
    checkTiming();
    checkUrls();
    checkBootstrapMethod();
    checkAutopilot();
    checkTls();
    checkV2Deprecation();
    checkCluster(malformedClusterEntries);
  }

  /**
   * Rejects {@code --v2-deprecation} values, such as {@code not-yet}, that would require the v2
   * API. The flag has no other effect.
   */
  private void checkV2Deprecation() {
    String stage = flags.string("v2-deprecation");
    if (!flags.isFromFile() && !V2_DEPRECATION_STAGES.contains(stage)) {
      flags.addInvalidValue(
          "v2-deprecation",
          "invalid value \""
              + Redaction.show(stage, stage)
              + "\"; there is no v2 API, remove the flag");
    }
  }

  private void checkTiming() {
    int heartbeat = config.raft().heartbeatIntervalMillis();
    int election = config.raft().electionTimeoutMillis();
    if (heartbeat <= 0) {
      flags.addError("--heartbeat-interval must be >0 (set to " + heartbeat + "ms)");
    }
    if (election <= 0) {
      flags.addError("--election-timeout must be >0 (set to " + election + "ms)");
    }
    if (5L * heartbeat > election) {
      flags.addError(
          "--election-timeout[%sms] should be at least as 5 times as --heartbeat-interval[%sms]"
              .formatted(election, heartbeat));
    }
    if (election > MAX_ELECTION_MILLIS) {
      flags.addError(
          "--election-timeout[%sms] is too long, and should be set less than %sms"
              .formatted(election, MAX_ELECTION_MILLIS));
    }
  }

  private void checkUrls() {
    MemberUrls urls = config.urls();
    checkBindable("listen-client-urls", urls.listenClient());
    checkBindable("listen-client-http-urls", urls.listenClientHttp());
    checkBindable("listen-peer-urls", urls.listenPeer());
    checkBindable("listen-metrics-urls", urls.listenMetrics());
    checkHasHost("advertise-client-urls", urls.advertiseClient());
    checkHasHost("initial-advertise-peer-urls", urls.advertisePeer());
    List<String> grpcAddresses = urls.listenClient().stream().map(Urls::address).toList();
    for (URI url : urls.listenClientHttp()) {
      if (HostPort.of(url).port() != 0 && grpcAddresses.contains(Urls.address(url))) {
        flags.addInvalidValue(
            "listen-client-http-urls",
            "cannot bind both --listen-client-urls and --listen-client-http-urls on the same url "
                + url);
      }
    }
    if (!flags.isFromFile()
        && flags.isSet("listen-client-urls")
        && !flags.isSet("advertise-client-urls")) {
      flags.addError(
          "--advertise-client-urls is required when --listen-client-urls is set explicitly");
    }
  }

  private void checkBindable(String flag, List<URI> urls) {
    for (URI url : urls) {
      if (!Urls.isBindable(url)) {
        flags.addInvalidValue(flag, "expected IP in URL for binding (" + url + ")");
      }
    }
  }

  private void checkHasHost(String flag, List<URI> urls) {
    for (URI url : urls) {
      if (!Urls.isUnix(url) && HostPort.of(url).host().isEmpty()) {
        flags.addInvalidValue(flag, "unexpected empty host (" + url + ")");
      }
    }
  }

  private void checkCluster(List<String> malformedEntries) {
    Consumer<String> report =
        config.isInitialized()
            ? error -> flags.addWarning("ignored, as the data directory is initialized: " + error)
            : flags::addError;
    malformedEntries.forEach(
        reason -> report.accept(flags.invalidValueMessage("initial-cluster", reason)));
    Map<String, List<URI>> cluster = config.bootstrap().initialCluster();
    Set<URI> seen = new HashSet<>();
    for (List<URI> urls : cluster.values()) {
      for (URI url : urls) {
        if (!seen.add(url)) {
          report.accept(
              "initial cluster %s has duplicate url %s"
                  .formatted(config.bootstrap().initialClusterFlag(), url));
        }
      }
    }
    List<URI> localUrls = cluster.get(config.name());
    if (localUrls == null && config.bootstrap().autopilot()) {
      return; // the listed members are only the ones to contact
    }
    if (localUrls == null) {
      report.accept(
          "couldn't find local name \""
              + config.name()
              + "\" in the initial cluster configuration");
      return;
    }
    if (config.isInitialized()) {
      checkAdvertisedPeerUrls(localUrls, Duration.ZERO, report);
    } else if (config.bootstrap().state() == BootstrapConfig.ClusterState.EXISTING) {
      // When joining, only warn if the advertised peer URLs differ from --initial-cluster, as etcd
      // does: the URLs given to `member add` are authoritative, and the join validates them.
      checkAdvertisedPeerUrls(localUrls, Duration.ZERO, flags::addWarning);
    } else {
      Duration timeout =
          flags.errors().isEmpty() ? PeerUrlMatcher.FIRST_START_TIMEOUT : Duration.ZERO;
      checkAdvertisedPeerUrls(localUrls, timeout, report);
    }
  }

  private void checkAdvertisedPeerUrls(
      List<URI> localUrls, Duration dnsTimeout, Consumer<String> report) {
    PeerUrlMatcher matcher = new PeerUrlMatcher(dnsTimeout);
    if (matcher.matches(localUrls, config.urls().advertisePeer())) {
      return;
    }
    Set<URI> listed = new TreeSet<>(localUrls);
    Set<URI> advertised = new TreeSet<>(config.urls().advertisePeer());
    Set<URI> unadvertised = new TreeSet<>(listed);
    unadvertised.removeAll(advertised);
    if (!unadvertised.isEmpty()) {
      report.accept(
          "--initial-cluster has "
              + unadvertised.stream()
                  .map(url -> config.name() + "=" + url)
                  .collect(Collectors.joining(","))
              + " but missing from --initial-advertise-peer-urls="
              + joinUrls(advertised)
              + matcher.describeFailures());
    }
    Set<URI> unlisted = new TreeSet<>(advertised);
    unlisted.removeAll(listed);
    if (!unlisted.isEmpty()) {
      report.accept(
          "--initial-advertise-peer-urls has %s but missing from --initial-cluster=%s"
              .formatted(joinUrls(unlisted), config.bootstrap().initialClusterFlag()));
    }
  }

  private void checkBootstrapMethod() {
    long methods =
        Stream.of("initial-cluster", "discovery-endpoints", "discovery-srv")
            .filter(flag -> !flags.string(flag).isEmpty())
            .count();
    if (methods > 1) {
      flags.addError(
          "multiple discovery or bootstrap flags are set. Choose one of \"initial-cluster\","
              + " \"discovery-endpoints\" or \"discovery-srv\"");
    } else if (config.discovery() != null
        && config.bootstrap().state() == BootstrapConfig.ClusterState.EXISTING
        && !config.isInitialized()) {
      flags.addError(
          "discovery URL should not be set when joining existing initial cluster; replace the"
              + " --discovery-* flags with the --initial-cluster that `member add` printed");
    }
  }

  private void checkAutopilot() {
    if (!config.bootstrap().instanceId().isEmpty()
        && (!config.bootstrap().autopilot() || config.walDir() != null)) {
      flags.addError("--instance-id needs --autopilot, and does not support --wal-dir; omit it");
    }
    if (config.bootstrap().readReplica() && !config.bootstrap().autopilot()) {
      flags.addError(
          "--read-replica needs --autopilot; otherwise omit it, and add the member with"
              + " `tidemarkctl member add --read-replica`");
    }
    if (config.bootstrap().autopilot()
        && (config.discovery() != null
            || config.urls().listenPeer().stream().anyMatch(Urls::isUnix))) {
      flags.addError(
          "--autopilot supports neither --discovery-endpoints nor Unix sockets as peer URLs; use"
              + " --initial-cluster or --discovery-srv with http or https URLs");
    }
  }

  private void checkTls() {
    SecurityConfig security = config.security();
    MemberUrls urls = config.urls();
    boolean clientTls =
        Stream.of(urls.listenClient(), urls.listenClientHttp(), urls.listenMetrics())
            .flatMap(List::stream)
            .anyMatch(Urls::isTls);
    checkTlsFiles("", security.client(), clientTls);
    checkTlsFiles("peer-", security.peer(), security.peer().enabled());
    checkSchemes("client", "--cert-file, --key-file", security.client(), urls.listenClient());
    checkSchemes("peer", "--peer-cert-file, --peer-key-file", security.peer(), urls.listenPeer());
    if (!security.client().enabled() && urls.listenMetrics().stream().anyMatch(Urls::isTls)) {
      flags.addError(
          "client TLS key/cert (--cert-file, --key-file) must be provided for metrics secure url");
    }
    checkTlsVersion("tls-min-version", security.tlsMinVersion());
    if (!security.tlsMaxVersion().isEmpty()) {
      checkTlsVersion("tls-max-version", security.tlsMaxVersion());
      if (TLS_VERSIONS.containsAll(List.of(security.tlsMinVersion(), security.tlsMaxVersion()))
          && security.tlsMinVersion().compareTo(security.tlsMaxVersion()) > 0) {
        flags.addError(
            "min version (%s) is greater than max version (%s)"
                .formatted(security.tlsMinVersion(), security.tlsMaxVersion()));
      }
    }
  }

  private void checkTlsVersion(String flag, String version) {
    if (!TLS_VERSIONS.contains(version)) {
      flags.addInvalidValue(flag, "must be one of TLS1.2, TLS1.3");
    }
  }

  private void checkTlsFiles(String prefix, TlsInfo tls, boolean used) {
    Consumer<String> report =
        used ? flags::addError : error -> flags.addWarning("ignored, as no URL uses TLS: " + error);
    if ((tls.certFile() == null) != (tls.keyFile() == null)) {
      report.accept(missingCertOrKeyMessage(prefix));
    }
    if ((tls.clientCertFile() == null) != (tls.clientKeyFile() == null)) {
      report.accept(missingCertOrKeyMessage(prefix + "client-"));
    }
    if (tls.clientCertAuth() && tls.trustedCaFile() == null) {
      flags.addWarning(
          "--%1$sclient-cert-auth is set without --%1$strusted-ca-file, so every CA of the system is trusted"
              .formatted(prefix));
    }
    if (!tls.allowedCommonNames().isEmpty() && !tls.allowedHostnames().isEmpty()) {
      flags.addError(
          "AllowedCN and AllowedHostname are mutually exclusive (cn=%s, hostname=%s)"
              .formatted(tls.allowedCommonNames(), tls.allowedHostnames()));
    }
  }

  private String missingCertOrKeyMessage(String prefix) {
    String key = flags.string(prefix + "key-file");
    String cert = flags.string(prefix + "cert-file");
    return "--%1$scert-file and --%1$skey-file must both be present[key: %2$s, cert: %3$s]"
        .formatted(prefix, Redaction.show(key, key), Redaction.show(cert, cert));
  }

  private void checkSchemes(String side, String flagNames, TlsInfo tls, List<URI> urls) {
    for (URI url : urls) {
      if (Urls.isTls(url) && !tls.enabled()) {
        flags.addError(
            "TLS key/cert (%s) must be provided for %s url %s with HTTPS scheme"
                .formatted(flagNames, side, url));
      }
      if (!Urls.isTls(url) && tls.enabled()) {
        flags.addWarning(
            "the scheme of "
                + side
                + " url "
                + url
                + " is HTTP while key/cert files are presented; they are ignored for it");
      }
    }
  }

  private static String joinUrls(Set<URI> urls) {
    return urls.stream().map(URI::toString).collect(Collectors.joining(","));
  }
}
