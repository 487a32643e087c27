package io.tidemark.it.reference;

import io.tidemark.tools.process.Product;
import java.io.IOException;
import java.nio.file.Files;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Generates the tables of metrics from {@code metrics.properties}, in the order of that file. */
final class MetricReference {
  private static final String SOURCE =
      "server/src/main/resources/io/tidemark/server/metrics/metrics.properties";
  private static final Pattern FAMILY =
      Pattern.compile("(\\w+) = (\\w+)(?: \\{(.*?)})?(?: (peers|lazy|extensive))?: (.*)");

  private MetricReference() {}

  /** Returns a table of the families whose names begin with a match of the pattern. */
  static String table(Pattern prefix) throws IOException {
    StringBuilder text =
        new StringBuilder(Markdown.header("Metric", "Type", "Labels", "Exported", "Description"));
    for (String line : Files.readAllLines(Product.repositoryRoot().resolve(SOURCE))) {
      Matcher family = FAMILY.matcher(line);
      if (family.matches() && prefix.matcher(line).lookingAt()) {
        text.append(
            Markdown.row(
                Markdown.code(family.group(1)),
                family.group(2),
                Objects.requireNonNullElse(family.group(3), ""),
                Objects.requireNonNullElse(family.group(4), "yes"),
                Markdown.text(family.group(5))));
      }
    }
    return text.toString();
  }
}
