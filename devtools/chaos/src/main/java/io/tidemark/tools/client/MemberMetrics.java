package io.tidemark.tools.client;

import io.tidemark.tools.process.TimeoutScale;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;

/** An immutable snapshot of a member's {@code /metrics} endpoint. */
public final class MemberMetrics {
  /** The first scrape of a member loads many classes, which takes seconds on a busy machine. */
  private static final int TIMEOUT_MILLIS =
      (int) TimeoutScale.scale(MemberClient.DEFAULT_TIMEOUT).toMillis();

  private final Map<String, Double> samples;

  private MemberMetrics(Map<String, Double> samples) {
    this.samples = samples;
  }

  /**
   * Scrapes a member's metrics. Blocks.
   *
   * @throws IOException if the request fails or times out
   */
  public static MemberMetrics of(URI clientUrl) throws IOException {
    HttpURLConnection http =
        (HttpURLConnection) clientUrl.resolve("/metrics").toURL().openConnection();
    http.setConnectTimeout(TIMEOUT_MILLIS);
    http.setReadTimeout(TIMEOUT_MILLIS);
    Map<String, Double> samples = new HashMap<>();
    try (var in = http.getInputStream()) {
      new String(in.readAllBytes(), StandardCharsets.UTF_8)
          .lines()
          .filter(line -> !line.startsWith("#"))
          .forEach(line -> add(samples, line));
    } finally {
      http.disconnect();
    }
    return new MemberMetrics(samples);
  }

  private static void add(Map<String, Double> samples, String line) {
    int separator = line.lastIndexOf(' ');
    samples.put(line.substring(0, separator), Double.valueOf(line.substring(separator + 1)));
  }

  /** Returns the names of all samples, including their labels. */
  public Set<String> names() {
    return Set.copyOf(samples.keySet());
  }

  /**
   * Returns a sample's value, truncated to a {@code long}.
   *
   * @param sample the metric name including any labels, exactly as exposed
   */
  public long get(String sample) {
    Double value = samples.get(sample);
    if (value == null) {
      throw new AssertionError("no such sample: " + sample);
    }
    return value.longValue();
  }
}
