package io.tidemark.server.metrics;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import com.google.protobuf.ByteString;
import io.tidemark.api.etcdserverpb.KVGrpc;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.server.testing.SingleMemberCluster;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Checks {@code docs/reference/metrics.md} against the {@code /metrics} output of a running member.
 */
@Tag("slow")
class MetricsTableTest {
  private static final Path TABLE = Path.of("..", "docs", "reference", "metrics.md");
  private static final Pattern DOCUMENTED_METRIC =
      Pattern.compile("(etcd|grpc|process|os|tidemark)_.*");
  private static final Pattern LIBRARY_METRIC = Pattern.compile("(jvm|ratis)_.*");

  private static SingleMemberCluster server;

  @BeforeAll
  static void start(@TempDir Path data) throws Exception {
    server = SingleMemberCluster.start(data);
  }

  @AfterAll
  static void stop() {
    server.close();
  }

  /** One row of the table, with backticks removed. */
  private record Row(String name, String type, Set<String> labels, String support, String note) {
    static Row of(String line) {
      List<String> cells = Arrays.stream(line.split("\\|")).map(String::strip).toList();
      Set<String> labels =
          Arrays.stream(cells.get(3).split(", *"))
              .filter(label -> !label.isEmpty())
              .collect(Collectors.toCollection(TreeSet::new));
      String note = cells.size() > 5 ? cells.get(5) : "";
      return new Row(cells.get(1).replace("`", ""), cells.get(2), labels, cells.get(4), note);
    }
  }

  private static List<Row> rows() throws Exception {
    return Files.readAllLines(TABLE).stream()
        .filter(line -> line.startsWith("| `"))
        .map(Row::of)
        .toList();
  }

  private static String send(SingleMemberCluster target, String path, String body)
      throws Exception {
    HttpRequest.Builder request =
        HttpRequest.newBuilder(
            URI.create("http://127.0.0.1:" + target.member.clientPorts().get(0) + path));
    if (!body.isEmpty()) {
      request.POST(HttpRequest.BodyPublishers.ofString(body));
    }
    return HttpClient.newHttpClient().send(request.build(), BodyHandlers.ofString()).body();
  }

  private static PrometheusTextParser scrape(SingleMemberCluster target) throws Exception {
    return PrometheusTextParser.read(send(target, "/metrics", ""));
  }

  /**
   * Scrapes until a sample has the given value, because a client may get its response before the
   * call is counted.
   */
  private static PrometheusTextParser scrapeUntil(
      SingleMemberCluster target, String sample, double value) throws Exception {
    long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(30);
    PrometheusTextParser metrics = scrape(target);
    while (!metrics.has(sample) || metrics.value(sample) != value) {
      if (System.nanoTime() - end > 0) {
        assertEquals(value, metrics.value(sample), sample);
      }
      metrics = scrape(target);
    }
    return metrics;
  }

  @Test
  void documentedMetricsMatchExportedMetrics() throws Exception {
    Map<String, PrometheusTextParser.Family> families = scrape(server).families();
    Map<String, String> expected = new TreeMap<>();
    for (Row row : rows()) {
      if (row.support.equals("yes")
          || (row.support.equals("lazy") && families.containsKey(row.name))) {
        expected.put(row.name, row.type + " " + row.labels);
      }
    }
    Map<String, String> actual = new TreeMap<>();
    for (PrometheusTextParser.Family family : families.values()) {
      if (DOCUMENTED_METRIC.matcher(family.name()).matches()) {
        actual.put(family.name(), family.type() + " " + family.labels());
      } else {
        assertTrue(LIBRARY_METRIC.matcher(family.name()).matches(), family.name());
      }
    }
    assertEquals(expected, actual);
  }

  @Test
  void everyDescribedMetricHasARowWithItsType() throws Exception {
    Map<String, String> documented = new TreeMap<>();
    rows().forEach(row -> documented.put(row.name, row.type));
    MetricDescription.BY_NAME.forEach(
        (name, description) -> assertEquals(description.type(), documented.get(name), name));
  }

  @Test
  void exportsJvmMetricsWithoutDeadlockDetection() throws Exception {
    PrometheusTextParser metrics = scrape(server);
    assertTrue(metrics.value("jvm_memory_used_bytes{area=\"heap\"}") > 0);
    assertTrue(metrics.value("jvm_threads_current") > 0);
    assertTrue(metrics.has("jvm_buffer_pool_used_bytes{pool=\"direct\"}"));
    assertTrue(metrics.families().containsKey("jvm_gc_collection_seconds"));
    assertFalse(metrics.has("jvm_threads_deadlocked"));
    assertFalse(metrics.has("jvm_threads_deadlocked_monitor"));
  }

  @Test
  void everyUnsupportedMetricHasANote() throws Exception {
    for (Row row : rows()) {
      assertTrue(
          Set.of("yes", "no", "extensive", "peers", "lazy").contains(row.support), row.toString());
      assertTrue(!row.support.equals("no") || !row.note.isEmpty(), row.toString());
    }
  }

  @Test
  void everyFamilyOfEtcdHasARowWithItsTypeAndLabels() throws Exception {
    Map<String, String> documented = new TreeMap<>();
    for (Row row : rows()) {
      documented.put(row.name, (row.type + " " + String.join(" ", row.labels)).strip());
    }
    for (String line :
        Files.readAllLines(Path.of("src/test/resources/etcd-3.7-metric-families.txt"))) {
      if (!line.startsWith("#")) {
        String[] family = line.split(" ", 2);
        assertEquals(family[1], documented.get(family[0]), family[0]);
      }
    }
  }

  /** The expected values are those of etcd 3.7.4 after the same requests. */
  @Test
  void storeOperationsAreCountedAsInEtcd(@TempDir Path data) throws Exception {
    try (SingleMemberCluster fresh = SingleMemberCluster.start(data)) {
      String compare = "{'compare':[{'key':'YQ==','target':'VERSION','version':2}],";
      String[][] requests = {
        {"kv/put", "{'key':'YQ==','value':'MTI='}"},
        {"kv/put", "{'key':'YQ==','value':'Mw==','prev_kv':true}"},
        {"kv/range", "{'key':'YQ=='}"},
        {
          "kv/txn",
          compare
              + "'success':[{'request_put':{'key':'Yg=='}},{'request_put':{'key':'Yw=='}}],"
              + "'failure':[{'request_delete_range':{'key':'YQ=='}}]}"
        },
        {"kv/txn", compare + "'success':[{'request_range':{'key':'Yg=='}}]}"},
        {"kv/deleterange", "{'key':'Yg==','range_end':'ZA=='}"},
        {"kv/put", "{'key':'ZA==','lease':7}"},
        {"lease/grant", "{'ID':7,'TTL':600}"},
        {"kv/put", "{'key':'ZA==','lease':7}"},
        {"kv/put", "{'key':'Yg==','lease':7}"},
        {"lease/revoke", "{'ID':7}"},
        {"kv/put", "{'key':'ZQ=='}"},
      };
      for (String[] request : requests) {
        send(fresh, "/v3/" + request[0], request[1].replace('\'', '"'));
      }
      PrometheusTextParser metrics =
          scrapeUntil(
              fresh,
              "etcd_server_request_duration_seconds_count{success=\"true\",type=\"Put\"}",
              5);
      assertEquals(5, metrics.value("etcd_mvcc_range_total"));
      assertEquals(7, metrics.value("etcd_mvcc_put_total"));
      assertEquals(3, metrics.value("etcd_mvcc_delete_total"));
      assertEquals(4, metrics.value("etcd_mvcc_txn_total"));
      assertEquals(2, metrics.value("etcd_debugging_mvcc_keys_total"));
      assertEquals(10, metrics.value("etcd_debugging_mvcc_total_put_size_in_bytes"));
      assertEquals(
          1,
          metrics.value(
              "etcd_server_request_duration_seconds_count{success=\"true\",type=\"ReadonlyTxn\"}"));
      assertEquals(
          1,
          metrics.value(
              "etcd_server_apply_duration_seconds_count{op=\"Put\",success=\"false\",version=\"v3\"}"));
      assertTrue(metrics.value("etcd_disk_wal_write_bytes_total") > 0);

      send(fresh, "/v3/kv/compaction", "{\"revision\":9}");
      scrapeUntil(fresh, "etcd_debugging_mvcc_db_compaction_total_duration_milliseconds_count", 1);
      send(fresh, "/v3/maintenance/defragment", "{}");
      send(fresh, "/v3/maintenance/hashkv", "{}");
      send(fresh, "/v3/cluster/member/promote", "{\"ID\":1}");
      scrapeUntil(fresh, "etcd_debugging_mvcc_db_compaction_keys_total", 9);
      scrapeUntil(fresh, "etcd_disk_backend_defrag_duration_seconds_count", 1);
      scrapeUntil(fresh, "etcd_mvcc_hash_rev_duration_seconds_count", 1);
      scrapeUntil(fresh, "etcd_mvcc_db_open_read_transactions", 0);
      scrapeUntil(
          fresh,
          "etcd_server_learner_promote_failures{Reason=\"etcdserver: member not found\"}",
          1);
    }
  }

  @Test
  void diskUsageCountsHardLinksOnce(@TempDir Path data) throws Exception {
    try (SingleMemberCluster fresh = SingleMemberCluster.start(data)) {
      Path member;
      try (Stream<Path> files = Files.find(data, 3, (path, unused) -> path.endsWith("member"))) {
        member = files.findFirst().orElseThrow();
      }
      Path shared = Files.write(member.resolve("kv/shared"), new byte[3_000_000]);
      Path checkpoint = Files.createDirectory(member.resolve("checkpoint"));
      Files.createLink(checkpoint.resolve("shared"), shared);
      Files.write(checkpoint.resolve("own"), new byte[5_000]);

      PrometheusTextParser metrics = scrape(fresh);
      assertEquals(5_000, metrics.value("tidemark_disk_used_bytes{component=\"snapshots\"}"), 100);
      assertEquals(3e6, metrics.value("tidemark_disk_used_bytes{component=\"store\"}"), 1e6);
      assertEquals(
          metrics.value("tidemark_raft_log_bytes"),
          metrics.value("tidemark_disk_used_bytes{component=\"log\"}"),
          1_000);
      assertTrue(metrics.value("tidemark_disk_available_bytes{directory=\"wal\"}") > 0);
    }
  }

  @Test
  void debugVarsHasEtcdsVariables() throws Exception {
    JsonObject vars = JsonParser.parseString(send(server, "/debug/vars", "")).getAsJsonObject();
    assertEquals(
        Set.of("cmdline", "file_descriptor_limit", "memstats", "raft.status"), vars.keySet());
    assertEquals(
        "--name=" + server.member.name(), vars.getAsJsonArray("cmdline").get(1).getAsString());
    JsonObject raft = vars.getAsJsonObject("raft.status");
    assertEquals("StateLeader", raft.get("raftState").getAsString());
    assertEquals(Long.toHexString(server.member.id()), raft.get("lead").getAsString());
    assertEquals(server.member.term(), raft.get("term").getAsLong());
  }

  /** gRPC calls and JSON gateway calls are counted in the same metrics. */
  @Test
  void callsAreCounted() throws Exception {
    String put = "{grpc_method=\"Put\",grpc_service=\"etcdserverpb.KV\",grpc_type=\"unary\"}";
    String ok = put.replace("{", "{grpc_code=\"OK\",");
    String bad = put.replace("{", "{grpc_code=\"InvalidArgument\",");
    PrometheusTextParser before = scrape(server);
    assertEquals(0, before.value("grpc_server_started_total" + put));
    KVGrpc.newBlockingStub(server.channel)
        .put(PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("a")).build());
    send(server, "/v3/kv/put", "{\"key\":\"YQ==\"}");
    send(server, "/v3/kv/put", "{}");
    send(server, "/health", "");
    send(server, "/livez", "");
    PrometheusTextParser after = scrapeUntil(server, "grpc_server_handled_total" + ok, 2);
    assertEquals(3, after.value("grpc_server_started_total" + put));
    assertEquals(3, after.value("grpc_server_msg_received_total" + put));
    assertEquals(2, after.value("grpc_server_msg_sent_total" + put));
    assertEquals(2, after.value("grpc_server_handled_total" + ok));
    assertEquals(1, after.value("grpc_server_handled_total" + bad));
    assertEquals(1, after.value("etcd_server_health_success"));
    assertEquals(
        1, after.value("etcd_server_healthcheck{name=\"serializable_read\",type=\"livez\"}"));
    assertEquals(
        1,
        after.value(
            "etcd_server_healthchecks_total{name=\"serializable_read\","
                + "status=\"success\",type=\"livez\"}"));
    assertTrue(after.value("etcd_network_client_grpc_received_bytes_total") > 0);
    assertTrue(after.value("process_resident_memory_bytes") > 10_000_000);
  }
}
