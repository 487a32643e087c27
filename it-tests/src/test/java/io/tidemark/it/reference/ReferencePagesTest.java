package io.tidemark.it.reference;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertIterableEquals;

import io.tidemark.tools.process.Product;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Checks that the generated regions of the reference pages match the code. With {@code
 * -Ddocs.update=true}, it rewrites them instead.
 */
final class ReferencePagesTest {
  private static final Path ROOT = Product.repositoryRoot();
  private static final Pattern REGION =
      Pattern.compile("(<!-- generated: (\\S+) ?(\\S*) -->).*?(<!-- end -->)", Pattern.DOTALL);
  private static final Pattern ENDPOINT_OR_METADATA =
      Pattern.compile("(?:\\.addGet|Metadata\\.Key\\.of)\\(\\s*\"([^\"]+)\"");

  @ParameterizedTest
  @ValueSource(strings = {"api", "configuration", "limits", "metrics", "tidemarkctl"})
  void pageIsCurrent(String name) throws Exception {
    Path page = ROOT.resolve("docs/reference/" + name + ".md");
    StringBuilder current = new StringBuilder();
    Matcher region = REGION.matcher(Files.readString(page));
    while (region.find()) {
      String text = generate(region.group(2), region.group(3));
      region.appendReplacement(current, "$1" + Matcher.quoteReplacement(text) + "$4");
    }
    assertFalse(current.isEmpty(), page + " has no generated region");
    region.appendTail(current);
    if (Boolean.getBoolean("docs.update")) {
      Files.writeString(page, current);
    }
    assertIterableEquals(
        current.toString().lines().toList(),
        Files.readAllLines(page),
        page + " is stale; run this test with -Ddocs.update=true");
  }

  /** These two tables are written by hand, because the code has no descriptions for them. */
  @Test
  void apiPageNamesEveryEndpointAndMetadataKey() throws IOException {
    List<String> names = new ArrayList<>();
    try (Stream<Path> files = Files.walk(ROOT.resolve("server/src/main/java"))) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        ENDPOINT_OR_METADATA
            .matcher(Files.readString(file))
            .results()
            .forEach(name -> names.add(name.group(1)));
      }
    }
    assertFalse(names.isEmpty());
    String page = Files.readString(ROOT.resolve("docs/reference/api.md"));
    assertEquals(List.of(), names.stream().filter(name -> !page.contains("`" + name)).toList());
  }

  private static String generate(String kind, String argument) throws Exception {
    return switch (kind) {
      case "flags" -> block(FlagReference.supported());
      case "ignored-flags" -> block(FlagReference.ignored());
      case "metrics" -> block(MetricReference.table(Pattern.compile(argument)));
      case "global-options" -> block(CommandReference.globalOptions());
      case "commands" -> block(CommandReference.commands());
      case "rpcs" -> block(ApiReference.rpcs(ROOT.resolve("api/src/main/proto/" + argument)));
      case "errors" -> block(ApiReference.errors());
      case "memory-limits" -> block(LimitReference.memoryLimits());
      case "default" -> FlagReference.defaultValue(argument);
      case "count" -> LimitReference.count(LimitReference.constant(argument));
      case "bytes" -> LimitReference.bytes(LimitReference.constant(argument));
      default -> throw new IllegalArgumentException("unknown kind of region: " + kind);
    };
  }

  private static String block(String markdown) {
    return "\n\n" + markdown.strip() + "\n\n";
  }
}
