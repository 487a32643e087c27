package io.tidemark.it.operations;

import static io.tidemark.it.operations.PrometheusServer.objects;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import com.google.protobuf.ByteString;
import io.tidemark.api.tidemarkpb.ConsoleGrpc;
import io.tidemark.api.tidemarkpb.SetQuotaRequest;
import io.tidemark.it.support.ClustersExtension;
import io.tidemark.tools.client.MemberClient;
import io.tidemark.tools.client.WatchProbe;
import io.tidemark.tools.harness.ClusterSpec;
import io.tidemark.tools.harness.DistantReadReplica;
import io.tidemark.tools.harness.ProcessCluster;
import io.tidemark.tools.process.Await;
import io.tidemark.tools.process.ExternalCommand.Result;
import io.tidemark.tools.process.Product;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Tests the alerting rules and the dashboard in {@code deploy/monitoring} with Prometheus. */
@Tag("operations")
class MonitoringIT {
  private static final Duration TIMEOUT = Duration.ofSeconds(45);
  private static final Path FILES = Product.repositoryRoot().resolve("deploy/monitoring");
  private static final String JOB = "any-name";
  private static final String SELECTOR =
      "\\b((?:up|(?:etcd|tidemark|grpc_server|jvm|process)_\\w+)\\b(?:\\{[^}]*})?)";

  /** The metrics and labels in the alerts and the dashboard of etcd 3.7's {@code contrib/mixin}. */
  private static final String ETCD_MIXIN_SELECTORS =
      """
      etcd_disk_backend_commit_duration_seconds_bucket{le!=""}
      etcd_disk_wal_fsync_duration_seconds_bucket{le!=""}
      etcd_mvcc_db_total_size_in_bytes
      etcd_mvcc_db_total_size_in_use_in_bytes
      etcd_network_client_grpc_received_bytes_total
      etcd_network_client_grpc_sent_bytes_total
      etcd_network_peer_received_bytes_total
      etcd_network_peer_round_trip_time_seconds_bucket{To!="",le!=""}
      etcd_network_peer_sent_bytes_total
      etcd_network_peer_sent_failures_total{To!=""}
      etcd_server_has_leader
      etcd_server_leader_changes_seen_total
      etcd_server_proposals_failed_total
      etcd_server_quota_backend_bytes
      grpc_server_handled_total{grpc_service="etcdserverpb.Lease",grpc_type="bidi_stream"}
      grpc_server_handled_total{grpc_service="etcdserverpb.Watch",grpc_type="bidi_stream"}
      grpc_server_handled_total{grpc_type="unary",grpc_method!="",grpc_code="DataLoss"}
      grpc_server_handled_total{grpc_type="unary",grpc_method!="",grpc_code="DeadlineExceeded"}
      grpc_server_handled_total{grpc_type="unary",grpc_method!="",grpc_code="FailedPrecondition"}
      grpc_server_handled_total{grpc_type="unary",grpc_method!="",grpc_code="Internal"}
      grpc_server_handled_total{grpc_type="unary",grpc_method!="",grpc_code="ResourceExhausted"}
      grpc_server_handled_total{grpc_type="unary",grpc_method!="",grpc_code="Unavailable"}
      grpc_server_handled_total{grpc_type="unary",grpc_method!="",grpc_code="Unknown"}
      grpc_server_handling_seconds_bucket{grpc_type="unary",grpc_method="Defragment",le!=""}
      grpc_server_started_total{grpc_service="etcdserverpb.Lease",grpc_type="bidi_stream"}
      grpc_server_started_total{grpc_service="etcdserverpb.Watch",grpc_type="bidi_stream"}
      grpc_server_started_total{grpc_type="unary"}
      process_resident_memory_bytes
      """;

  /** A query that must return a series with the given labels. */
  private record ExpectedSeries(String query, List<String> labels) {
    boolean existsIn(PrometheusServer prometheus) {
      return prometheus.query(query).stream().anyMatch(found -> found.keySet().containsAll(labels));
    }
  }

  @RegisterExtension final ClustersExtension clusters = ClustersExtension.perTest();
  @TempDir Path directory;

  @Test
  void promtoolAcceptsTheRulesAndTheirTests() {
    promtool("check", "rules", "--lint-fatal", "alerts.yaml");
    promtool("test", "rules", "alerts-test.yaml");
  }

  @Test
  void everyAlertHasTestCasesAndARunbookEntry() throws IOException {
    List<String> alerts = matches("- alert: (\\w+)", read("alerts.yaml"));
    String tests = read("alerts-test.yaml");
    assertEquals(
        alerts,
        matches("alertname: (\\w+), .* exp_alerts: \\[]", tests).stream().distinct().toList());
    assertEquals(
        alerts,
        matches("alertname: (\\w+)\n.*\n.*\n *- exp_labels", tests).stream().distinct().toList());
    assertEquals(alerts, matches("### (\\w+)", read("../../docs/operations/monitoring.md")));
  }

  @Test
  @Tag("long")
  void queriesReturnDataAndAlertsFollowTheClustersHealth() throws IOException {
    assumeTrue(Product.underTest() == Product.TIDEMARK, "applies only to Tidemark");
    ProcessCluster cluster =
        clusters.register(
            ClusterSpec.of(4)
                .flags("--metrics=extensive", "--peer-auto-tls")
                .start(DistantReadReplica::adjust));
    setQuota(cluster);
    try (var prometheus = new PrometheusServer(directory, configuration(cluster));
        WatchProbe watches = cluster.client(0).watch()) {
      prometheus.awaitReady();
      watches.create("key", "", 0).awaitCreated(0);
      long revision = applyLoad(cluster);
      cluster.client(0).compact(revision).orThrow();
      watches.create("key", "", revision).awaitCreated(1);
      awaitUnderLoad(
          cluster,
          () ->
              prometheus.query("tidemark_build_info").size() == 4 ? List.of() : List.of("scrape"));

      List<ExpectedSeries> missing = expectedSeries(prometheus);
      awaitUnderLoad(
          cluster,
          () -> {
            missing.removeIf(series -> series.existsIn(prometheus));
            return missing;
          });
      Instant complete = Instant.now();
      awaitUnderLoad(cluster, () -> rulesNotInactiveSince(complete, prometheus));

      // TidemarkMemberLagging looks further back than this test runs, and relies on this equality.
      String caughtUp = "tidemark_applied_index == scalar(max(tidemark_leader_commit_index))";
      Await.until(
          "an idle cluster without lag", TIMEOUT, () -> prometheus.query(caughtUp).size() == 4);

      cluster.kill(cluster.otherThan(cluster.awaitLeader()));
      List<String> expected = List.of("TidemarkMemberDown", "TidemarkPeerUnreachable");
      Await.until(
          expected + " to be pending",
          TIMEOUT,
          () -> rulesNotInactiveSince(complete, prometheus).equals(expected));
    }
  }

  private static void setQuota(ProcessCluster cluster) {
    Await.until(
        "the feature level of quotas",
        TIMEOUT,
        () -> cluster.metrics(0).get("tidemark_feature_level") >= 2);
    SetQuotaRequest quota =
        SetQuotaRequest.newBuilder()
            .setPrefix(ByteString.copyFromUtf8("key"))
            .setMaxBytes(1 << 20)
            .setMaxKeys(100)
            .build();
    var unused = ConsoleGrpc.newBlockingStub(cluster.client(0).channel()).setQuota(quota);
  }

  private static String configuration(ProcessCluster cluster) {
    return """
    global: {scrape_interval: 1s, evaluation_interval: 1s}
    rule_files: ['%s']
    scrape_configs: [{job_name: %s, static_configs: [{targets: ['%s', '%s', '%s', '%s']}]}]
    """
        .formatted(
            FILES.resolve("alerts.yaml"),
            JOB,
            target(cluster, 0),
            target(cluster, 1),
            target(cluster, 2),
            target(cluster, 3));
  }

  private static String target(ProcessCluster cluster, int member) {
    return cluster.member(member).spec().clientUrl().getAuthority();
  }

  /** Writes and reads through every member, and returns the last revision. */
  private static long applyLoad(ProcessCluster cluster) {
    long revision = 0;
    for (MemberClient client : cluster.clients()) {
      revision = client.put("key", "value").orThrow().getHeader().getRevision();
      client.get("key").orThrow();
    }
    return revision;
  }

  /** Applies load until {@code remaining} is empty, and names its elements on a timeout. */
  private static void awaitUnderLoad(ProcessCluster cluster, Supplier<List<?>> remaining) {
    try {
      Await.until(
          "an empty list",
          TIMEOUT,
          () -> {
            applyLoad(cluster);
            return remaining.get().isEmpty();
          });
    } catch (AssertionError e) {
      throw new AssertionError("remaining: " + remaining.get(), e);
    }
  }

  /** Returns the rules that are pending, firing, failing, or not evaluated since {@code time}. */
  private static List<String> rulesNotInactiveSince(Instant time, PrometheusServer prometheus) {
    return prometheus.rules().stream()
        .filter(rule ->
            !text(rule, "state").equals("inactive")
                || !text(rule, "health").equals("ok")
                || OffsetDateTime.parse(text(rule, "lastEvaluation")).toInstant().isBefore(time))
        .map(rule -> text(rule, "name"))
        .toList();
  }

  /** Returns each panel's queries, and the selectors of the rules and of etcd-mixin. */
  private static List<ExpectedSeries> expectedSeries(PrometheusServer prometheus)
      throws IOException {
    List<ExpectedSeries> expected = new ArrayList<>();
    JsonObject dashboard = JsonParser.parseString(read("dashboard.json")).getAsJsonObject();
    for (JsonObject panel : objects(dashboard, "panels")) {
      if (text(panel, "type").equals("row")) {
        continue;
      }
      for (JsonObject target : objects(panel, "targets")) {
        String query =
            text(target, "expr")
                .replace("$job", JOB)
                .replace("$namespace", "")
                .replace("$__rate_interval", "1m");
        expected.add(new ExpectedSeries(query, matches("\\{\\{(\\w+)}}", target.toString())));
      }
    }
    List<String> selectors = new ArrayList<>(ETCD_MIXIN_SELECTORS.lines().toList());
    for (JsonObject rule : prometheus.rules()) {
      List<String> ofRule = matches(SELECTOR, text(rule, "query"));
      assertFalse(ofRule.isEmpty(), rule::toString);
      selectors.addAll(ofRule);
    }
    selectors.forEach(selector -> expected.add(new ExpectedSeries(selector, List.of())));
    return expected;
  }

  private static void promtool(String... arguments) {
    Result result =
        PrometheusServer.command("promtool").withArgs(arguments).inDirectory(FILES).run(TIMEOUT);
    assertEquals(0, result.exitCode(), result::describe);
  }

  private static String read(String file) throws IOException {
    return Files.readString(FILES.resolve(file));
  }

  private static String text(JsonObject object, String field) {
    return object.get(field).getAsString();
  }

  private static List<String> matches(String regex, String text) {
    return Pattern.compile(regex).matcher(text).results().map(match -> match.group(1)).toList();
  }
}
