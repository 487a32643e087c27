package io.tidemark.server.metrics;

import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A strict parser for the Prometheus text format (0.0.4). Beyond Prometheus's own rules, it
 * requires every family to have a HELP line, and every sample to follow the TYPE line of its family
 * and to appear only once.
 */
public final class PrometheusTextParser {
  private static final Pattern HELP = Pattern.compile("# HELP (\\S+) (\\S.*)");
  private static final Pattern TYPE =
      Pattern.compile("# TYPE ([a-zA-Z_:][a-zA-Z0-9_:]*) (counter|gauge|histogram|summary)");
  private static final Pattern SAMPLE =
      Pattern.compile("([a-zA-Z_:][a-zA-Z0-9_:]*)(?:\\{(.*)})? (\\S+)");
  private static final Pattern LABEL =
      Pattern.compile("([a-zA-Z_][a-zA-Z0-9_]*)=\"((?:[^\"\\\\\n]|\\\\[\\\\\"n])*)\"(,|$)");
  private static final Set<String> SUFFIXES = Set.of("_bucket", "_sum", "_count");

  private final Map<String, Family> families = new TreeMap<>();
  private final Map<String, Double> samples = new LinkedHashMap<>();
  private final Map<String, String> helpTexts = new TreeMap<>();
  private @Nullable Family current;

  /**
   * A metric family.
   *
   * @param labels the label names of its samples, except {@code le} and {@code quantile}
   */
  public record Family(String name, String type, Set<String> labels) {}

  /** Parses a scrape, failing on the first invalid line. */
  public static PrometheusTextParser read(String exposition) {
    if (!exposition.endsWith("\n")) {
      throw new AssertionError("the last line does not end with a newline");
    }
    PrometheusTextParser text = new PrometheusTextParser();
    exposition.lines().forEach(text::parseLine);
    text.checkHistograms();
    return text;
  }

  public Map<String, Family> families() {
    return families;
  }

  public boolean has(String sample) {
    return samples.containsKey(sample);
  }

  /** Returns the value of a sample, given its exact name including labels. */
  public double value(String sample) {
    Double value = samples.get(sample);
    if (value == null) {
      throw new AssertionError("no sample " + sample);
    }
    return value;
  }

  private void parseLine(String line) {
    Matcher help = HELP.matcher(line);
    if (help.matches()) {
      check(helpTexts.put(help.group(1), help.group(2)) == null, line);
      return;
    }
    if (line.startsWith("# TYPE ")) {
      Matcher type = TYPE.matcher(line);
      check(type.matches(), line);
      check(helpTexts.containsKey(type.group(1)), "no HELP line before " + line);
      Family family = new Family(type.group(1), type.group(2), new TreeSet<>());
      check(families.put(family.name, family) == null, line);
      current = family;
      return;
    }
    Matcher sample = SAMPLE.matcher(line);
    check(sample.matches(), line);
    Family family = current;
    check(family != null && belongs(sample.group(1), family), line);
    if (family != null && sample.group(2) != null) {
      family.labels.addAll(labels(sample.group(2), family, line));
    }
    String key = line.substring(0, line.lastIndexOf(' '));
    check(samples.put(key, number(sample.group(3))) == null, line);
  }

  private static boolean belongs(String name, Family family) {
    return name.equals(family.name)
        ? !family.type.equals("histogram")
        : name.startsWith(family.name)
            && SUFFIXES.contains(name.substring(family.name.length()))
            && !family.type.equals("gauge")
            && !family.type.equals("counter");
  }

  private static Set<String> labels(String text, Family family, String line) {
    Set<String> names = new HashSet<>();
    Matcher label = LABEL.matcher(text);
    int at = 0;
    while (at < text.length()) {
      check(label.find(at) && label.start() == at, line);
      check(names.add(label.group(1)), line);
      at = label.end();
    }
    names.remove(family.type.equals("histogram") ? "le" : "");
    names.remove(family.type.equals("summary") ? "quantile" : "");
    return names;
  }

  private static double number(String text) {
    return switch (text) {
      case "+Inf" -> Double.POSITIVE_INFINITY;
      case "-Inf" -> Double.NEGATIVE_INFINITY;
      case "NaN" -> Double.NaN;
      default -> Double.parseDouble(text);
    };
  }

  /** Checks that bucket counts are cumulative and that the last bucket equals the total count. */
  private void checkHistograms() {
    Map<String, Double> before = new TreeMap<>();
    samples.forEach((sample, value) -> {
      int bound = sample.indexOf("le=\"");
      if (sample.contains("_bucket{") && bound >= 0) {
        String series = sample.substring(0, bound);
        check(before.getOrDefault(series, 0.0) <= value, sample);
        before.put(series, value);
      }
    });
    before.forEach((series, all) -> {
      String labels = series.substring(series.indexOf('{') + 1);
      String count = series.substring(0, series.indexOf("_bucket{")) + "_count";
      String inner = labels.isEmpty() ? "" : "{" + labels.replaceFirst(",$", "") + "}";
      check(value(count + inner) == all, series);
    });
  }

  private static void check(boolean condition, String line) {
    if (!condition) {
      throw new AssertionError("invalid Prometheus text format: " + line);
    }
  }
}
