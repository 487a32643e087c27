package io.tidemark.clusterconfig;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.clusterconfig.model.AutoCompactionConfig;
import io.tidemark.clusterconfig.model.BootstrapConfig;
import io.tidemark.clusterconfig.model.CorruptionCheckConfig;
import io.tidemark.clusterconfig.model.GrpcKeepaliveConfig;
import io.tidemark.clusterconfig.model.HttpConfig;
import io.tidemark.clusterconfig.model.MemberLimits;
import io.tidemark.clusterconfig.model.MemberUrls;
import io.tidemark.clusterconfig.model.RaftConfig;
import io.tidemark.clusterconfig.model.RestoreConfig;
import io.tidemark.clusterconfig.model.RevisionBump;
import io.tidemark.clusterconfig.model.SecurityConfig;
import io.tidemark.clusterconfig.model.TlsInfo;
import io.tidemark.clusterconfig.tls.TlsConfig;
import io.tidemark.clusterconfig.types.MemberIds;
import java.net.InetAddress;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

class MemberConfigReaderTest {
  private static final URI CLIENT = URI.create("http://localhost:2379");
  private static final URI PEER = URI.create("http://localhost:2380");

  @Test
  void aRestoreBumpsTheRevisionByDefault() {
    RestoreConfig restore = ConfigTestUtils.config("--restore-url=/archive").restore();
    assertEquals(new RevisionBump.Auto(), Objects.requireNonNull(restore).bumpRevision());
  }

  @Test
  void aRecoveryBumpsByAnAmountOrByTheClock() {
    Map.of("auto", new RevisionBump.Auto(), "7", new RevisionBump.Amount(7))
        .forEach((text, expected) ->
            assertEquals(
                expected,
                ConfigTestUtils.config(
                        "--force-new-cluster", "--force-new-cluster-bump-revision=" + text)
                    .bootstrap()
                    .bumpRevision()));
  }

  @Test
  void defaultsAreAsDocumented() {
    MemberConfig config = ConfigTestUtils.config();
    assertEquals("default", config.name());
    assertEquals(Path.of("default.etcd"), config.dataDir());
    assertEquals(
        new MemberUrls(
            List.of(CLIENT), List.of(), List.of(CLIENT), List.of(PEER), List.of(PEER), List.of()),
        config.urls());
    assertEquals(
        new BootstrapConfig(
            Map.of("default", List.of(PEER)),
            BootstrapConfig.ClusterState.NEW,
            false,
            "etcd-cluster",
            true,
            false,
            false,
            false,
            "",
            false,
            RevisionBump.NONE,
            "",
            ""),
        config.bootstrap());
    assertEquals(new RaftConfig(100, 1000, 10_000, 0, false, 0), config.raft());
    assertEquals(
        new MemberLimits(
            2_147_483_648L,
            0,
            0,
            500,
            Duration.ZERO,
            128,
            1_572_864,
            4_294_967_295L,
            1,
            Duration.ofMinutes(10),
            Duration.ofMillis(100),
            Duration.ofMillis(300)),
        config.limits());
    assertEquals(
        new AutoCompactionConfig(AutoCompactionConfig.Mode.PERIODIC, 0, Duration.ZERO),
        config.compaction());
    assertEquals(
        new CorruptionCheckConfig(false, Duration.ZERO, Duration.ofMinutes(1)),
        config.corruption());
    assertEquals(
        new GrpcKeepaliveConfig(Duration.ofSeconds(5), Duration.ofHours(2), Duration.ofSeconds(20)),
        config.keepalive());
    TlsInfo plain =
        new TlsInfo(
            null, null, null, null, null, false, false, null, List.of(), List.of(), false, null);
    assertEquals(
        new SecurityConfig(
            plain, plain, List.of(), "TLS1.2", "", 1, "simple", Duration.ofSeconds(300), 10, null),
        config.security());
    assertEquals(
        new HttpConfig(List.of("*"), List.of("*"), true, true, false, false), config.http());
    assertEquals(
        new LoggingConfig(
            LoggingConfig.Level.INFO, LoggingConfig.Format.JSON, List.of("default"), null, null),
        config.logging());
    assertEquals(List.of(), ConfigTestUtils.warnings(Map.of()));
  }

  @Test
  void acceptsGoFlagSyntax() {
    assertEquals("a", ConfigTestUtils.config("--name=a").name());
    assertEquals("a", ConfigTestUtils.config("-name", "a").name());
    assertEquals("b", ConfigTestUtils.config("--name=a", "--name", "b").name());
    String strict = "strict-reconfig-check";
    assertEquals(
        false, ConfigTestUtils.config("--" + strict + "=false").bootstrap().strictReconfigCheck());
    assertEquals(
        true,
        ConfigTestUtils.config("--" + strict + "=false", "-" + strict)
            .bootstrap()
            .strictReconfigCheck());
    assertEquals("", ConfigTestUtils.config("--initial-cluster-token=").bootstrap().token());
    assertEquals("a=b", ConfigTestUtils.config("--initial-cluster-token=a=b").bootstrap().token());
  }

  @Test
  void progressNotifyIntervalHasAMinimum() {
    String flag = "--watch-progress-notify-interval=";
    assertEquals(
        Duration.ofMinutes(10),
        ConfigTestUtils.config(flag + "0s").limits().watchProgressNotifyInterval());
    assertEquals(
        Duration.ofMillis(100),
        ConfigTestUtils.config(flag + "1ms").limits().watchProgressNotifyInterval());
    assertEquals(
        List.of("--watch-progress-notify-interval is too short, 100ms is used"),
        ConfigTestUtils.warnings(Map.of(), flag + "99ms"));
  }

  @Test
  void flagOverridesEnvironmentWhichOverridesDefault() {
    Map<String, String> env = Map.of("ETCD_ELECTION_TIMEOUT", "700", "ETCD_NAME", "");
    assertEquals(700, ConfigTestUtils.config(env).raft().electionTimeoutMillis());
    assertEquals("default", ConfigTestUtils.config(env).name());
    assertEquals(
        800, ConfigTestUtils.config(env, "--election-timeout=800").raft().electionTimeoutMillis());
    assertEquals(
        List.of(
            "recognized environment variable ETCD_ELECTION_TIMEOUT, but unused: shadowed by"
                + " corresponding flag"),
        ConfigTestUtils.warnings(env, "--election-timeout=800"));
  }

  @Test
  void unknownEnvironmentVariablesOnlyWarn() {
    assertEquals(
        List.of("unrecognized environment variable: ETCD_FOO"),
        ConfigTestUtils.warnings(
            Map.of("ETCD_FOO", "bar", "ETCD_COMPAT_VERSION", "3.6.14", "ETCDCTL_API", "3")));
  }

  @Test
  void theInitialClusterFollowsNameAndPeerUrls() {
    MemberConfig config =
        ConfigTestUtils.config("--name=n1", "--initial-advertise-peer-urls=http://10.0.0.1:2380");
    assertEquals(
        Map.of("n1", List.of(URI.create("http://10.0.0.1:2380"))),
        config.bootstrap().initialCluster());
  }

  @Test
  void parsesThreeMemberInitialCluster() {
    MemberConfig config =
        ConfigTestUtils.config(
            "--name=m1",
            "--initial-advertise-peer-urls=http://node_1:2380,http://10.0.0.1:2380",
            "--initial-cluster=m0=http://10.0.0.0:2380,m1=http://10.0.0.1:2380,"
                + "m1=http://node_1:2380,m2=http://10.0.0.2:2380",
            "--initial-cluster-state=existing");
    assertEquals(
        List.of("m0", "m1", "m2"), List.copyOf(config.bootstrap().initialCluster().keySet()));
    assertEquals(
        List.of(URI.create("http://10.0.0.1:2380"), URI.create("http://node_1:2380")),
        config.bootstrap().initialCluster().get("m1"));
    assertEquals(BootstrapConfig.ClusterState.EXISTING, config.bootstrap().state());
    assertEquals(
        MemberIds.memberId(config.urls().advertisePeer(), "etcd-cluster", OptionalLong.empty()),
        MemberIds.memberId(
            List.of(URI.create("http://10.0.0.1:2380"), URI.create("http://node_1:2380")),
            "etcd-cluster",
            OptionalLong.empty()));
  }

  @Test
  void quotaZeroIsTheDefaultAndNegativeIsNone() {
    assertEquals(
        2_147_483_648L,
        ConfigTestUtils.config("--quota-backend-bytes=0").limits().quotaBackendBytes());
    assertEquals(
        -1, ConfigTestUtils.config("--quota-backend-bytes=-5").limits().quotaBackendBytes());
    assertEquals(
        200_000_000_000L,
        ConfigTestUtils.config("--quota-backend-bytes=200000000000").limits().quotaBackendBytes());
  }

  @Test
  void theMemoryBudgetHasAMinimum() {
    assertEquals(
        1L << 28, ConfigTestUtils.config("--memory-bytes=268435456").limits().memoryBytes());
    assertEquals(
        List.of(
            "invalid value \"512\" for flag -memory-bytes:"
                + " value out of range [268435456, 9223372036854775807]"),
        ConfigTestUtils.errors("--memory-bytes=512"));
  }

  @Test
  void storeMemoryHasAMinimum() {
    assertEquals(0, ConfigTestUtils.config().limits().storeMemoryBytes());
    assertEquals(
        16_777_216L,
        ConfigTestUtils.config("--store-memory-bytes=16777216").limits().storeMemoryBytes());
    assertEquals(
        List.of(
            "invalid value \"16777215\" for flag -store-memory-bytes:"
                + " value out of range [16777216, 9223372036854775807]"),
        ConfigTestUtils.errors("--store-memory-bytes=16777215"));
  }

  @Test
  void retentionIsHoursOrADurationOrRevisions() {
    assertEquals(
        Duration.ofHours(2),
        ConfigTestUtils.config("--auto-compaction-retention=2").compaction().retentionPeriod());
    assertEquals(
        Duration.ofMinutes(5),
        ConfigTestUtils.config("--auto-compaction-retention=5m").compaction().retentionPeriod());
    AutoCompactionConfig byRevision =
        ConfigTestUtils.config(
                "--auto-compaction-mode=revision", "--auto-compaction-retention=1000")
            .compaction();
    assertEquals(1000, byRevision.retentionRevisions());
    assertEquals(Duration.ZERO, byRevision.retentionPeriod());
    assertTrue(byRevision.enabled());
  }

  @Test
  void parsesCorruptionCheckFlags() {
    assertEquals(
        new CorruptionCheckConfig(true, Duration.ofHours(1), Duration.ofSeconds(5)),
        ConfigTestUtils.config(
                "--experimental-initial-corrupt-check",
                "--corrupt-check-time=1h",
                "--experimental-compact-hash-check-time=5s")
            .corruption());
    assertEquals(
        Duration.ZERO,
        ConfigTestUtils.config("--compact-hash-check-enabled=false")
            .corruption()
            .compactHashCheckInterval());
  }

  @Test
  void everyFlagIsAcceptedAtItsDefault() {
    String[] args =
        FlagRegistry.INSTANCE.all().stream()
            .filter(flag -> !flag.name().equals("initial-cluster"))
            .map(flag -> "--" + flag.name() + "=" + flag.defaultValue())
            .toArray(String[]::new);
    assertEquals(List.of(), ConfigTestUtils.warnings(Map.of(), args));
  }

  @Test
  void flagsWithoutEffectWarn() {
    assertEquals(
        List.of("--max-wals is accepted but has no effect"),
        ConfigTestUtils.warnings(Map.of(), "--max-wals=9"));
  }

  @Test
  void warningAboutPprofNamesJcmd() {
    assertEquals(
        List.of(
            "--enable-pprof is accepted but has no effect; use jcmd for thread dumps"
                + " (Thread.print), heap histograms (GC.class_histogram) and profiles (JFR.start)"),
        ConfigTestUtils.warnings(Map.of(), "--enable-pprof"));
  }

  @Test
  void acceptsEtcdSpecificFlagsWithAWarning() {
    assertEquals(
        List.of(
            "--discovery-fallback is accepted but has no effect",
            "--raft-read-timeout is accepted but has no effect",
            "--raft-write-timeout is accepted but has no effect",
            "--v2-deprecation is accepted but has no effect"),
        ConfigTestUtils.warnings(
                Map.of(),
                "--raft-read-timeout=10s",
                "--raft-write-timeout=10s",
                "--v2-deprecation=gone",
                "--discovery-fallback=proxy")
            .stream()
            .sorted()
            .toList());
  }

  @Test
  void acceptsLegacyGoCipherSuiteNames() throws Exception {
    SecurityConfig security =
        ConfigTestUtils.config(
                "--cipher-suites=TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305,"
                    + "TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305,"
                    + "TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256")
            .security();
    List<String> enabled = TlsConfig.of(security.client(), security, 1 << 20).enabledCipherSuites();
    assertEquals(
        List.of(
            "TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256",
            "TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256",
            "TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256"),
        enabled.subList(3, enabled.size()));
  }

  @Test
  void acceptsExperimentalFlagPrefix() {
    assertEquals(
        Duration.ofSeconds(1),
        ConfigTestUtils.config("--experimental-watch-progress-notify-interval=1s")
            .limits()
            .watchProgressNotifyInterval());
    assertEquals(
        Duration.ofSeconds(2),
        ConfigTestUtils.config(Map.of("ETCD_EXPERIMENTAL_WATCH_PROGRESS_NOTIFY_INTERVAL", "2s"))
            .limits()
            .watchProgressNotifyInterval());
  }

  @Test
  void helpAndVersionWinOverEverything() {
    String help =
        ConfigTestUtils.read(ConfigResult.Help.class, Map.of(), "--nonsense", "-h").text();
    assertTrue(help.contains("  --listen-client-urls 'http://localhost:2379'\n"));
    assertEquals(
        new ConfigResult.Version(), MemberConfigReader.read(new String[] {"--version"}, Map.of()));
  }

  @Test
  void featureGatesMapToFlags() {
    CorruptionCheckConfig check =
        ConfigTestUtils.config("--feature-gates=InitialCorruptCheck=true,CompactHashCheck=false")
            .corruption();
    assertTrue(check.initialCheck());
    assertEquals(Duration.ZERO, check.compactHashCheckInterval());
    assertEquals(
        List.of("feature gate LeaseCheckpoint is accepted but has no effect"),
        ConfigTestUtils.warnings(Map.of(), "--feature-gates=LeaseCheckpoint=true"));
  }

  @Test
  void parsesLogRotation() {
    String[] file = {"--log-outputs=stderr,a.log", "--enable-log-rotation"};
    assertEquals(
        new LogRotationConfig(100, 0, 0, false, false),
        ConfigTestUtils.config(file).logging().rotation());
    assertEquals(
        new LogRotationConfig(5, 7, 3, true, true),
        ConfigTestUtils.config(
                file[0],
                file[1],
                "--log-rotation-config-json={\"maxsize\":5, \"MaxAge\":7, \"maxbackups\":3,"
                    + " \"localtime\":true, \"compress\":true}")
            .logging()
            .rotation());
    assertNull(
        ConfigTestUtils.config(file[0], "--log-rotation-config-json={\"maxsize\":5}")
            .logging()
            .rotation());
  }

  @Test
  void setMemberLocalAddrChoosesTheFirstAdvertisedAddressOfTheHost() throws Exception {
    String urls = "--initial-advertise-peer-urls=http://127.0.0.1:1,http://192.0.2.7:1,http://a:1";
    assertEquals(null, ConfigTestUtils.config(urls).security().peer().localAddress());
    assertEquals(
        InetAddress.getByName("192.0.2.7"),
        ConfigTestUtils.config(urls, "--feature-gates=SetMemberLocalAddr=true")
            .security()
            .peer()
            .localAddress());
  }
}
