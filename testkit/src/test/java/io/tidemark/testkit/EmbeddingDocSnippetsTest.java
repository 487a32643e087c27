package io.tidemark.testkit;

import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Verifies that each Java snippet in docs/guides/testkit.md appears verbatim in tested code. */
class EmbeddingDocSnippetsTest {
  private static final Pattern SNIPPET = Pattern.compile("```java\n(.*?)```", Pattern.DOTALL);

  @Test
  void snippetsAreTested() throws IOException {
    List<String> sources = new ArrayList<>();
    for (String tree : List.of("src/test/java", "../examples/src")) {
      try (Stream<Path> files = Files.walk(Path.of(tree))) {
        for (Path file : files.filter(f -> f.toString().endsWith(".java")).toList()) {
          sources.add(stripWhitespace(Files.readString(file)));
        }
      }
    }
    Matcher snippets = SNIPPET.matcher(Files.readString(Path.of("../docs/guides/testkit.md")));
    int count = 0;
    while (snippets.find()) {
      for (String part : snippets.group(1).split("\n\\s*// \\.\\.\\.\n", -1)) {
        String expected = stripWhitespace(part);
        assertTrue(
            sources.stream().anyMatch(source -> source.contains(expected)),
            () -> "untested: " + part);
        count++;
      }
    }
    assertTrue(count >= 4, "only " + count + " snippets");
  }

  /** Makes the comparison independent of formatting. */
  private static String stripWhitespace(String text) {
    return text.replaceAll("\\s+", "");
  }
}
