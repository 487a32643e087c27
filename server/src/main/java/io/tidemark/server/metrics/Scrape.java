package io.tidemark.server.metrics;

import com.codahale.metrics.Counter;
import com.codahale.metrics.Gauge;
import com.codahale.metrics.Metric;
import com.codahale.metrics.MetricRegistry;
import com.codahale.metrics.Snapshot;
import com.codahale.metrics.Timer;
import io.prometheus.metrics.expositionformats.PrometheusTextFormatWriter;
import io.prometheus.metrics.model.snapshots.ClassicHistogramBuckets;
import io.prometheus.metrics.model.snapshots.CounterSnapshot;
import io.prometheus.metrics.model.snapshots.CounterSnapshot.CounterDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.Exemplars;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot.GaugeDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.HistogramSnapshot;
import io.prometheus.metrics.model.snapshots.HistogramSnapshot.HistogramDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.Labels;
import io.prometheus.metrics.model.snapshots.MetricSnapshot;
import io.prometheus.metrics.model.snapshots.MetricSnapshots;
import io.prometheus.metrics.model.snapshots.Quantiles;
import io.prometheus.metrics.model.snapshots.SummarySnapshot;
import io.prometheus.metrics.model.snapshots.SummarySnapshot.SummaryDataPointSnapshot;
import io.tidemark.clusterconfig.tls.CertificateValidity;
import io.tidemark.clusterconfig.tls.TlsStats;
import io.tidemark.common.metrics.BucketHistogram;
import io.tidemark.common.metrics.LabeledMetric;
import io.tidemark.common.net.ConnectionQuota;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.math.BigDecimal;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Collects the samples of one scrape and writes them with the Prometheus client library. Each
 * family gets its type and help text from {@code metrics.properties}. Not thread-safe.
 */
public final class Scrape {
  /** The content type of {@link #toText}. */
  public static final String CONTENT_TYPE = PrometheusTextFormatWriter.CONTENT_TYPE;

  private static final double[] QUANTILES = {0.5, 0.9, 0.99};
  private static final double NANOS_PER_SECOND = 1e9;

  /** Matches a member ID, which Ratis puts into the names of its per-peer metrics. */
  private static final Pattern RATIS_PEER = Pattern.compile("(?<=[._])([0-9a-f]{8,16})_");

  /**
   * The fallback for a metric that is missing from {@code metrics.properties}. It yields no HELP
   * line, so the tests detect the omission.
   */
  private static final MetricDescription UNDESCRIBED = new MetricDescription("gauge", "");

  private final Map<String, MetricDescription> descriptions =
      new HashMap<>(MetricDescription.BY_NAME);
  private final Map<String, CounterSnapshot.Builder> counters = new HashMap<>();
  private final Map<String, GaugeSnapshot.Builder> gauges = new HashMap<>();
  private final Map<String, HistogramSnapshot.Builder> histograms = new HashMap<>();
  private final Map<String, SummarySnapshot.Builder> summaries = new HashMap<>();
  private final List<MetricSnapshot> collected = new ArrayList<>();

  /** Adds a sample of a counter or a gauge, with alternating label names and values. */
  public void add(String name, double value, String... labels) {
    addValue(name, value, Labels.of(labels));
  }

  /** Adds the metrics of one listener's connections. */
  public void addConnections(ConnectionQuota quota) {
    Labels labels = Labels.of("listener", quota.listener());
    addValue("tidemark_connections_open", quota.openConnections(), labels);
    addValue("tidemark_connections_limit", quota.limit(), labels);
    addValue("tidemark_connections_rejected_total", (double) quota.rejections(), labels);
    addMetric("tidemark_connection_duration_seconds", quota.durationSeconds(), labels);
  }

  /** Adds the metrics of one listener's TLS. */
  public void addTls(String listener, TlsStats stats) {
    add(
        "tidemark_tls_handshake_failures_total",
        (double) stats.failedHandshakes(),
        "listener",
        listener);
    for (CertificateValidity certificate : stats.certificates()) {
      Labels labels = Labels.of("listener", listener, "file", certificate.file().toString());
      Instant end = certificate.notAfter();
      addValue(
          "tidemark_tls_certificate_remaining_seconds",
          (double) Duration.between(Instant.now(), end).toSeconds(),
          labels);
      addValue(
          "tidemark_tls_certificate_lifetime_seconds",
          (double) Duration.between(certificate.notBefore(), end).toSeconds(),
          labels);
    }
  }

  /** Adds every metric of a registry. */
  public void addAll(MetricRegistry registry) {
    registry
        .getMetrics()
        .forEach((name, metric) -> {
          if (name.startsWith("ratis.")) {
            addRatisMetric(name, metric);
          } else {
            addMetric(name, metric, Labels.EMPTY);
          }
        });
  }

  /** Adds the families of the library's own collectors. */
  void addAll(MetricSnapshots families) {
    families.forEach(collected::add);
  }

  /**
   * Adds a Ratis metric with a generated type and help text. Ratis creates its metrics at run time,
   * so {@code metrics.properties} cannot list them.
   */
  private void addRatisMetric(String ratisName, Metric metric) {
    Matcher peer = RATIS_PEER.matcher(ratisName);
    Labels labels = peer.find() ? Labels.of("peer", peer.group(1)) : Labels.EMPTY;
    String name = peer.replaceFirst("").replaceAll("\\W", "_");
    String type = metric instanceof Counter ? "counter" : "gauge";
    if (metric instanceof Timer) {
      name += "_seconds";
      type = "summary";
    }
    descriptions.put(
        name, new MetricDescription(type, "Apache Ratis metric " + peer.replaceFirst("<peer>_")));
    addMetric(name, metric, labels);
  }

  private void addMetric(String name, Metric metric, Labels labels) {
    if (metric instanceof LabeledMetric<?> family) {
      family.forEach(
          (values, series) -> addMetric(name, series, Labels.of(family.labelNames(), values)));
    } else if (metric instanceof Counter counter) {
      addValue(name, (double) counter.getCount(), labels);
    } else if (metric instanceof Gauge<?> gauge && gauge.getValue() instanceof Number number) {
      addValue(name, number.doubleValue(), labels);
    } else if (metric instanceof BucketHistogram histogram) {
      ClassicHistogramBuckets buckets =
          ClassicHistogramBuckets.of(histogram.bounds(), histogram.counts());
      histograms
          .computeIfAbsent(name, unused -> HistogramSnapshot.builder())
          .dataPoint(
              new HistogramDataPointSnapshot(buckets, histogram.sum(), labels, Exemplars.EMPTY, 0));
    } else if (metric instanceof Timer timer) {
      Snapshot nanos = timer.getSnapshot();
      Quantiles.Builder quantiles = Quantiles.builder();
      for (double quantile : QUANTILES) {
        quantiles.quantile(quantile, nanos.getValue(quantile) / NANOS_PER_SECOND);
      }
      // A Dropwizard timer keeps no sum of its samples. Pass NaN, which omits the _sum line.
      summaries
          .computeIfAbsent(name, unused -> SummarySnapshot.builder())
          .dataPoint(
              new SummaryDataPointSnapshot(
                  timer.getCount(), Double.NaN, quantiles.build(), labels, Exemplars.EMPTY, 0));
    }
  }

  private void addValue(String name, double value, Labels labels) {
    if (describe(name).type().equals("counter")) {
      counters
          .computeIfAbsent(name, unused -> CounterSnapshot.builder())
          .dataPoint(new CounterDataPointSnapshot(value, labels, null, 0));
    } else {
      gauges
          .computeIfAbsent(name, unused -> GaugeSnapshot.builder())
          .dataPoint(new GaugeDataPointSnapshot(value, labels, null));
    }
  }

  private MetricDescription describe(String name) {
    return descriptions.getOrDefault(name, UNDESCRIBED);
  }

  /** Returns all families in the Prometheus text format. */
  public String toText() {
    List<MetricSnapshot> families = new ArrayList<>(collected);
    for (var builders : List.of(counters, gauges, histograms, summaries)) {
      builders.forEach(
          (name, builder) -> families.add(builder.name(name).help(describe(name).help()).build()));
    }
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    try {
      PrometheusTextFormatWriter.create().write(out, new MetricSnapshots(families));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return withEtcdSpelling(out.toString(StandardCharsets.UTF_8));
  }

  /**
   * Corrects two differences from etcd's output for which the library has no option. It appends
   * {@code _total} to the name of every counter, which would rename {@code
   * etcd_server_health_failures}, for example. It also prints 1 as {@code 1.0} and 0.0001 as {@code
   * 1.0E-4}, which breaks scripts that match whole lines and queries that select a bucket by {@code
   * le}.
   */
  private String withEtcdSpelling(String text) {
    for (String name : counters.keySet()) {
      if (name.startsWith("etcd_") && !name.endsWith("_total")) {
        text = text.replace(name + "_total", name);
      }
    }
    return text.lines().map(Scrape::withPlainNumbers).collect(Collectors.joining("\n", "", "\n"));
  }

  private static String withPlainNumbers(String line) {
    if (line.startsWith("#")) {
      return line;
    }
    // Find the number to reformat: the "le" label of a histogram bucket, whose value is already an
    // integer, and the sample value of any other line.
    boolean bucket = line.startsWith("_bucket{", line.indexOf('{') - "_bucket".length());
    int start = bucket ? line.lastIndexOf("le=\"") + "le=\"".length() : line.lastIndexOf(' ') + 1;
    int end = bucket ? line.lastIndexOf('"') : line.length();
    String number = line.substring(start, end);
    // Skip NaN and the infinities, which have no decimal point and which BigDecimal cannot parse.
    return number.contains(".")
        ? line.substring(0, start)
            + new BigDecimal(number).stripTrailingZeros().toPlainString()
            + line.substring(end)
        : line;
  }
}
