package io.tidemark.it.reference;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.tools.process.Product;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Verifies that each Java snippet of the JVM guides appears verbatim in tested code. */
class JavaSnippetsTest {
  private static final Pattern SNIPPET = Pattern.compile("```java\n(.*?)```", Pattern.DOTALL);

  @ParameterizedTest
  @ValueSource(
      strings = {
        "../../README.md",
        "testkit.md",
        "embedding.md",
        "spring-boot.md",
        "list-watch-cache.md"
      })
  void snippetsAreTested(String page) throws IOException {
    Path root = Product.repositoryRoot();
    List<String> sources = new ArrayList<>();
    for (String tree :
        List.of(
            "libraries/testkit/src/test",
            "libraries/testkit-compat/src/test",
            "libraries/jetcd-cache/src/test",
            "libraries/examples")) {
      try (Stream<Path> files = Files.walk(root.resolve(tree))) {
        for (Path file : files.filter(f -> f.toString().endsWith(".java")).toList()) {
          sources.add(stripWhitespace(Files.readString(file)));
        }
      }
    }
    List<String> parts =
        SNIPPET
            .matcher(Files.readString(root.resolve("docs/guides").resolve(page)))
            .results()
            .flatMap(snippet -> Stream.of(snippet.group(1).split("\n\\s*// \\.\\.\\.\n", -1)))
            .toList();
    assertFalse(parts.isEmpty());
    for (String part : parts) {
      String expected = stripWhitespace(part);
      assertTrue(
          sources.stream().anyMatch(source -> source.contains(expected)),
          () -> "untested: " + part);
    }
  }

  /** Makes the comparison independent of formatting. */
  private static String stripWhitespace(String text) {
    return text.replaceAll("\\s+", "");
  }
}
