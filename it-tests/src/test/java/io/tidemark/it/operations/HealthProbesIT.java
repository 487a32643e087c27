package io.tidemark.it.operations;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import io.tidemark.api.etcdserverpb.AlarmRequest;
import io.tidemark.api.etcdserverpb.AlarmType;
import io.tidemark.it.support.ClustersExtension;
import io.tidemark.it.support.PrometheusScraper;
import io.tidemark.tools.client.MemberClient;
import io.tidemark.tools.harness.ClusterSpec;
import io.tidemark.tools.harness.ProcessCluster;
import io.tidemark.tools.process.Await;
import io.tidemark.tools.process.MemberProcess;
import io.tidemark.tools.process.Product;
import java.io.IOException;
import java.net.ConnectException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Tests the health endpoints and metrics of members that are healthy, slow, partitioned,
 * leaderless, under an alarm, starting or stopping. The expected responses are etcd's.
 */
@Tag("clients")
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class HealthProbesIT {
  private static final Duration TIMEOUT = Duration.ofSeconds(30);
  private static final long SLOW_MILLIS = 250;
  private static final int SIGTERM_EXIT_CODE = 0;
  private static final String HEALTHY = "200 {\"health\":\"true\",\"reason\":\"\"}";
  private static final String NO_LEADER =
      "503 {\"health\":\"false\",\"reason\":\"RAFT NO LEADER\"}";
  private static final String READY =
      "200 [+]data_corruption ok\n[+]serializable_read ok\n[+]linearizable_read ok\n"
          + "[+]non_learner ok\nok\n";
  private static final String UNREADY =
      "503 [+]data_corruption ok\n[+]serializable_read ok\n[-]linearizable_read failed: "
          + "etcdserver: request timed out\n[+]non_learner ok\n";

  private static final HttpClient HTTP =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

  @RegisterExtension static final ClustersExtension CLUSTERS = ClustersExtension.perClass();

  private static ProcessCluster cluster;

  @BeforeAll
  static void start() {
    Assumptions.assumeTrue(Product.underTest() == Product.TIDEMARK);
    cluster =
        CLUSTERS.start(
            ClusterSpec.of(3)
                .withPeerProxies()
                .flags("--warning-unary-request-duration=" + SLOW_MILLIS + "ms"));
  }

  private static HttpRequest request(int member, String path) {
    return HttpRequest.newBuilder(url(member).resolve(path)).timeout(TIMEOUT).build();
  }

  private static URI url(int member) {
    return cluster.member(member).spec().clientUrl();
  }

  private static String statusAndBody(HttpResponse<String> response) {
    return response.statusCode() + " " + response.body();
  }

  private static String probe(int member, String path) throws Exception {
    return statusAndBody(HTTP.send(request(member, path), BodyHandlers.ofString()));
  }

  private static CompletableFuture<String> probeAsync(int member, String path) {
    return HTTP.sendAsync(request(member, path), BodyHandlers.ofString())
        .thenApply(HealthProbesIT::statusAndBody);
  }

  private static String statusAndBody(CompletableFuture<String> response) throws Exception {
    return response.get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
  }

  private static void awaitHealth(int member, String expected) {
    Await.until(
        expected + " of m" + member,
        TIMEOUT,
        () -> {
          try {
            return probe(member, "/health").equals(expected);
          } catch (IOException down) {
            return false;
          } catch (Exception e) {
            throw new AssertionError(e);
          }
        });
  }

  /**
   * Returns the metrics in {@code docs/reference/metrics.md} whose status column has one of the
   * given values.
   */
  private static Map<String, String> documentedMetrics(Set<String> statuses) throws IOException {
    return Files.readAllLines(Product.repositoryRoot().resolve("docs/reference/metrics.md"))
        .stream()
        .filter(line -> line.startsWith("| `") && !line.contains("*`"))
        .map(line -> Arrays.stream(line.split("\\|")).map(String::strip).toList())
        .filter(cells -> cells.size() > 4 && statuses.contains(cells.get(4)))
        .collect(
            Collectors.toMap(
                cells -> metricFamily(cells.get(1).replace("`", ""), cells.get(2)),
                cells ->
                    PrometheusScraper.signature(
                        cells.get(2),
                        Arrays.stream(cells.get(3).split(", *"))
                            .sorted()
                            .collect(Collectors.joining(", "))),
                (one, other) -> one,
                TreeMap::new));
  }

  private static String metricFamily(String name, String type) {
    return type.equals("counter") ? name.replaceFirst("_total$", "") : name;
  }

  /** Asserts that the member's etcd-compatible metrics are exactly the documented ones. */
  private static void assertMetricsMatchDocumentation(
      int member, Set<String> statuses, Set<String> optionalStatuses, String... absent)
      throws IOException {
    Map<String, String> scraped = PrometheusScraper.scrape(url(member));
    scraped.keySet().removeIf(name -> name.matches("(jvm|ratis)_.*"));
    Map<String, String> expected = documentedMetrics(statuses);
    expected.keySet().removeAll(Set.of(absent));
    Map<String, String> allowed = documentedMetrics(optionalStatuses);
    allowed.putAll(documentedMetrics(Set.of("lazy")));
    allowed.forEach((name, shape) -> {
      if (scraped.containsKey(name)) {
        expected.put(name, shape);
      }
    });
    assertEquals(expected, scraped);
  }

  @Test
  @Order(1)
  void healthyMembersPassAllProbes() throws Exception {
    int leader = cluster.awaitLeader();
    cluster.client(cluster.otherThan(leader)).put("k", "v").orThrow();
    for (int member = 0; member < 3; member++) {
      assertEquals(HEALTHY, probe(member, "/health"));
      assertEquals("200 ok\n", probe(member, "/livez"));
      assertEquals("200 [+]serializable_read ok\nok\n", probe(member, "/livez?verbose"));
      assertEquals(READY, probe(member, "/readyz?verbose"));
      assertEquals("200 ok\n", probe(member, "/readyz/non_learner"));
      assertEquals("404 404 page not found\n", probe(member, "/livez/non_learner"));
      boolean isLeader = member == leader;
      assertMetricsMatchDocumentation(
          member, isLeader ? Set.of("yes", "peers") : Set.of("yes"), Set.of("peers"));
    }
    for (String stage : List.of("queue", "append", "commit", "apply", "reply")) {
      String count = "tidemark_write_" + stage + "_seconds_count";
      assertTrue(cluster.metrics(leader).get(count) > 0, count);
    }
    assertEquals(0, cluster.metrics(leader).get("etcd_server_proposals_pending"));
    assertTrue(cluster.metrics(leader).get("etcd_server_leader_changes_seen_total") >= 1);
    String other = memberId(cluster.otherThan(leader));
    for (String sample :
        List.of(
            "tidemark_write_replicate_seconds_count{To=\"" + other + "\"}",
            "etcd_network_peer_sent_bytes_total{To=\"" + other + "\"}",
            "etcd_network_peer_received_bytes_total{From=\"" + other + "\"}")) {
      assertTrue(cluster.metrics(leader).get(sample) > 0, sample);
    }
  }

  private static String memberId(int member) {
    return Long.toHexString(cluster.client(member).status().orThrow().getHeader().getMemberId());
  }

  /** A write that is delayed by a slow quorum is logged with the commit stage as its longest. */
  @Test
  @Order(2)
  void slowRequestLogNamesSlowestStage() throws Exception {
    int leader = cluster.awaitLeader();
    List<MemberProcess> followers = cluster.allBut(leader).stream().map(cluster::member).toList();
    MemberClient client = cluster.client(leader);
    for (int n = 0; n < 50; n++) {
      client.put("warm", "" + n).orThrow(); // Warm up the JVM, so that no other stage is slow.
    }
    followers.forEach(MemberProcess::pause);
    CompletableFuture<Boolean> put =
        CompletableFuture.supplyAsync(() -> client.put("slow", "s3cret").isSuccess());
    try {
      long end = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(2 * SLOW_MILLIS);
      Await.until(
          "the put to be pending beyond the slow request threshold",
          TIMEOUT,
          () ->
              cluster.metrics(leader).get("etcd_server_proposals_pending") == 1
                  && System.nanoTime() - end > 0);
    } finally {
      followers.forEach(MemberProcess::resume);
    }
    assertTrue(put.get(TIMEOUT.toSeconds(), TimeUnit.SECONDS));
    String line =
        cluster
            .member(leader)
            .output()
            .awaitLine(
                "the slow put",
                text -> text.contains("request stats") && text.contains("slow\\\" value_size"),
                TIMEOUT);
    JsonObject entry = JsonParser.parseString(line).getAsJsonObject();
    assertEquals("warn", entry.get("level").getAsString());
    assertEquals("commit", entry.get("longest stage").getAsString());
    assertEquals("key:\"slow\" value_size:6", entry.get("request").getAsString());
  }

  @Test
  @Order(3)
  void isolatedMemberIsLiveButNotReady() throws Exception {
    int leader = cluster.awaitLeader();
    int isolated = cluster.otherThan(leader);
    cluster.links().isolate(isolated);
    awaitHealth(isolated, NO_LEADER);
    CompletableFuture<String> ready = probeAsync(isolated, "/readyz?verbose");
    CompletableFuture<String> single = probeAsync(isolated, "/readyz/linearizable_read");
    assertEquals(HEALTHY, probe(isolated, "/health?serializable=true"));
    assertEquals("200 ok\n", probe(isolated, "/livez"));
    assertEquals("200 ok\n", probe(isolated, "/readyz?exclude=linearizable_read&exclude=nothing"));
    assertEquals("200 ok\n", probe(isolated, "/readyz/serializable_read"));
    assertMetricsMatchDocumentation(isolated, Set.of("yes"), Set.of("peers"));
    assertEquals(0, cluster.metrics(isolated).get("etcd_server_has_leader"));
    assertEquals(UNREADY, statusAndBody(ready));
    assertEquals(
        "503 [-]linearizable_read failed: etcdserver: request timed out\n", statusAndBody(single));
    assertTrue(cluster.metrics(isolated).get("etcd_server_read_indexes_failed_total") >= 2);
    assertEquals(
        0,
        cluster
            .metrics(isolated)
            .get("etcd_server_healthcheck{name=\"linearizable_read\",type=\"readyz\"}"));
    String sendFailuresMetric =
        "etcd_network_peer_sent_failures_total{To=\"" + memberId(isolated) + "\"}";
    Await.until(
        "a send failure to the partitioned follower to be counted",
        TIMEOUT,
        () -> cluster.metrics(leader).get(sendFailuresMetric) > 0);
    assertEquals(HEALTHY, probe(leader, "/health"));
    cluster.links().heal();
    awaitHealth(isolated, HEALTHY);
    assertEquals(READY, probe(isolated, "/readyz?verbose"));
  }

  /** The follower can still reach the leader, but the leader cannot replicate to it. */
  @Test
  @Order(4)
  void followerThatAcceptsNoConnectionsIsNotReady() throws Exception {
    int follower = cluster.otherThan(cluster.awaitLeader());
    cluster.links().blockInbound(follower);
    awaitHealth(follower, NO_LEADER);
    assertEquals(UNREADY, probe(follower, "/readyz?verbose"));
    assertEquals("200 ok\n", probe(follower, "/livez"));
    cluster.links().heal();
    awaitHealth(follower, HEALTHY);
  }

  @Test
  @Order(5)
  void probesReflectAlarms() throws Exception {
    int member = cluster.awaitLeader();
    MemberClient client = cluster.client(member);
    alarm(client, AlarmRequest.AlarmAction.ACTIVATE, AlarmType.NOSPACE);
    assertEquals(
        "503 {\"health\":\"false\",\"reason\":\"ALARM NOSPACE\"}", probe(member, "/health"));
    assertEquals(HEALTHY, probe(member, "/health?exclude=NOSPACE"));
    assertEquals("200 ok\n", probe(member, "/readyz"));
    alarm(client, AlarmRequest.AlarmAction.ACTIVATE, AlarmType.CORRUPT);
    assertEquals(
        "503 {\"health\":\"false\",\"reason\":\"ALARM CORRUPT\"}",
        probe(member, "/health?exclude=NOSPACE"));
    assertEquals(HEALTHY, probe(member, "/health?exclude=NOSPACE&exclude=CORRUPT"));
    assertEquals("200 ok\n", probe(member, "/livez"));
    assertEquals(
        "503 [-]data_corruption failed: alarm activated: CORRUPT\n[+]serializable_read ok\n"
            + "[+]linearizable_read ok\n[+]non_learner ok\n",
        probe(member, "/readyz"));
    assertEquals("200 ok\n", probe(member, "/readyz?exclude=data_corruption"));
    assertMetricsMatchDocumentation(member, Set.of("yes", "peers"), Set.of());
    for (String type : List.of("NOSPACE", "CORRUPT")) {
      String sample =
          "etcd_debugging_server_alarms{alarm_type=\""
              + type
              + "\",server_id=\""
              + memberId(member)
              + "\"}";
      assertEquals(1, cluster.metrics(member).get(sample), sample);
    }
    alarm(client, AlarmRequest.AlarmAction.DEACTIVATE, AlarmType.NOSPACE);
    alarm(client, AlarmRequest.AlarmAction.DEACTIVATE, AlarmType.CORRUPT);
    assertEquals(HEALTHY, probe(member, "/health"));
  }

  private static void alarm(MemberClient client, AlarmRequest.AlarmAction action, AlarmType type) {
    long id = client.status().orThrow().getHeader().getMemberId();
    client
        .alarm(AlarmRequest.newBuilder().setAction(action).setMemberID(id).setAlarm(type).build())
        .orThrow();
  }

  /**
   * After the leader is killed, the other members elect a new one. When the old leader restarts
   * alone, it is live but not healthy until the others return.
   */
  @Test
  @Order(6)
  void probesReflectLeaderLossAndStartup() throws Exception {
    int leader = cluster.awaitLeader();
    Set<Integer> others = cluster.allBut(leader);
    cluster.kill(leader);
    for (int member : others) {
      awaitHealth(member, HEALTHY);
      assertEquals(READY, probe(member, "/readyz?verbose"));
    }
    others.forEach(cluster::kill);
    cluster.member(leader).start();
    awaitHealth(leader, NO_LEADER);
    CompletableFuture<String> ready = probeAsync(leader, "/readyz?verbose");
    assertEquals(HEALTHY, probe(leader, "/health?serializable=true"));
    assertEquals("200 [+]serializable_read ok\nok\n", probe(leader, "/livez?verbose"));
    assertMetricsMatchDocumentation(
        leader,
        Set.of("yes"),
        Set.of("peers"),
        "etcd_debugging_auth_revision",
        "etcd_debugging_mvcc_compact_revision",
        "etcd_debugging_mvcc_current_revision",
        "tidemark_applied_revision",
        "tidemark_watch_dispatched_revision");
    cluster.restartAll(others);
    // This probe was sent before quorum was restored, so it may have succeeded or timed out.
    assertTrue(Set.of(READY, UNREADY).contains(statusAndBody(ready)));
    awaitHealth(leader, HEALTHY);
    assertEquals(READY, probe(leader, "/readyz?verbose"));
  }

  /** During a graceful shutdown, every readiness probe gets a 200, a 503 or a closed connection. */
  @Test
  @Order(7)
  void readinessIsAccurateDuringShutdown() throws Exception {
    int member = cluster.awaitLeader();
    Set<String> responses = new HashSet<>();
    cluster.member(member).terminate();
    boolean connectionRefused = false;
    while (!connectionRefused) {
      try {
        responses.add(probe(member, "/readyz"));
      } catch (ConnectException e) {
        connectionRefused = true;
      } catch (IOException e) {
        responses.add("connection closed");
      }
    }
    responses.removeAll(Set.of("200 ok\n", "connection closed"));
    assertTrue(responses.stream().allMatch(text -> text.startsWith("503 ")), responses::toString);
    assertEquals(SIGTERM_EXIT_CODE, cluster.member(member).awaitExit(TIMEOUT));
    for (int other : cluster.allBut(member)) {
      awaitHealth(other, HEALTHY);
    }
  }
}
