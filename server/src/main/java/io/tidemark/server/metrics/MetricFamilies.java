package io.tidemark.server.metrics;

import com.codahale.metrics.Snapshot;
import io.tidemark.raftcore.metrics.BucketHistogram;
import io.tidemark.raftcore.metrics.OperationHistograms;
import java.util.Map;
import java.util.TreeMap;

/**
 * Samples on their way to Prometheus's text format: families in the order of their names, the
 * samples of one family together. A sample's name may carry labels in braces. Not thread-safe.
 */
public final class MetricFamilies {
  private static final double[] QUANTILES = {0.5, 0.9, 0.99};

  private final Map<String, Family> byName = new TreeMap<>();

  private record Family(String type, StringBuilder samples) {}

  public void gauge(String sample, double value) {
    add("gauge", sample, value);
  }

  /** A figure that only grows while the process lives. */
  public void counter(String sample, double value) {
    add("counter", sample, value);
  }

  /**
   * Quantiles and a count.
   *
   * @param unit what a value is divided by
   */
  public void summary(String name, Snapshot snapshot, long count, double unit) {
    StringBuilder samples = family("summary", name);
    for (double quantile : QUANTILES) {
      appendSample(
          samples, name + "{quantile=\"" + quantile + "\"}", snapshot.getValue(quantile) / unit);
    }
    appendSample(samples, name + "_count", (double) count);
  }

  public void histogram(String sample, BucketHistogram bucketHistogram) {
    String name = familyName(sample);
    String labels = sample.substring(name.length());
    String inner = labels.isEmpty() ? "" : labels.substring(1, labels.length() - 1) + ",";
    StringBuilder samples = family("histogram", name);
    long cumulative = 0;
    for (int i = 0; i < bucketHistogram.size(); i++) {
      cumulative += bucketHistogram.count(i);
      String bound = formatNumber(bucketHistogram.bound(i));
      appendSample(
          samples, name + "_bucket{" + inner + "le=\"" + bound + "\"}", (double) cumulative);
    }
    cumulative += bucketHistogram.count(bucketHistogram.size());
    appendSample(samples, name + "_bucket{" + inner + "le=\"+Inf\"}", (double) cumulative);
    appendSample(samples, name + "_sum" + labels, bucketHistogram.sum());
    appendSample(samples, name + "_count" + labels, (double) cumulative);
  }

  /**
   * One histogram per operation and success.
   *
   * @param label the label that names the operation
   * @param moreLabels constant labels, each preceded by a comma
   */
  public void histograms(
      String name, String label, String moreLabels, OperationHistograms operationHistograms) {
    for (boolean success : new boolean[] {true, false}) {
      operationHistograms.forEach(
          success,
          (operation, bucketHistogram) ->
              histogram(
                  "%s{%s=\"%s\",success=\"%b\"%s}"
                      .formatted(name, label, operation, success, moreLabels),
                  bucketHistogram));
    }
  }

  /** All of it. */
  public String toText() {
    StringBuilder out = new StringBuilder(65_536);
    byName.forEach(
        (name, family) ->
            out.append("# TYPE ")
                .append(name)
                .append(' ')
                .append(family.type)
                .append('\n')
                .append(family.samples));
    return out.toString();
  }

  private void add(String type, String sample, double value) {
    appendSample(family(type, familyName(sample)), sample, value);
  }

  private StringBuilder family(String type, String name) {
    Family family = byName.computeIfAbsent(name, n -> new Family(type, new StringBuilder()));
    if (!family.type.equals(type)) {
      throw new IllegalStateException(name + " is both " + family.type + " and " + type);
    }
    return family.samples;
  }

  private static String familyName(String sample) {
    int labels = sample.indexOf('{');
    return labels < 0 ? sample : sample.substring(0, labels);
  }

  private static void appendSample(StringBuilder samples, String sample, double value) {
    samples.append(sample).append(' ').append(formatNumber(value)).append('\n');
  }

  private static String formatNumber(double value) {
    boolean integral = value == Math.rint(value) && Math.abs(value) < 1e15;
    return integral ? Long.toString((long) value) : Double.toString(value);
  }
}
