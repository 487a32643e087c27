package io.tidemark.it.upgrade;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.abort;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.tidemark.api.etcdserverpb.LeaseGrantRequest;
import io.tidemark.api.etcdserverpb.LeaseTimeToLiveRequest;
import io.tidemark.api.etcdserverpb.RangeRequest;
import io.tidemark.api.etcdserverpb.StatusResponse;
import io.tidemark.api.tidemarkpb.ConsoleGrpc;
import io.tidemark.api.tidemarkpb.ListQuotasRequest;
import io.tidemark.api.tidemarkpb.MemberStatus;
import io.tidemark.api.tidemarkpb.MemberView;
import io.tidemark.api.tidemarkpb.MembersRequest;
import io.tidemark.api.tidemarkpb.SetQuotaRequest;
import io.tidemark.it.support.ClustersExtension;
import io.tidemark.it.support.TidemarkctlRunner;
import io.tidemark.statemachine.feature.FeatureLevel;
import io.tidemark.statemachine.feature.SupportedLevels;
import io.tidemark.statemachine.fixtures.TestLevel;
import io.tidemark.tools.client.MemberClient;
import io.tidemark.tools.client.MemberMetrics;
import io.tidemark.tools.harness.ClusterSpec;
import io.tidemark.tools.harness.DataDirInspector;
import io.tidemark.tools.harness.ProcessCluster;
import io.tidemark.tools.process.Await;
import io.tidemark.tools.process.EtcdBinaries;
import io.tidemark.tools.process.ExternalCommand.Result;
import io.tidemark.tools.process.MemberProcess;
import io.tidemark.tools.process.MemberSpec;
import io.tidemark.tools.process.Product;
import io.tidemark.tools.process.TimeoutScale;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Upgrades three members one by one under load, rolls one back, installs snapshots between the two
 * builds, and finalizes the upgrade. Afterwards the old build must reject the cluster and its data.
 */
@SuppressWarnings("NullAway.Init")
@Timeout(value = 8, unit = TimeUnit.MINUTES)
class RollingUpgradeIT {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  /** A TTL that only the test level rejects. */
  private static final long LONG_TTL_SECONDS = 86_401;

  @RegisterExtension final ClustersExtension clustersExtension = ClustersExtension.perTest();

  private final List<Build> builds = new ArrayList<>();
  private final List<Long> ids = new ArrayList<>();
  private final Map<Long, String> largeValues = new TreeMap<>(); // by revision
  private ProcessCluster cluster;
  private RecordedLoad load;
  private Build oldBuild;
  private Build newBuild;
  private FeatureLevel oldLevel;
  private FeatureLevel newLevel;
  private int leader;
  private long term;

  /** This build stands for both its own release and the next one. */
  @Tag("operations")
  @Test
  void upgradesToASimulatedRelease() throws Exception {
    startCluster(Build.current().upTo(SupportedLevels.IMPLEMENTED.max()));
    upgrade(1, Duration.ofMillis(80));
  }

  /** {@code -Dit.previous=REVISION} replaces the previous release in the file {@code RELEASES}. */
  @Tag("long")
  @Test
  @Timeout(value = 30, unit = TimeUnit.MINUTES)
  void upgradesFromThePreviousRelease() throws Exception {
    long seed = Long.getLong("it.seed", System.nanoTime());
    System.out.println("-Dit.seed=" + seed + " replays this run");
    String revision = System.getProperty("it.previous");
    if (revision != null) {
      startCluster(Build.ofRevision(revision));
    } else {
      Build.Release release =
          Build.previousRelease().orElseGet(() -> abort("RELEASES lists no earlier release"));
      startCluster(Build.ofRevision(release.commit()));
      assertEquals(release.version(), oldBuild.version());
      assertEquals(release.maxLevel(), oldLevel.number());
    }
    upgrade(seed, Duration.ofMillis(25));
  }

  /** Starts the cluster on the old build, and selects a build with a higher level. */
  private void startCluster(Build build) {
    assumeTrue(Product.underTest() == Product.TIDEMARK, "etcd has no feature level");
    oldBuild = build;
    // The election timeout outlasts the pauses of a busy machine. Without the strict check, a
    // member can be added right after another has restarted.
    ClusterSpec spec =
        ClusterSpec.of(3)
            .flags(
                "--election-timeout=5000", "--snapshot-count=50", "--strict-reconfig-check=false");
    cluster = clustersExtension.register(spec.startAfter(oldBuild::install));
    for (int member = 0; member < 3; member++) {
      builds.add(oldBuild);
      ids.add(status(member).getHeader().getMemberId());
    }
    SupportedLevels levels = SupportedLevels.IMPLEMENTED;
    oldLevel =
        levels.find((int) cluster.metrics(0).get("tidemark_max_feature_level")).orElseThrow();
    boolean simulated = oldBuild.simulatedLevel().isPresent() || oldLevel.equals(levels.max());
    newLevel = simulated ? TestLevel.addTo(levels).max() : levels.max();
    newBuild = simulated ? Build.current().upTo(newLevel) : Build.current();
    awaitLevel(oldLevel);
    leader = cluster.awaitLeader();
    term = status(leader).getRaftTerm();
  }

  private void upgrade(long seed, Duration thinkTime) throws Exception {
    load = clustersExtension.register(new RecordedLoad(cluster.clients(), seed, thinkTime));
    int first = (leader + 1) % 3;
    int second = (leader + 2) % 3;
    int third = leader;
    assertSucceeds(etcdctl("downgrade", "enable", oldLevel.release()));

    restartFromSnapshot(first, newBuild); // from an old leader to a new follower
    long lease = grantLongLease(first);
    restart(second, newBuild);
    assertLevel(oldLevel);
    moveLeader(first);
    restart(third, newBuild);
    awaitLog(leader, "a downgrade to " + oldLevel.release() + ".0 is enabled");
    grantLongLease(leader);
    assertQuotasNeedTheirLevel(oldLevel);
    assertLevel(oldLevel);

    boolean differentCode = !oldBuild.root().equals(newBuild.root());
    if (differentCode) {
      // The old code must also continue from the new code's data, which a snapshot would replace.
      restart(third, oldBuild);
    }
    restartFromSnapshot(third, oldBuild); // from a new leader to an old follower

    assertSucceeds(etcdctl("downgrade", "cancel"));
    String blocker = "member " + Long.toHexString(ids.get(third));
    awaitLog(
        leader,
        "%s runs Tidemark %s, which supports levels up to %d"
            .formatted(blocker, oldBuild.version(), oldLevel.number()));
    assertLevel(oldLevel);
    stop(third);
    awaitLog(leader, blocker + " did not respond");
    load.awaitWrites();
    assertEquals(oldLevel.number(), level(leader));

    start(third, newBuild);
    awaitLevel(newLevel);
    assertQuotasNeedTheirLevel(newLevel);
    putLargeValue();
    load.awaitWrites();
    assertLevel(newLevel);
    for (int member = 0; member < 3; member++) {
      awaitLog(member, "raised the feature level", "\"to\":" + newLevel.number());
      assertLeaseRules(member, lease);
    }
    if (differentCode) {
      restartFromSnapshot(second, newBuild); // in the format of the new level
    }
    assertLargeValues();
    load.stopAndCheck();
    assertNoElection();

    assertDowngradeIsRejected();
    assertOldBuildDoesNotJoin();
    assertOldBuildRejectsTheDataDirectories();
  }

  /** A member of 0.5 would stop at the command. The keys that it wrote count afterwards. */
  private void assertQuotasNeedTheirLevel(FeatureLevel level) {
    var console = ConsoleGrpc.newBlockingStub(cluster.client(leader).channel());
    SetQuotaRequest request =
        SetQuotaRequest.newBuilder()
            .setPrefix(ByteString.copyFromUtf8("bulk"))
            .setMaxKeys(1)
            .build();
    if (level.equals(FeatureLevel.BASELINE)) {
      StatusRuntimeException refused =
          assertThrows(StatusRuntimeException.class, () -> console.setQuota(request));
      assertEquals(Status.Code.FAILED_PRECONDITION, refused.getStatus().getCode());
    } else {
      var unused = console.setQuota(request);
      Await.until(
          "the count of the old key",
          TIMEOUT,
          () ->
              !console
                  .listQuotas(ListQuotasRequest.getDefaultInstance())
                  .getQuotas(0)
                  .getCounting());
      assertEquals(
          1, console.listQuotas(ListQuotasRequest.getDefaultInstance()).getQuotas(0).getKeys());
    }
  }

  /** Overwrites a value that is large enough to be stored separately. */
  private void putLargeValue() {
    String value = (largeValues.size() + ",").repeat(8 << 10);
    largeValues.put(
        cluster.client(leader).put("large", value).orThrow().getHeader().getRevision(), value);
  }

  private void assertLargeValues() {
    RangeRequest.Builder request =
        RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8("large"));
    for (MemberClient client : cluster.clients()) {
      largeValues.forEach((revision, value) ->
          assertEquals(
              ByteString.copyFromUtf8(value),
              client.range(request.setRevision(revision).build()).orThrow().getKvs(0).getValue()));
    }
  }

  private void stop(int member) {
    putLargeValue();
    load.awaitWrites();
    cluster.member(member).terminate();
    assertEquals(0, cluster.member(member).awaitExit(TimeoutScale.scale(TIMEOUT)));
  }

  private void start(int member, Build build) {
    builds.set(member, build);
    build.install(cluster.member(member));
    cluster.restart(member);
    awaitLog(
        member,
        "\"tidemark-version\":\"" + build.version() + "\"",
        "\"max-feature-level\":" + maxLevel(member));
    assertNoElection();
  }

  private void restart(int member, Build build) {
    stop(member);
    start(member, build);
  }

  /** Restarts a follower once the leader has purged the entries that it lacks. */
  private void restartFromSnapshot(int member, Build build) {
    stop(member);
    // Only closed log segments are purged, and a segment holds 1 MiB.
    String value = "x".repeat(256 << 10);
    cluster.client(leader).put("bulk", "").orThrow();
    long missingIndex = status(leader).getRaftIndex();
    for (int i = 0; i < 5; i++) {
      cluster.client(leader).put("bulk", value).orThrow();
    }
    DataDirInspector leaderFiles = DataDirInspector.of(cluster, leader);
    Await.until(
        "the leader to purge entry " + missingIndex,
        TIMEOUT,
        () -> {
          cluster.client(leader).put("bulk", "").orThrow();
          return leaderFiles.firstLogIndex() > missingIndex;
        });
    start(member, build);
    Await.until(
        "m" + member + " to install a snapshot",
        TIMEOUT,
        () -> cluster.metrics(member).get("tidemark_snapshot_installs_total") > 0);
  }

  /**
   * Transfers leadership. A leader that stops does so too, but gives up after a second, which a
   * busy machine may exceed.
   */
  private void moveLeader(int target) {
    assertSucceeds(etcdctl("move-leader", Long.toHexString(ids.get(target))));
    leader = target;
    term++;
  }

  private void assertNoElection() {
    assertEquals(leader, cluster.awaitLeader());
    assertEquals(term, status(leader).getRaftTerm());
  }

  private void awaitLevel(FeatureLevel level) {
    for (int member : List.of(0, 1, 2)) {
      Await.until(
          "level " + level.number() + " on m" + member,
          TIMEOUT,
          () -> level(member) == level.number());
    }
  }

  /** Asserts that every interface reports the cluster's level and each member's build. */
  private void assertLevel(FeatureLevel level) throws IOException {
    for (int member = 0; member < 3; member++) {
      String version = builds.get(member).version();
      List<Object> expected = List.of(version, level.number(), maxLevel(member));
      assertEquals(
          "+tidemark." + version + ".level." + level.number(),
          status(member).getStorageVersion().replaceFirst("^[0-9.]+", ""));

      JsonObject json = fetchVersion(member);
      assertEquals(
          expected,
          List.of(
              json.get("tidemark").getAsString(),
              json.get("featureLevel").getAsInt(),
              json.get("maxFeatureLevel").getAsInt()));

      MemberMetrics metrics = cluster.metrics(member);
      assertEquals(1, metrics.get("tidemark_build_info{version=\"" + version + "\"}"));
      assertEquals(level.number(), metrics.get("tidemark_feature_level"));
      assertEquals(maxLevel(member), metrics.get("tidemark_max_feature_level"));

      MemberStatus status = consoleStatus(ids.get(member));
      assertEquals(
          expected,
          List.of(status.getVersion(), status.getFeatureLevel(), status.getMaxFeatureLevel()));
    }
  }

  private JsonObject fetchVersion(int member) throws IOException {
    try (InputStream body =
        cluster.member(member).spec().clientUrl().resolve("/version").toURL().openStream()) {
      return JsonParser.parseString(new String(body.readAllBytes(), UTF_8)).getAsJsonObject();
    }
  }

  /** Repeats the request if necessary, because the leader waits only a second for each member. */
  private MemberStatus consoleStatus(long id) {
    return Await.value(
        "the status of member " + Long.toHexString(id),
        TIMEOUT,
        () ->
            ConsoleGrpc.newBlockingStub(cluster.client(leader).channel())
                .members(MembersRequest.getDefaultInstance())
                .getMembersList()
                .stream()
                .map(MemberView::getStatus)
                .filter(status -> status.getMemberId() == id)
                .findFirst()
                .orElse(null));
  }

  private long grantLongLease(int member) {
    return cluster
        .client(member)
        .lease()
        .leaseGrant(LeaseGrantRequest.newBuilder().setTTL(LONG_TTL_SECONDS).build())
        .getID();
  }

  /** Asserts that the test level rejects a long lease, but keeps one that was granted before. */
  private void assertLeaseRules(int member, long lease) {
    assertEquals(
        LONG_TTL_SECONDS,
        cluster
            .client(member)
            .lease()
            .leaseTimeToLive(LeaseTimeToLiveRequest.newBuilder().setID(lease).build())
            .getGrantedTTL());
    if (newBuild.simulatedLevel().isPresent()) {
      assertEquals(
          "OUT_OF_RANGE: etcdserver: too large lease TTL",
          assertThrows(StatusRuntimeException.class, () -> grantLongLease(member)).getMessage());
    }
  }

  private void assertDowngradeIsRejected() {
    assertFails(
        etcdctl("downgrade", "validate", oldLevel.release()),
        "cannot downgrade to %s: the cluster is at feature level %d, which needs Tidemark %s or later"
            .formatted(oldLevel.release(), newLevel.number(), newLevel.release()));
  }

  private void assertOldBuildDoesNotJoin() {
    MemberProcess joiner = cluster.member(cluster.allocateMember());
    MemberSpec spec = joiner.spec();
    cluster.client(leader).memberAdd(spec.peerUrl(), true).orThrow();
    String members =
        cluster.member(leader).spec().initialCluster() + "," + spec.name() + "=" + spec.peerUrl();
    joiner.setSpec(spec.withInitialCluster(members, List.of("--initial-cluster-state=existing")));
    oldBuild.install(joiner);
    joiner.start();
    long clusterId = status(leader).getHeader().getClusterId();
    assertFailsToStart(joiner, rejection("join cluster " + Long.toHexString(clusterId)));
    assertFalse(Files.exists(spec.dataDir()));
  }

  /** Tries each way to use a data directory on a different member, so that they run in parallel. */
  private void assertOldBuildRejectsTheDataDirectories() throws Exception {
    List<MemberProcess> members = Stream.of(0, 1, 2).map(cluster::member).toList();
    members.forEach(MemberProcess::kill);
    Map<Path, String> before = digests(members);

    members.get(1).setSpec(members.get(1).spec().withFlags("--force-new-cluster"));
    for (MemberProcess member : members.subList(0, 2)) {
      oldBuild.install(member);
      member.start();
    }
    Path dataDir = members.get(2).spec().dataDir();
    Path backup = cluster.directory().resolve("backup.db");
    assertFails(
        oldBuild
            .tidemarkctl("snapshot", "save", "--data-dir=" + dataDir, backup.toString())
            .run(TIMEOUT),
        rejection("use the data directory " + dataDir));
    assertFalse(Files.exists(backup));
    for (MemberProcess member : members.subList(0, 2)) {
      assertFailsToStart(member, rejection("use the data directory " + member.spec().dataDir()));
    }
    assertEquals(before, digests(members));
  }

  private String rejection(String action) {
    return "Tidemark %s cannot %s, and has changed nothing: the cluster is at feature level %d (Tidemark %s), but this build supports only levels"
        .formatted(oldBuild.version(), action, newLevel.number(), newLevel.release());
  }

  private static void assertFailsToStart(MemberProcess member, String message) {
    assertEquals(1, member.awaitExit(TimeoutScale.scale(TIMEOUT)));
    member
        .output()
        .awaitLine(
            message, line -> line.startsWith("tidemark: failed to start: " + message), TIMEOUT);
  }

  private static void assertSucceeds(Result result) {
    assertEquals(0, result.exitCode(), result::describe);
  }

  private static void assertFails(Result result, String message) {
    assertEquals(1, result.exitCode(), result::describe);
    assertTrue(result.err().contains(message), result::describe);
  }

  /** Returns the SHA-256 of each file in the data directories, and "" for each directory. */
  private static Map<Path, String> digests(List<MemberProcess> members) throws Exception {
    MessageDigest sha256 = MessageDigest.getInstance("SHA-256");
    Map<Path, String> digests = new TreeMap<>();
    for (MemberProcess member : members) {
      try (Stream<Path> paths = Files.walk(member.spec().dataDir())) {
        for (Path path : paths.toList()) {
          digests.put(
              path,
              Files.isDirectory(path)
                  ? ""
                  : HexFormat.of().formatHex(sha256.digest(Files.readAllBytes(path))));
        }
      }
    }
    return digests;
  }

  /** Reads the log file, because frequent snapshots displace a line from the recent output. */
  private void awaitLog(int member, String... parts) {
    Path file = cluster.directory().resolve("m" + member + ".log");
    Await.until(
        "m" + member + " to log " + List.of(parts),
        TIMEOUT,
        () -> {
          try (Stream<String> lines = Files.lines(file)) {
            return lines.anyMatch(line -> Stream.of(parts).allMatch(line::contains));
          } catch (IOException e) {
            throw new AssertionError(e);
          }
        });
  }

  /** Uses tidemarkctl on a machine without etcd 3.7. */
  private Result etcdctl(String... arguments) {
    String[] flags = {
      "--endpoints=" + cluster.endpoint(leader), "--dial-timeout=30s", "--command-timeout=30s"
    };
    return EtcdBinaries.hasReference()
        ? EtcdBinaries.etcdctl(flags).withArgs(arguments).run(TIMEOUT)
        : TidemarkctlRunner.of(flags).with(arguments).run();
  }

  private StatusResponse status(int member) {
    return cluster.client(member).status().orThrow();
  }

  private long level(int member) {
    return cluster.metrics(member).get("tidemark_feature_level");
  }

  private int maxLevel(int member) {
    return (builds.get(member).equals(oldBuild) ? oldLevel : newLevel).number();
  }
}
