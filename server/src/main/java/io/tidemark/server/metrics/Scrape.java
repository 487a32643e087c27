package io.tidemark.server.metrics;

import com.codahale.metrics.Counter;
import com.codahale.metrics.Gauge;
import com.codahale.metrics.Metric;
import com.codahale.metrics.MetricRegistry;
import com.codahale.metrics.Snapshot;
import com.codahale.metrics.Timer;
import io.prometheus.metrics.model.snapshots.CounterSnapshot.CounterDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.DataPointSnapshot;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot.GaugeDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.MetricSnapshot;
import io.prometheus.metrics.model.snapshots.SummarySnapshot.SummaryDataPointSnapshot;
import io.tidemark.clusterconfig.tls.CertificateValidity;
import io.tidemark.clusterconfig.tls.TlsStats;
import io.tidemark.common.metrics.BucketHistogram;
import io.tidemark.common.metrics.LabeledMetric;
import io.tidemark.common.net.ConnectionQuota;
import io.tidemark.server.metrics.Exposition.Family;
import io.tidemark.server.metrics.Exposition.LabelNames;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Collects the samples of one scrape. Each family gets its type and help text from {@code
 * metrics.properties}. Not thread-safe.
 */
public final class Scrape {
  /** The content type of {@link #toText}. */
  public static final String CONTENT_TYPE = "text/plain; version=0.0.4; charset=utf-8";

  private static final double[] QUANTILES = {0.5, 0.9, 0.99};
  private static final double NANOS_PER_SECOND = 1e9;

  /** Matches a member ID, which Ratis puts into the names of its per-peer metrics. */
  private static final Pattern RATIS_PEER = Pattern.compile("(?<=[._])([0-9a-f]{8,16})_");

  private static final Pattern NOT_IN_NAME = Pattern.compile("\\W");

  /**
   * The fallback for a metric that is missing from {@code metrics.properties}. It yields no HELP
   * line, so the tests detect the omission.
   */
  private static final MetricDescription UNDESCRIBED = new MetricDescription("gauge", "");

  private final Exposition exposition = new Exposition();

  /** Adds a sample of a counter or a gauge, with alternating label names and values. */
  public void add(String name, double value, String... labels) {
    addValue(name, value, labels(labels));
  }

  /** Adds the metrics of one listener's connections. */
  public void addConnections(ConnectionQuota quota) {
    String labels = labels("listener", quota.listener());
    addValue("tidemark_connections_open", quota.openConnections(), labels);
    addValue("tidemark_connections_limit", quota.limit(), labels);
    addValue("tidemark_connections_rejected_total", (double) quota.rejections(), labels);
    addMetric(family("tidemark_connection_duration_seconds"), quota.durationSeconds(), labels);
  }

  /** Adds the metrics of one listener's TLS. */
  public void addTls(String listener, TlsStats stats) {
    add(
        "tidemark_tls_handshake_failures_total",
        (double) stats.failedHandshakes(),
        "listener",
        listener);
    for (CertificateValidity certificate : stats.certificates()) {
      String labels = labels("listener", listener, "file", certificate.file().toString());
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
            addMetric(family(name), metric, "");
          }
        });
  }

  /** Adds a family of the JVM collectors of Prometheus's client library. */
  void addCollected(MetricSnapshot snapshot) {
    String name = snapshot.getMetadata().getPrometheusName();
    String help = snapshot.getMetadata().getHelp();
    for (DataPointSnapshot point : snapshot.getDataPoints()) {
      List<String> pairs = new ArrayList<>();
      point.getLabels().forEach(label -> pairs.addAll(List.of(label.getName(), label.getValue())));
      String labels = labels(pairs.toArray(String[]::new));
      switch (point) {
        case GaugeDataPointSnapshot gauge ->
            family(name, new MetricDescription("gauge", help)).addValue(labels, gauge.getValue());
        case CounterDataPointSnapshot counter ->
            family(name, new MetricDescription("counter", help))
                .addValue(labels, counter.getValue());
        case SummaryDataPointSnapshot summary ->
            family(name, new MetricDescription("summary", help))
                .addSummary(labels, Map.of(), summary.getCount(), summary.getSum());
        default -> throw new IllegalArgumentException("unsupported type of metric " + name);
      }
    }
  }

  /**
   * Adds a Ratis metric with a generated type and help text. Ratis creates its metrics at run time,
   * so {@code metrics.properties} cannot list them.
   */
  private void addRatisMetric(String ratisName, Metric metric) {
    Matcher peer = RATIS_PEER.matcher(ratisName);
    String labels = peer.find() ? labels("peer", peer.group(1)) : "";
    String name = NOT_IN_NAME.matcher(peer.replaceFirst("")).replaceAll("_");
    String type = metric instanceof Counter ? "counter" : "gauge";
    if (metric instanceof Timer) {
      name += "_seconds";
      type = "summary";
    }
    String help = "Apache Ratis metric " + peer.replaceFirst("<peer>_");
    addMetric(family(name, new MetricDescription(type, help)), metric, labels);
  }

  private static void addMetric(Family family, Metric metric, String labels) {
    if (metric instanceof LabeledMetric<?> labeled) {
      LabelNames names = new LabelNames(labeled.labelNames());
      labeled.forEach((values, series) -> addMetric(family, series, names.format(values)));
    } else if (metric instanceof Counter counter) {
      family.addValue(labels, (double) counter.getCount());
    } else if (metric instanceof Gauge<?> gauge && gauge.getValue() instanceof Number number) {
      family.addValue(labels, number.doubleValue());
    } else if (metric instanceof BucketHistogram histogram) {
      family.addHistogram(labels, histogram.bounds(), histogram.counts(), histogram.sum());
    } else if (metric instanceof Timer timer) {
      Snapshot nanos = timer.getSnapshot();
      Map<Double, Double> seconds = new TreeMap<>();
      for (double quantile : QUANTILES) {
        seconds.put(quantile, nanos.getValue(quantile) / NANOS_PER_SECOND);
      }
      // A Dropwizard timer keeps no sum of its samples.
      family.addSummary(labels, seconds, timer.getCount(), Double.NaN);
    }
  }

  private void addValue(String name, double value, String labels) {
    family(name).addValue(labels, value);
  }

  private Family family(String name) {
    return family(name, MetricDescription.BY_NAME.getOrDefault(name, UNDESCRIBED));
  }

  /** A counter's name ends with {@code _total}, unless it is one of etcd's that does not. */
  private Family family(String name, MetricDescription description) {
    boolean lacksSuffix =
        description.type().equals("counter")
            && !name.endsWith("_total")
            && !name.startsWith("etcd_");
    return exposition.family(lacksSuffix ? name + "_total" : name, description);
  }

  /** Formats alternating label names and values. */
  private static String labels(String... pairs) {
    List<String> names = new ArrayList<>();
    List<String> values = new ArrayList<>();
    for (int i = 0; i < pairs.length; i += 2) {
      names.add(pairs[i]);
      values.add(pairs[i + 1]);
    }
    return new LabelNames(names).format(values);
  }

  /** Returns all families in the Prometheus text format. */
  public String toText() {
    return exposition.toText();
  }
}
