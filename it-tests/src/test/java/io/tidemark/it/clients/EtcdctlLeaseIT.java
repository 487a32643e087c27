package io.tidemark.it.clients;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.it.support.ClustersExtension;
import io.tidemark.it.support.RequiresEtcd37;
import io.tidemark.tools.harness.ClusterSpec;
import io.tidemark.tools.harness.ProcessCluster;
import io.tidemark.tools.process.Await;
import io.tidemark.tools.process.EtcdBinaries;
import io.tidemark.tools.process.ExternalCommand;
import io.tidemark.tools.process.ExternalCommand.Result;
import io.tidemark.tools.process.ExternalCommand.Running;
import java.time.Duration;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests leases, locks and elections with an unmodified etcdctl against each member. */
@Tag("clients")
@RequiresEtcd37
class EtcdctlLeaseIT {
  private static final Duration TIMEOUT = Duration.ofSeconds(30);
  private static final Pattern GRANTED =
      Pattern.compile("lease ([0-9a-f]{16}) granted with TTL\\(60s\\)\n");

  @RegisterExtension static final ClustersExtension CLUSTERS = ClustersExtension.perClass();

  private static ProcessCluster cluster;

  @BeforeAll
  static void start() {
    cluster = CLUSTERS.startEmbedded(ClusterSpec.of(3));
  }

  private static ExternalCommand etcdctl(int member) {
    return EtcdBinaries.etcdctl("--endpoints=" + cluster.endpoint(member));
  }

  private static void assertPrints(String expected, ExternalCommand externalCommand) {
    Result result = externalCommand.run(TIMEOUT);
    assertEquals(0, result.exitCode(), result::describe);
    assertEquals(expected, result.out(), result::describe);
  }

  private static void assertOutputMatches(String expected, ExternalCommand externalCommand) {
    Result result = externalCommand.run(TIMEOUT);
    assertEquals(0, result.exitCode(), result::describe);
    assertTrue(result.out().matches(expected), result::describe);
  }

  private static String grant(int member) {
    Result result = etcdctl(member).withArgs("lease", "grant", "60").run(TIMEOUT);
    Matcher granted = GRANTED.matcher(result.out());
    assertTrue(granted.matches(), result::describe);
    return granted.group(1);
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 2})
  void leaseLifecycle(int member) {
    int other = (member + 1) % 3;
    String id = grant(member);
    String key = "leased" + member;
    assertPrints("OK\n", etcdctl(other).withArgs("put", "--lease=" + id, key, "v"));
    String ttlPattern = "lease " + id + " granted with TTL\\(60s\\), remaining\\((60|5\\d)s\\)";
    assertOutputMatches(ttlPattern + "\n", etcdctl(member).withArgs("lease", "timetolive", id));
    assertOutputMatches(
        ttlPattern + ", attached keys\\(\\[" + key + "\\]\\)\n",
        etcdctl(other).withArgs("lease", "timetolive", "--keys", id));
    assertPrints(
        "lease " + id + " keepalived with TTL(60)\n",
        etcdctl(member).withArgs("lease", "keep-alive", "--once", id));
    Result listed = etcdctl(member).withArgs("lease", "list").run(TIMEOUT);
    assertTrue(listed.out().lines().anyMatch(id::equals), listed::describe);
    assertPrints("lease " + id + " revoked\n", etcdctl(other).withArgs("lease", "revoke", id));
    assertPrints("", etcdctl(member).withArgs("get", key));
    assertPrints(
        "lease " + id + " already expired\n", etcdctl(member).withArgs("lease", "timetolive", id));
    Result expired = etcdctl(member).withArgs("lease", "keep-alive", "--once", id).run(TIMEOUT);
    assertEquals(2, expired.exitCode(), expired::describe);
    assertTrue(expired.err().contains("etcdserver: requested lease not found"), expired::describe);
    Result rejected = etcdctl(member).withArgs("lease", "revoke", id).run(TIMEOUT);
    assertEquals(1, rejected.exitCode(), rejected::describe);
    assertTrue(
        rejected.err().contains("etcdserver: requested lease not found"), rejected::describe);
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 2})
  void waiterAcquiresLockWhenHolderExits(int member) {
    String name = "lock" + member;
    try (Running holder =
        etcdctl(member)
            .withArgs("lock", "--ttl=60", name)
            .start(cluster.directory().resolve("holder" + member + ".log"))) {
      holder
          .output()
          .awaitLine(
              "the holder to acquire the lock", line -> line.startsWith(name + "/"), TIMEOUT);
      try (Running waiter =
          etcdctl((member + 1) % 3)
              .withArgs("lock", name, "echo", "mine")
              .start(cluster.directory().resolve("waiter" + member + ".log"))) {
        awaitKeys(member, name + "/", 2);
        assertEquals(List.of(), waiter.output().lines());
        holder.process().destroy();
        waiter.output().awaitLine("the waiter to acquire the lock", "mine"::equals, TIMEOUT);
        // If the waiter were killed before it unlocks, its key would remain until the lease
        // expires.
        Await.until("the waiter's exit", TIMEOUT, () -> !waiter.process().isAlive());
      }
    }
    awaitKeys(member, name + "/", 0);
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 2})
  void observerSeesEachElectedLeader(int member) {
    String name = "election" + member;
    try (Running leader =
            etcdctl(member)
                .withArgs("elect", name, "first")
                .start(cluster.directory().resolve("leader" + member + ".log"));
        Running observer =
            etcdctl((member + 1) % 3)
                .withArgs("elect", "-l", name)
                .start(cluster.directory().resolve("observer" + member + ".log"))) {
      leader.output().awaitLine("the first candidate to be elected", "first"::equals, TIMEOUT);
      observer.output().awaitLine("the leader", "first"::equals, TIMEOUT);
      try (Running next =
          etcdctl((member + 2) % 3)
              .withArgs("elect", name, "second")
              .start(cluster.directory().resolve("next" + member + ".log"))) {
        awaitKeys(member, name + "/", 2);
        leader.process().destroy();
        next.output().awaitLine("the second candidate to be elected", "second"::equals, TIMEOUT);
        observer.output().awaitLine("the next leader", "second"::equals, TIMEOUT);
      }
    }
  }

  private static void awaitKeys(int member, String prefix, int expected) {
    Await.until(
        expected + " keys with the prefix " + prefix,
        TIMEOUT,
        () -> {
          Result result =
              etcdctl(member).withArgs("get", "--prefix", "--keys-only", prefix).run(TIMEOUT);
          return result.out().lines().filter(line -> line.startsWith(prefix)).count() == expected;
        });
  }
}
