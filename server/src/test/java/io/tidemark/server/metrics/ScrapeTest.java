package io.tidemark.server.metrics;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.codahale.metrics.MetricRegistry;
import io.tidemark.common.metrics.BucketHistogram;
import io.tidemark.common.metrics.LabeledMetric;
import io.tidemark.common.net.ConnectionQuota;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class ScrapeTest {
  private final Scrape scrape = new Scrape();

  @Test
  void groupsSamplesByFamilyAndKeepsEtcdsNamesAndNumbers() {
    scrape.add("etcd_server_id", 1, "server_id", "1.0");
    scrape.add("etcd_server_health_failures", 2.5);
    scrape.add("etcd_mvcc_put_total", 12_345_678_901L);
    scrape.add("etcd_server_id", -3, "server_id", "2");
    scrape.add("etcd_server_id", Double.NaN, "server_id", "a_bucket{");
    assertEquals(
        """
        # HELP etcd_mvcc_put_total Put operations
        # TYPE etcd_mvcc_put_total counter
        etcd_mvcc_put_total 12345678901
        # HELP etcd_server_health_failures Failed /health requests
        # TYPE etcd_server_health_failures counter
        etcd_server_health_failures 2.5
        # HELP etcd_server_id 1, labeled with the member ID
        # TYPE etcd_server_id gauge
        etcd_server_id{server_id="1.0"} 1
        etcd_server_id{server_id="2"} -3
        etcd_server_id{server_id="a_bucket{"} NaN
        """,
        scrape.toText());
  }

  @Test
  void sortsAndEscapesLabels() {
    scrape.add("etcd_server_id", 1, "b", "a\\b\n,le=\"1.0\"} 2.0", "a", "");
    PrometheusTextParser text = PrometheusTextParser.read(scrape.toText());
    assertEquals(1, text.value("etcd_server_id{a=\"\",b=\"a\\\\b\\n,le=\\\"1.0\\\"} 2.0\"}"));
  }

  @Test
  void histogramBucketsAreCumulativeAndSpelledAsInEtcd() {
    String name = "etcd_server_range_duration_seconds";
    MetricRegistry registry = new MetricRegistry();
    BucketHistogram histogram =
        LabeledMetric.getOrRegister(
                registry, name, () -> BucketHistogram.exponential(0.0001, 100, 3), "op")
            .labels("x");
    for (double value : new double[] {0.00005, 0.0001, 0.0011, 1, 9}) {
      histogram.observe(value);
    }
    PrometheusTextParser text = PrometheusTextParser.read(textOf(registry));
    assertEquals(2, text.value(name + "_bucket{op=\"x\",le=\"0.0001\"}"));
    assertEquals(3, text.value(name + "_bucket{op=\"x\",le=\"0.01\"}"));
    assertEquals(4, text.value(name + "_bucket{op=\"x\",le=\"1\"}"));
    assertEquals(5, text.value(name + "_bucket{op=\"x\",le=\"+Inf\"}"));
    assertEquals(5, text.value(name + "_count{op=\"x\"}"));
    assertEquals(10.00125, text.value(name + "_sum{op=\"x\"}"), 1e-9);
  }

  @Test
  void memberIdsInRatisNamesBecomeALabel() {
    MetricRegistry registry = new MetricRegistry();
    registry.counter("ratis.log_appender.b3c7f5c85c4fd4e_retries").inc(2);
    registry.counter("ratis.log_appender.c8e645bec30fb729_retries").inc(3);
    registry.timer("ratis.log_worker.syncTime").update(2, TimeUnit.SECONDS);
    assertEquals(
        """
        # HELP ratis_log_appender_retries_total Apache Ratis metric ratis.log_appender.<peer>_retries
        # TYPE ratis_log_appender_retries_total counter
        ratis_log_appender_retries_total{peer="b3c7f5c85c4fd4e"} 2
        ratis_log_appender_retries_total{peer="c8e645bec30fb729"} 3
        # HELP ratis_log_worker_syncTime_seconds Apache Ratis metric ratis.log_worker.syncTime
        # TYPE ratis_log_worker_syncTime_seconds summary
        ratis_log_worker_syncTime_seconds{quantile="0.5"} 2
        ratis_log_worker_syncTime_seconds{quantile="0.9"} 2
        ratis_log_worker_syncTime_seconds{quantile="0.99"} 2
        ratis_log_worker_syncTime_seconds_count 1
        """,
        textOf(registry));
  }

  @Test
  void numbersHaveNoExponent() {
    scrape.add("unknown", 1e-7, "n", "a");
    scrape.add("unknown", 0x1p64, "n", "b");
    scrape.add("unknown", Double.NEGATIVE_INFINITY, "n", "c");
    assertEquals(
        """
        # TYPE unknown gauge
        unknown{n="a"} 0.0000001
        unknown{n="b"} 18446744073709552000
        unknown{n="c"} -Inf
        """,
        scrape.toText());
  }

  @Test
  void jvmCollectorsKeepTheirNamesAndTypes() {
    ProcessMetrics.addTo(scrape);
    PrometheusTextParser text = PrometheusTextParser.read(scrape.toText());
    assertTrue(text.value("jvm_threads_started_total") > 0);
    assertTrue(text.value("jvm_memory_used_bytes{area=\"heap\"}") > 0);
    assertTrue(scrape.toText().contains("\njvm_gc_collection_seconds_sum{gc=\""));
    assertEquals(text.value("process_open_fds"), text.value("os_fd_used"));
    assertEquals(text.value("process_max_fds"), text.value("os_fd_limit"));
  }

  private String textOf(MetricRegistry registry) {
    scrape.addAll(registry);
    return scrape.toText();
  }

  @Test
  void familyWithoutDescriptionIsExportedButFailsTheStrictParser() {
    scrape.add("unknown", 1);
    assertEquals("# TYPE unknown gauge\nunknown 1\n", scrape.toText());
    assertThrows(AssertionError.class, () -> PrometheusTextParser.read(scrape.toText()));
  }

  @Test
  void connectionsAreCountedWhileOpenAndTimedWhenClosed() {
    ConnectionQuota quota = new ConnectionQuota("client", 5);
    for (int i = 0; i < 3; i++) {
      assertTrue(quota.tryAcquire());
    }
    quota.release(System.nanoTime());
    Scrape connections = new Scrape();
    connections.addConnections(quota);
    assertEquals(
        List.of(
            "tidemark_connection_duration_seconds_count{listener=\"client\"} 1",
            "tidemark_connections_limit{listener=\"client\"} 5",
            "tidemark_connections_open{listener=\"client\"} 2"),
        connections
            .toText()
            .lines()
            .filter(line -> line.matches("\\w+_(count|limit|open)\\{.*"))
            .sorted()
            .toList());
  }
}
