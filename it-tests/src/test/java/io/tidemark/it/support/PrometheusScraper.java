package io.tidemark.it.support;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.tools.process.ExternalCommand;
import io.tidemark.tools.process.ExternalCommand.Result;
import io.tidemark.tools.process.Product;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.TreeMap;

/**
 * Parses a member's {@code /metrics} endpoint with the official Prometheus client library for
 * Python.
 */
public final class PrometheusScraper {
  private static final Path SCRIPT =
      Product.repositoryRoot().resolve("it-tests/src/test/python/scrape.py");

  /**
   * Debian's interpreter, which has the packaged client library; another one on the PATH may not.
   */
  private static final String PYTHON = "/usr/bin/python3";

  private PrometheusScraper() {}

  /**
   * Scrapes a member and fails the test if the output is invalid.
   *
   * @return each metric family's type and labels, such as {@code gauge [a, b]}, keyed by the family
   *     name without the {@code _total} suffix of counters
   */
  public static Map<String, String> scrape(URI clientUrl) {
    Result result =
        ExternalCommand.of(PYTHON, SCRIPT.toString(), clientUrl.resolve("/metrics").toString())
            .run(Duration.ofSeconds(30));
    assertEquals(0, result.exitCode(), result::describe);
    Map<String, String> families = new TreeMap<>();
    result
        .out()
        .lines()
        .map(line -> line.split(" ", -1))
        .forEach(columns ->
            families.put(columns[0], signature(columns[1], columns[2].replace(",", ", "))));
    return families;
  }

  /** Formats a type and labels in the same way as {@link #scrape}. */
  public static String signature(String type, String labels) {
    return type + " [" + labels + "]";
  }
}
