package io.tidemark.it.clients;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import io.tidemark.it.support.ClustersExtension;
import io.tidemark.it.support.RequiresEtcd37;
import io.tidemark.it.support.TidemarkctlRunner;
import io.tidemark.tools.client.MemberClient;
import io.tidemark.tools.client.WatchProbe;
import io.tidemark.tools.harness.ClusterSpec;
import io.tidemark.tools.harness.ProcessCluster;
import io.tidemark.tools.process.Await;
import io.tidemark.tools.process.EtcdBinaries;
import io.tidemark.tools.process.ExternalCommand;
import io.tidemark.tools.process.ExternalCommand.Result;
import io.tidemark.tools.process.ExternalCommand.Running;
import io.tidemark.tools.process.Product;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests tidemarkctl against each member. Its syntax, output and exit codes follow etcdctl's. */
@Tag("clients")
class TidemarkctlIT {
  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  @RegisterExtension static final ClustersExtension CLUSTERS = ClustersExtension.perClass();

  private static ProcessCluster cluster;

  @BeforeAll
  static void start() {
    assumeTrue(Product.underTest() == Product.TIDEMARK, "Tidemark only");
    // Otherwise member add is rejected during the health interval after a start.
    cluster = CLUSTERS.startEmbedded(ClusterSpec.of(3).flags("--strict-reconfig-check=false"));
  }

  private static TidemarkctlRunner ctl(String... args) {
    return TidemarkctlRunner.of(args);
  }

  private static TidemarkctlRunner ctl(int member, String... args) {
    return ctl("--endpoints=" + cluster.endpoint(member)).with(args);
  }

  private static void assertPrints(String expected, TidemarkctlRunner command) {
    Result result = command.run();
    assertEquals(0, result.exitCode(), result::describe);
    assertEquals(expected, result.out(), result::describe);
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 2})
  void putGetDelete(int member) {
    String key = "ctl" + member;
    assertPrints("OK\n", ctl(member, "put", key, "1"));
    assertPrints(key + "\n1\n", ctl((member + 1) % 3, "get", key));
    assertPrints("1\n", ctl((member + 2) % 3, "get", "--print-value-only", "--prefix", key));
    assertPrints("1\n", ctl(member, "del", key));
    assertPrints("", ctl((member + 1) % 3, "get", key));
  }

  @Test
  void frozenFirstEndpointIsSkipped() throws IOException {
    try (ServerSocket frozen = new ServerSocket(0, 1, InetAddress.getByName("127.0.0.1"))) {
      String endpoints = "127.0.0.1:" + frozen.getLocalPort() + "," + cluster.endpoint(0);
      Result result = ctl("--endpoints=" + endpoints, "get", "absent").asProcess().run(TIMEOUT);
      assertEquals(0, result.exitCode(), result::describe);
    }
  }

  @Test
  void endpointStatusOfTheWholeCluster() {
    int leader = cluster.awaitLeader();
    Result result = ctl("--endpoints=" + cluster.endpoints(), "endpoint", "status").run();
    assertEquals(0, result.exitCode(), result::describe);
    List<String> lines = result.out().lines().toList();
    assertEquals(cluster.size(), lines.size(), result::describe);
    for (int i = 0; i < cluster.size(); i++) {
      String line = lines.get(i);
      assertTrue(line.startsWith(cluster.endpoint(i) + ", "), line);
      assertTrue(line.contains(i == leader ? "true, false" : "false, false"), line);
      // The last two fields are the member's lag in entries and the age of that measurement.
      assertTrue(line.matches(".*, \\d+, [0-9.]+(ms|s|µs)"), line);
    }
  }

  @Test
  void endpointStatusOnTerminalNamesTheMembers() {
    String status =
        ctl("--endpoints=" + cluster.endpoints(), "endpoint", "status").runOnTerminal().out();
    String members = ctl(0, "member", "list").run().out();
    List<String> rows = status.lines().skip(1).toList();
    assertEquals(cluster.size(), rows.size(), status);
    for (String row : rows) {
      String[] cells = row.split(" +", -1);
      assertTrue(
          members
              .lines()
              .anyMatch(line -> line.contains(", " + cells[0] + ", ") && line.contains(cells[1])),
          status + members);
    }
  }

  @Test
  void restoreShowsProgressOnTerminal(@TempDir Path directory) {
    String file = directory.resolve("snapshot.db").toString();
    assertEquals("", ctl(0, "snapshot", "save", file).run().err());
    Result result =
        ctl("snapshot", "restore", file, "--data-dir=" + directory.resolve("restored"))
            .runOnTerminal();
    assertEquals(0, result.exitCode(), result::describe);
    assertTrue(
        result.err().matches("(?s)\r\\[-+]   0 % .*\r\\[#+] 100 %  (.+) of \\1 \n"),
        result::describe);
  }

  /**
   * With {@code --cluster}, one endpoint is enough to discover all members. The test opens a watch
   * so that the watcher count is not zero.
   */
  @Test
  void topShowsEveryMember() {
    int leader = cluster.awaitLeader();
    String key = "ctl-top";
    cluster.client(leader).put(key, "1").orThrow();
    try (WatchProbe watch = cluster.client(leader).watch()) {
      watch.create(key, "", 0).awaitCreated(0);
      Result result = ctl(0, "top", "--cluster", "--once", "--interval=500ms", "-w", "json").run();
      assertEquals(0, result.exitCode(), result::describe);
      JsonArray members =
          JsonParser.parseString(result.out()).getAsJsonObject().getAsJsonArray("members");
      assertEquals(3, members.size());
      int leaders = 0;
      for (JsonElement element : members) {
        JsonObject member = element.getAsJsonObject();
        boolean isLeader = member.get("role").getAsString().equals("leader");
        leaders += isLeader ? 1 : 0;
        assertTrue(
            isLeader || member.get("role").getAsString().equals("follower"), result::describe);
        assertTrue(member.get("revision").getAsLong() >= 2, result::describe);
        assertEquals(0, member.get("lag_entries").getAsLong(), result::describe);
        assertTrue(member.get("writes_per_second").getAsDouble() >= 0, result::describe);
        assertEquals(
            isLeader ? 1 : 0,
            member.getAsJsonObject("watchers").get("synced").getAsInt(),
            result::describe);
        assertEquals(0, member.getAsJsonArray("errors").size(), result::describe);
      }
      assertEquals(1, leaders, result::describe);
    }
    Result plain =
        ctl("--endpoints=" + cluster.endpoints(), "top", "--once", "--interval=1ms").run();
    assertEquals(
        4, plain.out().lines().takeWhile(line -> !line.isEmpty()).count(), plain::describe);
    assertTrue(plain.out().contains("\n\nCLIENT "), plain::describe);
    assertTrue(plain.out().startsWith("ENDPOINT"), plain::describe);
    Result unreachable = ctl("--endpoints=127.0.0.1:1", "top", "--once", "--interval=1ms").run();
    assertEquals(1, unreachable.exitCode(), unreachable::describe);
    assertTrue(unreachable.out().contains(" down "), unreachable::describe);
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 2})
  void watch(int member) {
    String key = "ctl-watched" + member;
    long from = cluster.client(member).put(key, "old").orThrow().getHeader().getRevision();
    try (Running watch =
        ctl(member, "watch", "--rev=" + from, key)
            .asProcess()
            .start(cluster.directory().resolve("ctl-watch" + member + ".log"))) {
      watch.output().awaitLine("the old value", "old"::equals, TIMEOUT);
      cluster.client((member + 1) % 3).put(key, "live").orThrow();
      watch.output().awaitLine("the live value", "live"::equals, TIMEOUT);
      assertEquals(
          List.of("PUT", key, "old", "PUT", key, "live"), watch.output().lines(), "output");
    }
  }

  @Test
  void watchersListsWhoWatchesAKeyOnEveryMember() {
    try (WatchProbe first = cluster.client(0).watch();
        WatchProbe second = cluster.client(1).watch();
        WatchProbe third = cluster.client(2).watch()) {
      first.create("who/\n", "", 0).awaitCreated(0);
      second.create("who/", "who0", 0).awaitCreated(0);
      third.create("who/b", "who/d", 1_000_000).awaitCreated(0);
      long next = cluster.client(0).put("who/b", "").orThrow().getHeader().getRevision() + 1;
      String single = "m0 CLIENT - \"who/\\n\" synced 0 " + next + " 0";
      String prefix = "m1 CLIENT - prefix \"who/\" synced 0 " + next + " 0";
      String range = "m2 CLIENT - [\"who/b\", \"who/d\") synced 0 1000000 0";
      awaitWatchers(ctl(0, "watchers", "who/", "--prefix"), 0, single, prefix, range);
      awaitWatchers(ctl(1, "watchers", "who/c"), 0, prefix, range);
      awaitWatchers(ctl(2, "watchers", "who", "who/b", "-w", "table"), 0, single, prefix);
      awaitWatchers(ctl(2, "watchers", "who"), 0);
    }
  }

  @Test
  void duListsTheLargestPrefixesFirst() {
    MemberClient client = cluster.client(0);
    client.put("du/a/1", "x".repeat(40)).orThrow();
    client.put("du/b/1", "x".repeat(940)).orThrow();
    client.put("du/b/1", "").orThrow();
    client.put("du/c", "").orThrow();
    Result result = ctl(0, "du", "du/", "--limit=2").run();
    assertEquals(
        List.of(
            "PREFIX   KEYS  CURRENT  HISTORY  RECENT WRITES",
            "\"du/b/\"  1     60 B     1.0 kB   2",
            "\"du/a/\"  1     100 B    0 B      1",
            "total    3     216 B    1.0 kB   4"),
        result.out().lines().limit(4).toList(),
        result::describe);
  }

  @Test
  void aQuotaCountsWhatIsThereAndHoldsOnEveryMember() {
    cluster.client(0).put("quota/old", "x".repeat(1916)).orThrow();
    List<String> table =
        List.of(
            "PREFIX    USED   LIMIT    HISTORY  KEYS  KEY LIMIT",
            "\"quota/\"  2 KiB  2.5 KiB  0 B      1     10");
    Result set = ctl(1, "quota", "set", "quota/", "--bytes=2.5Ki", "--keys=10").run();
    assertEquals(table, set.out().lines().toList(), set::describe);
    assertTrue(ctl(1, "du", "quota/old").run().out().endsWith(String.join("\n", table) + "\n"));

    Result full = ctl(2, "put", "quota/new", "x".repeat(400)).run();
    assertTrue(full.err().contains("\"quota/\" uses 2048 bytes of 2560 bytes"), full::describe);
    assertEquals(
        "Deleted the quota of \"quota/\"\n", ctl(0, "quota", "delete", "quota/").run().out());
    cluster.client(2).put("quota/new", "x".repeat(400)).orThrow();
  }

  @Test
  void watchersBoundsItsOutput() {
    try (WatchProbe watch = cluster.client(1).watch()) {
      for (int i = 0; i < 101; i++) {
        watch.create("x".repeat(50_000), "", 0).awaitCreated(i);
      }
      Result result = ctl(0, "watchers", "x", "--prefix").run();
      assertEquals("m1 has 101 matching watchers; the slowest 100 are shown.\n", result.err());
      String range = " \"" + "x".repeat(256) + "\" (truncated) ";
      assertEquals(100, result.out().lines().filter(line -> line.contains(range)).count());
    }
  }

  @Test
  void watchersShowsSilentMembersAndTheLagWithoutALeaderAsUnknown() {
    int survivor = cluster.otherThan(cluster.awaitLeader());
    try (WatchProbe watch = cluster.client(survivor).watch()) {
      watch.create("alone", "", 1_000_000).awaitCreated(0);
      cluster.allBut(survivor).forEach(cluster::kill);
      String[] rows = new String[3];
      Arrays.setAll(rows, i -> "m" + i + " - - - unknown - - unknown");
      rows[survivor] = "m" + survivor + " CLIENT - \"alone\" synced 0 1000000 unknown";
      awaitWatchers(ctl(survivor, "watchers", "alone"), 1, rows);
      String json = ctl(survivor, "watchers", "-w", "json").run().out();
      assertTrue(json.contains("\"next_revision\":1000000,\"lag\":null}"), json);
      assertTrue(
          json.contains("\"m" + cluster.otherThan(survivor) + "\",\"unknown\":\"no response\"}"),
          json);
    } finally {
      cluster.restartAll(cluster.allBut(survivor));
      cluster.awaitLeader();
    }
  }

  /** Waits for the rows of a listing, in the order of their members and without padding. */
  private static void awaitWatchers(TidemarkctlRunner command, int exitCode, String... expected) {
    Await.until(
        "the watchers " + List.of(expected),
        TIMEOUT,
        () -> {
          Result result = command.run();
          List<String> rows =
              result
                  .out()
                  .lines()
                  .map(line ->
                      line.replaceAll("[ |]+", " ").replaceAll("127[.\\d]+:\\d+", "CLIENT").strip())
                  .filter(line -> line.startsWith("m"))
                  .sorted()
                  .toList();
          return result.exitCode() == exitCode && rows.equals(List.of(expected));
        });
  }

  @Test
  void printsServerErrorAndFails() {
    Result result = ctl(0, "put", "", "v").asProcess().run(TIMEOUT);
    assertEquals(1, result.exitCode(), result::describe);
    assertTrue(result.err().contains("etcdserver: key is not provided"), result::describe);
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 2})
  void leasesLocksAndElections(int member) {
    Result granted = ctl(member, "lease", "grant", "60").run();
    assertTrue(
        granted.out().matches("lease [0-9a-f]{16} granted with TTL\\(60s\\)\n"), granted::describe);
    String id = granted.out().substring(6, 22);
    String key = "ctl-leased" + member;
    assertPrints("OK\n", ctl(member, "put", "--lease=" + id, key, "v"));
    Result timeToLive = ctl((member + 1) % 3, "lease", "timetolive", "--keys", id).run();
    assertTrue(
        timeToLive.out().endsWith("), attached keys([" + key + "])\n"), timeToLive::describe);
    assertPrints(
        "lease " + id + " keepalived with TTL(60)\n",
        ctl((member + 2) % 3, "lease", "keep-alive", "--once", id));
    assertPrints("lease " + id + " revoked\n", ctl(member, "lease", "revoke", id));
    assertPrints("lease " + id + " already expired\n", ctl(member, "lease", "timetolive", id));
    Result locked =
        ctl(member, "lock", "ctl-lock" + member, "echo", "mine").asProcess().run(TIMEOUT);
    assertEquals(0, locked.exitCode(), locked::describe);
    assertEquals("mine\n", locked.out(), locked::describe);
    String election = "ctl-election" + member;
    try (Running leader =
            ctl(member, "elect", election, "me")
                .asProcess()
                .start(cluster.directory().resolve("ctl-leader" + member + ".log"));
        Running observer =
            ctl((member + 1) % 3, "elect", "-l", election)
                .asProcess()
                .start(cluster.directory().resolve("ctl-observer" + member + ".log"))) {
      leader.output().awaitLine("the candidate to be elected", "me"::equals, TIMEOUT);
      observer.output().awaitLine("the leader", "me"::equals, TIMEOUT);
    }
  }

  @Test
  void lockIsHeldUntilCommandExitsDespiteSigterm() throws Exception {
    Path releaseFile = cluster.directory().resolve("ctl-release-file");
    String holdScript = "echo held; until [ -e " + releaseFile + " ]; do sleep 0.1; done";
    try (Running first =
        ctl(0, "lock", "ctl-sigterm", "sh", "-c", holdScript)
            .asProcess()
            .start(cluster.directory().resolve("ctl-sigterm-first.log"))) {
      first.output().awaitLine("the first command to acquire the lock", "held"::equals, TIMEOUT);
      try (Running second =
          ctl(1, "lock", "ctl-sigterm", "sh", "-c", "test -e " + releaseFile + " && echo acquired")
              .asProcess()
              .start(cluster.directory().resolve("ctl-sigterm-second.log"))) {
        awaitKeys("ctl-sigterm/", 2);
        first.process().destroy();
        assertFalse(first.process().waitFor(1, TimeUnit.SECONDS));
        Files.createFile(releaseFile);
        second
            .output()
            .awaitLine("the second command to acquire the lock", "acquired"::equals, TIMEOUT);
      }
    }
  }

  /**
   * SIGTERM must release the key explicitly; otherwise it would remain for the 60 s TTL of the
   * lease.
   */
  @ParameterizedTest
  @ValueSource(strings = {"lock --ttl=60 ctl-released", "elect ctl-released me"})
  void sigtermReleasesLockOrLeadership(String command) {
    try (Running holder =
        ctl(0, command.split(" "))
            .asProcess()
            .start(cluster.directory().resolve("ctl-released.log"))) {
      holder
          .output()
          .awaitLine("the holder's key", line -> line.startsWith("ctl-released/"), TIMEOUT);
      holder.process().destroy();
      awaitKeys("ctl-released/", 0);
    }
  }

  @Test
  void keepAliveUsesGrantedTtlNotRequestedTtl() {
    int leader = cluster.awaitLeader();
    String renewed = "etcd_debugging_lease_renewed_total";
    long before = cluster.metrics(leader).get(renewed);
    try (Running holder =
        ctl(leader, "lock", "--ttl=0", "ctl-min-ttl")
            .asProcess()
            .start(cluster.directory().resolve("ctl-min-ttl.log"))) {
      holder.output().awaitLine("the lock key", line -> line.startsWith("ctl-min-ttl/"), TIMEOUT);
      Await.until("a renewal", TIMEOUT, () -> cluster.metrics(leader).get(renewed) > before);
    }
  }

  /**
   * The holder must detect the expiry from the lease TTL, not from the command timeout of one hour.
   */
  @Test
  void lockHolderReportsSessionExpiryWhenMemberHangs() {
    try (ProcessCluster process = ClusterSpec.of(1).start();
        Running holder =
            ctl("--endpoints=" + process.endpoint(0), "--command-timeout=1h")
                .with("lock", "--ttl=4", "ctl-hangs")
                .asProcess()
                .start(cluster.directory().resolve("ctl-hangs.log"))) {
      holder.output().awaitLine("the lock key", line -> line.startsWith("ctl-hangs/"), TIMEOUT);
      process.member(0).pause();
      holder.output().awaitLine("the session to expire", "Error: session expired"::equals, TIMEOUT);
    }
  }

  private static void awaitKeys(String prefix, int count) {
    Await.until(
        count + " keys under " + prefix,
        TIMEOUT,
        () ->
            ctl(2, "get", "--prefix", "--keys-only", prefix)
                    .run()
                    .out()
                    .lines()
                    .filter(line -> line.startsWith(prefix))
                    .count()
                == count);
  }

  /**
   * The two are compatible although etcdctl implements the lock in the client and tidemarkctl calls
   * the Lock service.
   */
  @Test
  @RequiresEtcd37
  void contendsWithEtcdctlForOneLock() {
    ExternalCommand etcdctlLock =
        EtcdBinaries.etcdctl("--endpoints=" + cluster.endpoint(0))
            .withArgs("lock", "both", "--ttl=60");
    try (Running etcdctl = etcdctlLock.start(cluster.directory().resolve("both-etcdctl.log"))) {
      etcdctl
          .output()
          .awaitLine("etcdctl to acquire the lock", line -> line.startsWith("both/"), TIMEOUT);
      try (Running tidemarkctl =
          ctl(1, "lock", "both", "echo", "mine")
              .asProcess()
              .start(cluster.directory().resolve("both-ctl.log"))) {
        awaitKeys("both/", 2);
        assertEquals(List.of(), tidemarkctl.output().lines());
        etcdctl.process().destroy();
        tidemarkctl.output().awaitLine("tidemarkctl to acquire the lock", "mine"::equals, TIMEOUT);
      }
    }
  }

  @Test
  void memberAddUpdatePromoteRemove() {
    Result added =
        ctl(0, "member", "add", "fresh", "--learner", "--peer-urls=http://127.0.0.1:1").run();
    assertEquals(0, added.exitCode(), added::describe);
    Matcher id =
        Pattern.compile("Member +([0-9a-f]+) added as learner to cluster.*").matcher(added.out());
    assertTrue(id.find(), added::describe);
    String envOutput = added.out().substring(id.end());
    assertTrue(
        envOutput.startsWith("\n\nETCD_NAME=\"fresh\"\nETCD_INITIAL_CLUSTER=\""), added::describe);
    assertTrue(envOutput.contains("fresh=http://127.0.0.1:1"), added::describe);
    assertTrue(
        envOutput.endsWith(
            "\"\nETCD_INITIAL_ADVERTISE_PEER_URLS=\"http://127.0.0.1:1\"\n"
                + "ETCD_INITIAL_CLUSTER_STATE=\"existing\"\n"),
        added::describe);
    String hex = id.group(1);
    assertMemberCommandPrints("updated in", hex, "update", hex, "--peer-urls=http://127.0.0.1:3");
    Result early = ctl(1, "member", "promote", hex).run();
    assertEquals(1, early.exitCode(), early::describe);
    assertEquals(
        "Error: etcdserver: can only promote a learner member which is in sync with leader\n",
        early.err());
    assertMemberCommandPrints("removed from", hex, "remove", hex);
    Result twice = ctl(2, "member", "remove", hex).run();
    assertEquals("Error: etcdserver: member not found\n", twice.err(), twice::describe);
  }

  private static void assertMemberCommandPrints(String description, String id, String... args) {
    Result result = ctl(1, "member").with(args).run();
    assertEquals(0, result.exitCode(), result::describe);
    assertTrue(
        result.out().startsWith("Member %16s %s cluster ".formatted(id, description)),
        result::describe);
  }
}
