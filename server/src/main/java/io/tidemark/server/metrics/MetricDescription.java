package io.tidemark.server.metrics;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.HashMap;
import java.util.Map;
import java.util.Properties;

/**
 * The type and help text of a metric family.
 *
 * @param type the Prometheus type: {@code counter}, {@code gauge}, {@code histogram} or {@code
 *     summary}
 */
record MetricDescription(String type, String help) {
  /** The families that Tidemark defines, by name. */
  static final Map<String, MetricDescription> BY_NAME = load();

  private static Map<String, MetricDescription> load() {
    Properties lines = new Properties();
    try (InputStream in = MetricDescription.class.getResourceAsStream("metrics.properties")) {
      lines.load(in);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    Map<String, MetricDescription> byName = new HashMap<>();
    for (String name : lines.stringPropertyNames()) {
      String[] fields = lines.getProperty(name).split(": ", 2);
      byName.put(name, new MetricDescription(fields[0].split(" ", 2)[0], fields[1]));
    }
    return Map.copyOf(byName);
  }
}
