package io.tidemark.it.clients;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.it.support.ClustersExtension;
import io.tidemark.it.support.RequiresEtcd37;
import io.tidemark.tools.client.MemberClient;
import io.tidemark.tools.harness.ClusterSpec;
import io.tidemark.tools.harness.ProcessCluster;
import io.tidemark.tools.process.Await;
import io.tidemark.tools.process.EtcdBinaries;
import io.tidemark.tools.process.ExternalCommand;
import io.tidemark.tools.process.ExternalCommand.Result;
import io.tidemark.tools.process.Product;
import java.time.Duration;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Tests maintenance commands: recovery from a NOSPACE alarm, leadership transfer, KV hashes and
 * downgrade validation.
 */
@Tag("clients")
class EtcdctlMaintenanceIT {
  private static final Duration TIMEOUT = Duration.ofSeconds(30);
  private static final int QUOTA_BYTES = 2_000_000;
  private static final int VALUE_BYTES = 100_000;

  @RegisterExtension static final ClustersExtension CLUSTERS = ClustersExtension.perClass();

  private static ProcessCluster cluster;

  @BeforeAll
  static void start() {
    cluster =
        CLUSTERS.startEmbedded(ClusterSpec.of(3).flags("--quota-backend-bytes=" + QUOTA_BYTES));
  }

  private static ExternalCommand etcdctl(int member) {
    return EtcdBinaries.etcdctl("--endpoints=" + cluster.endpoint(member));
  }

  private static ExternalCommand tidemarkctl(int member, String... args) {
    return ExternalCommand.of(Product.script("tidemarkctl").toString())
        .withArgs("--endpoints=" + cluster.endpoint(member))
        .withArgs(args);
  }

  private static void assertPrints(String expected, ExternalCommand externalCommand) {
    Result result = externalCommand.run(TIMEOUT);
    assertEquals(0, result.exitCode(), result::describe);
    assertEquals(expected, result.out(), result::describe);
  }

  private static void assertDefragments(int member, ExternalCommand externalCommand) {
    Result result = externalCommand.run(TIMEOUT);
    assertEquals(0, result.exitCode(), result::describe);
    assertEquals(
        "Finished defragmenting etcd member[" + cluster.endpoint(member) + "]. took T\n",
        result.out().replaceFirst("took [0-9.]+[µm]?s", "took T"));
  }

  private static String memberId(int member) {
    Result status = etcdctl(member).withArgs("endpoint", "status").run(TIMEOUT);
    return status.out().split(", ", -1)[1];
  }

  /**
   * Follows the "Space quota" procedure of etcd's maintenance guide: exhaust the quota, compact,
   * defragment, disarm the alarm and write again.
   */
  @Test
  @RequiresEtcd37
  void recoversFromNoSpaceAlarm() {
    MemberClient client = cluster.client(1);
    String value = "x".repeat(VALUE_BYTES);
    int written = 0;
    while (etcdctl(1).withArgs("put", "full", value).run(TIMEOUT).exitCode() == 0) {
      written++;
      assertTrue(
          written <= QUOTA_BYTES / VALUE_BYTES, "quota not enforced; successful puts: " + written);
    }
    long member = Long.parseUnsignedLong(memberId(1), 16);
    String alarm = "memberID:" + Long.toUnsignedString(member) + " alarm:NOSPACE";
    for (int i = 0; i < 3; i++) {
      Result rejected = etcdctl(i).withArgs("put", "k", "v").run(TIMEOUT);
      assertEquals(1, rejected.exitCode(), rejected::describe);
      assertTrue(
          rejected.err().contains("etcdserver: mvcc: database space exceeded"), rejected::describe);
      assertEquals(
          alarm,
          etcdctl(i).withArgs("alarm", "list").run(TIMEOUT).out().strip().replace("  ", " "));
      assertPrints(alarm + "\n", tidemarkctl(i, "alarm", "list"));
    }
    long revision = client.get("full").orThrow().getHeader().getRevision();
    assertPrints(
        "compacted revision " + revision + "\n", etcdctl(2).withArgs("compact", "" + revision));
    for (int i = 0; i < 2; i++) {
      assertDefragments(i, etcdctl(i).withArgs("defrag"));
    }
    assertDefragments(2, tidemarkctl(2, "defrag"));
    Await.until(
        "the leader to disarm the alarm",
        TIMEOUT,
        () -> etcdctl(0).withArgs("put", "k", "v").run(TIMEOUT).exitCode() == 0);
    assertPrints("", etcdctl(0).withArgs("alarm", "disarm"));
    assertPrints("", etcdctl(2).withArgs("alarm", "list"));
    assertPrints("OK\n", etcdctl(1).withArgs("put", "k", "v"));
    for (int i = 0; i < 3; i++) {
      cluster.client(i).get("k").orThrow(); // makes the member catch up before it is hashed
    }
    List<String> hashes =
        Stream.of(0, 1, 2)
            .map(i -> etcdctl(i).withArgs("endpoint", "hashkv").run(TIMEOUT))
            .map(result -> result.out().split(", ", 2)[1].strip())
            .distinct()
            .toList();
    assertEquals(1, hashes.size(), () -> "hashes " + hashes);
    assertPrints(
        cluster.endpoint(0) + ", " + hashes.get(0) + "\n", tidemarkctl(0, "endpoint", "hashkv"));
  }

  @Test
  @RequiresEtcd37
  void moveLeaderTransfersLeadership() {
    int leader = cluster.awaitLeader();
    for (boolean useTidemarkctl : new boolean[] {false, true}) {
      int target = (leader + 1) % 3;
      String from = memberId(leader);
      String to = memberId(target);
      ExternalCommand externalCommand =
          useTidemarkctl
              ? tidemarkctl(target, "move-leader", memberName(to))
              : etcdctl(leader).withArgs("move-leader", to);
      assertPrints("Leadership transferred from " + from + " to " + to + "\n", externalCommand);
      assertEquals(target, cluster.awaitLeader());
      leader = target;
    }
    Result unknown = etcdctl(leader).withArgs("move-leader", "77").run(TIMEOUT);
    assertTrue(unknown.err().contains("etcdserver: bad leader transferee"), unknown::describe);
    int follower = (leader + 1) % 3;
    Result viaFollower = etcdctl(follower).withArgs("move-leader", memberId(leader)).run(TIMEOUT);
    Matcher error =
        Pattern.compile("no leader endpoint given at \\[(.*)]").matcher(viaFollower.err());
    assertTrue(error.find(), viaFollower::describe);
  }

  private static String memberName(String id) {
    return etcdctl(0)
        .withArgs("member", "list")
        .run(TIMEOUT)
        .out()
        .lines()
        .filter(line -> line.startsWith(id + ", "))
        .findFirst()
        .orElseThrow()
        .split(", ", -1)[2];
  }

  @Test
  @RequiresEtcd37
  void hexAppliesToJsonAsInEtcdctl() {
    for (String line : List.of("member list --hex -w json", "get absent --hex -w json")) {
      String[] args = line.split(" ", -1);
      assertPrints(etcdctl(0).withArgs(args).run(TIMEOUT).out(), tidemarkctl(0, args));
    }
  }

  @Test
  void tidemarkctlValidatesDowngrade() {
    assertPrints(
        "Downgrade validate success, cluster version 3.7\n",
        tidemarkctl(0, "downgrade", "validate", "0.7"));
    Result wrong = tidemarkctl(0, "downgrade", "validate", "3.1").run(TIMEOUT);
    assertEquals(1, wrong.exitCode(), wrong::describe);
    assertTrue(
        wrong.err().contains("etcdserver: invalid downgrade target version"), wrong::describe);
  }
}
