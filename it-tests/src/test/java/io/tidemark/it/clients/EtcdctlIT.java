package io.tidemark.it.clients;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.it.support.ClustersExtension;
import io.tidemark.it.support.RequiresEtcd37;
import io.tidemark.tools.harness.ClusterSpec;
import io.tidemark.tools.harness.ProcessCluster;
import io.tidemark.tools.process.EtcdBinaries;
import io.tidemark.tools.process.ExternalCommand;
import io.tidemark.tools.process.ExternalCommand.Result;
import io.tidemark.tools.process.ExternalCommand.Running;
import java.io.PrintStream;
import java.time.Duration;
import java.util.List;
import java.util.function.Predicate;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Runs an unmodified etcdctl against each member and expects the output that it prints for etcd.
 */
@Tag("clients")
@RequiresEtcd37
class EtcdctlIT {
  private static final Duration TIMEOUT = Duration.ofSeconds(30);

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

  private static void assertFails(String error, ExternalCommand externalCommand) {
    Result result = externalCommand.run(TIMEOUT);
    assertEquals(1, result.exitCode(), result::describe);
    assertTrue(result.err().contains(error), result::describe);
  }

  private static long revision(int member) {
    return cluster.client(member).get("health").orThrow().getHeader().getRevision();
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 2})
  void putGetDelete(int member) {
    String key = "k" + member;
    assertPrints("OK\n", etcdctl(member).withArgs("put", key + "a", "1"));
    assertPrints("OK\n", etcdctl(member).withArgs("put", key + "b", "2"));
    assertPrints(
        "OK\n" + key + "a\n1\n", etcdctl(member).withArgs("put", "--prev-kv", key + "a", "3"));
    assertPrints(key + "a\n3\n", etcdctl(member).withArgs("get", key + "a"));
    assertPrints("", etcdctl(member).withArgs("get", key + "absent"));
    assertPrints("3\n2\n", etcdctl(member).withArgs("get", "--prefix", "--print-value-only", key));
    assertPrints(
        key + "b\n\n" + key + "a\n\n",
        etcdctl(member).withArgs("get", "--prefix", "--keys-only", "--order=DESCEND", key));
    assertPrints(
        key + "a\n1\n",
        etcdctl(member).withArgs("get", "--rev=" + (revision(member) - 2), key + "a"));
    assertPrints(key + "b\n2\n", etcdctl(member).withArgs("get", "--consistency=s", key + "b"));
    assertPrints("1\n" + key + "a\n3\n", etcdctl(member).withArgs("del", "--prev-kv", key + "a"));
    assertPrints("1\n", etcdctl(member).withArgs("del", "--prefix", key));
    assertPrints("0\n", etcdctl(member).withArgs("del", key + "a"));
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 2})
  void txn(int member) {
    String key = "txn" + member;
    String text = "ver(\"%s\") = \"0\"\n\nput %s new\n\nget %s\n\n".formatted(key, key, key);
    assertPrints("SUCCESS\n\nOK\n", etcdctl(member).withArgs("txn").withInput(text));
    assertPrints("FAILURE\n\n" + key + "\nnew\n", etcdctl(member).withArgs("txn").withInput(text));
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 2})
  void watch(int member) {
    String key = "watched" + member;
    etcdctl(member).withArgs("put", key, "old").run(TIMEOUT);
    long from = revision(member);
    try (Running watch =
        etcdctl(member)
            .withArgs("watch", "--prev-kv", "--rev=" + from, key)
            .start(cluster.directory().resolve("watch" + member + ".log"))) {
      assertPrints("OK\n", etcdctl((member + 1) % 3).withArgs("put", key, "live"));
      assertPrints("1\n", etcdctl((member + 2) % 3).withArgs("del", key));
      watch.output().awaitLine("the DELETE event", "DELETE"::equals, TIMEOUT);
      watch
          .output()
          .awaitLine("the last line of the DELETE event", fifthOccurrenceOf(key), TIMEOUT);
      assertEquals(
          List.of("PUT", key, "old", "PUT", key, "old", key, "live", "DELETE", key, "live", key),
          watch.output().lines().stream().filter(line -> !line.isEmpty()).limit(12).toList());
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 2})
  void watchPrefix(int member) {
    String prefix = "tree" + member + "/";
    try (Running watch =
        etcdctl(member)
            .withArgs("watch", "--prefix", "--rev=" + (revision(member) + 1), prefix)
            .start(cluster.directory().resolve("prefix" + member + ".log"))) {
      assertPrints("OK\n", etcdctl((member + 1) % 3).withArgs("put", prefix + "a", "first"));
      assertPrints(
          "OK\n", etcdctl((member + 1) % 3).withArgs("put", "tree" + member + "0", "outside"));
      assertPrints("OK\n", etcdctl((member + 2) % 3).withArgs("put", prefix + "b", "last"));
      watch.output().awaitLine("the last value", "last"::equals, TIMEOUT);
      assertEquals(
          List.of("PUT", prefix + "a", "first", "PUT", prefix + "b", "last"),
          watch.output().lines());
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 2})
  void watchInteractively(int member) {
    String key = "typed" + member;
    assertPrints("OK\n", etcdctl(member).withArgs("put", key, "old"));
    try (Running watch =
            etcdctl(member)
                .withArgs("watch", "-i")
                .start(cluster.directory().resolve("typed" + member + ".log"));
        PrintStream stdin = new PrintStream(watch.process().getOutputStream(), true, UTF_8)) {
      stdin.println("watch --rev=" + revision(member) + " " + key);
      watch.output().awaitLine("the historical event", "old"::equals, TIMEOUT);
      assertPrints("OK\n", etcdctl((member + 1) % 3).withArgs("put", key, "new"));
      watch.output().awaitLine("the live event", "new"::equals, TIMEOUT);
      stdin.println("progress");
      String progress = "progress notify: " + revision(member);
      watch.output().awaitLine("the progress notification", progress::equals, TIMEOUT);
      assertEquals(List.of("PUT", key, "old", "PUT", key, "new", progress), watch.output().lines());
    }
  }

  /** Matches the last line of the DELETE event, which is the fifth line that equals the key. */
  private static Predicate<String> fifthOccurrenceOf(String key) {
    int[] seen = {0};
    return line -> line.equals(key) && ++seen[0] == 5;
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 2})
  void compaction(int member) {
    String key = "compacted" + member;
    etcdctl(member).withArgs("put", key, "1").run(TIMEOUT);
    etcdctl(member).withArgs("put", key, "2").run(TIMEOUT);
    long revision = revision(member);
    assertPrints(
        "compacted revision " + revision + "\n",
        etcdctl(member).withArgs("compaction", "" + revision));
    assertFails(
        "etcdserver: mvcc: required revision has been compacted",
        etcdctl(member).withArgs("get", "--rev=" + (revision - 1), key));
    assertFails(
        "etcdserver: mvcc: required revision is a future revision",
        etcdctl(member).withArgs("compaction", "" + (revision + 100)));
    assertPrints(key + "\n2\n", etcdctl(member).withArgs("get", "--rev=" + revision, key));
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 2})
  void memberList(int member) {
    Result result = etcdctl(member).withArgs("member", "list").run(TIMEOUT);
    assertEquals(0, result.exitCode(), result::describe);
    List<String> actual =
        result.out().lines().map(line -> line.substring(line.indexOf(',') + 2)).sorted().toList();
    List<String> expected =
        List.of(0, 1, 2).stream()
            .map(i -> cluster.member(i).spec())
            .map(spec ->
                "started, %s, %s, %s, false"
                    .formatted(spec.name(), spec.peerUrl(), spec.clientUrl()))
            .toList();
    assertEquals(expected, actual);
    assertTrue(
        result.out().lines().allMatch(line -> line.matches("[0-9a-f]{1,16}, .*")),
        result::describe);
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 2})
  void endpointStatus(int member) {
    Result result = etcdctl(member).withArgs("endpoint", "status").run(TIMEOUT);
    assertEquals(0, result.exitCode(), result::describe);
    boolean isLeader = cluster.awaitLeader() == member;
    assertTrue(
        result
            .out()
            .matches(
                "%s, [0-9a-f]{1,16}, 3\\.7\\.\\d+, 3\\.7\\.0\\+tidemark\\.\\S+\\.level\\.3, %s, %<s, \\d+%%, 2\\.1 GB, %s, false, \\d+, \\d+, \\d+, , , false\n"
                    .formatted(cluster.endpoint(member), "[0-9.]+ [kMG]?B", isLeader)),
        result::describe);
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 2})
  void endpointHealth(int member) {
    Result result = etcdctl(member).withArgs("endpoint", "health").run(TIMEOUT);
    assertEquals(0, result.exitCode(), result::describe);
    assertTrue(
        (result.out() + result.err())
            .matches(
                "%s is healthy: successfully committed proposal: took = [0-9.µm]+s\n"
                    .formatted(cluster.endpoint(member))),
        result::describe);
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 2})
  void rejectsInvalidRequests(int member) {
    assertFails("etcdserver: key is not provided", etcdctl(member).withArgs("put", "", "v"));
    assertFails(
        "etcdserver: requested lease not found",
        etcdctl(member).withArgs("put", "--lease=7777", "leased", "v"));
    assertFails(
        "etcdserver: duplicate key given in txn request",
        etcdctl(member).withArgs("txn").withInput("\nput twice 1\nput twice 2\n\n\n"));
  }
}
