package io.tidemark.clusterconfig;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/**
 * Checks that the flag table in {@code docs/reference/configuration.md} matches the flag
 * definitions and their help texts.
 */
class ConfigurationDocTest {
  private static final Path DOC_FILE = Path.of("..", "docs", "reference", "configuration.md");

  private static String row(Flag flag) {
    String value = flag.defaultValue().isEmpty() ? "" : "`" + flag.defaultValue() + "`";
    return "| `--%s` | `%s` | %s | %s | %s |"
        .formatted(flag.name(), flag.envVarName(), value, flag.usage(), effect(flag.support()));
  }

  private static String effect(Flag.Support support) {
    return switch (support) {
      case SUPPORTED -> "yes";
      case IGNORED -> "none; warns";
    };
  }

  @Test
  void everyFlagHasItsRow() throws Exception {
    List<String> rows =
        Files.readAllLines(DOC_FILE).stream().filter(line -> line.startsWith("| `--")).toList();
    String expected =
        FlagRegistry.INSTANCE.all().stream()
            .map(ConfigurationDocTest::row)
            .collect(Collectors.joining("\n"));
    assertEquals(expected, String.join("\n", rows));
  }
}
