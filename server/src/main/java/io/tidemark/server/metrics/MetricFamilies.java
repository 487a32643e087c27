package io.tidemark.server.metrics;

import com.codahale.metrics.Snapshot;
import io.tidemark.raftcore.metrics.BucketHistogram;
import io.tidemark.raftcore.metrics.OperationHistograms;
import java.util.Map;
import java.util.TreeMap;

/**
 * Collects samples and renders them in the Prometheus text format, grouped by family and sorted by
 * family name. A sample name may include labels in braces. Not thread-safe.
 */
public final class MetricFamilies {
  private static final double[] QUANTILES = {0.5, 0.9, 0.99};

  private final Map<String, Family> byName = new TreeMap<>();

  private record Family(String type, StringBuilder samples) {}

  public void gauge(String sample, double value) {
    add("gauge", sample, value);
  }

  /** Adds a sample of a counter, a value that only increases while the process runs. */
  public void counter(String sample, double value) {
    add("counter", sample, value);
  }

  /**
   * Adds a summary with the 0.5, 0.9 and 0.99 quantiles and a count.
   *
   * @param unit the divisor for the quantile values, such as 1e9 to convert nanoseconds to seconds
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
   * Adds one histogram for each combination of operation and success.
   *
   * @param label the name of the label that holds the operation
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

  /** Returns all families in the Prometheus text format. */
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
