package io.tidemark.it.differential;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.clusterconfig.ConfigResult;
import io.tidemark.clusterconfig.MemberConfig;
import io.tidemark.server.Member;
import io.tidemark.tools.process.PortAllocator;
import io.tidemark.tools.process.Product;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Checks Tidemark's side of {@code settings.txt}, mostly without starting a member. {@link
 * SettingsDifferentialIT} starts both servers on every row.
 */
@Tag("slow")
final class SettingsTableTest {
  private static final Pattern FLAG = Pattern.compile("--[a-z0-9-]+");
  private static final Map<String, String> ANY_PORTS =
      Map.of(
          "listen-client-urls", "http://127.0.0.1:0",
          "advertise-client-urls", "http://127.0.0.1:0",
          "listen-peer-urls", "http://127.0.0.1:0");

  private static Map<String, String> placeholders = Map.of();

  @TempDir Path directory;

  @BeforeAll
  static void createCertificates(@TempDir Path certificates) {
    placeholders = SettingsRow.sharedPlaceholders(certificates);
  }

  @ParameterizedTest(name = "{0}")
  @MethodSource("io.tidemark.it.differential.SettingsRow#readAll")
  void hasTheExpectedResult(SettingsRow template) throws Exception {
    SettingsRow row = template.replace(placeholders);
    ConfigResult result = row.invocation(directory, Map.of()).readConfig();
    String actual;
    if (row.outcome().tidemarkStarts()) {
      actual = assertInstanceOf(ConfigResult.Valid.class, result, result::toString).toString();
    } else if (result instanceof ConfigResult.Valid) {
      // These settings are rejected only at startup, possibly after the member has bound its ports.
      ConfigResult onFreePorts =
          row.replace(withFreePorts()).invocation(directory, ANY_PORTS).readConfig();
      MemberConfig config = assertInstanceOf(ConfigResult.Valid.class, onFreePorts).config();
      actual = assertThrows(Exception.class, () -> Member.start(config).close()).toString();
    } else {
      actual = assertInstanceOf(ConfigResult.Invalid.class, result).errors().toString();
    }
    assertTrue(actual.contains(row.expected()), () -> row.expected() + " is not in " + actual);
  }

  static Stream<SettingsRow> startedRows() throws IOException {
    return SettingsRow.readAll().stream()
        .filter(row -> row.section().equals("started in the regular test suite"));
  }

  @ParameterizedTest(name = "{0}")
  @MethodSource("startedRows")
  void starts(SettingsRow template) throws Exception {
    ConfigResult result =
        template.replace(withFreePorts()).invocation(directory, Map.of()).readConfig();
    try (Member member =
        Member.start(assertInstanceOf(ConfigResult.Valid.class, result).config())) {
      member.ready().get();
      assertTrue(member.isLeader());
    }
  }

  @Test
  void everyFlagHasARow() throws IOException {
    Set<String> covered =
        SettingsRow.readAll().stream()
            .flatMap(row -> flags(row.settings()))
            .collect(Collectors.toSet());
    assertEquals(
        List.of(),
        document("configuration.md")
            .lines()
            .filter(line -> line.startsWith("| `--"))
            .flatMap(line -> flags(line).limit(1))
            .filter(flag -> !covered.contains(flag))
            .toList());
  }

  @Test
  void everyDeliberateRejectionIsDocumented() throws IOException {
    Set<String> documented = flags(document("compatibility.md")).collect(Collectors.toSet());
    assertEquals(
        List.of(),
        SettingsRow.readAll().stream()
            .filter(row -> row.outcome() == SettingsRow.Outcome.STRICT)
            .filter(row -> flags(row.settings()).limit(1).noneMatch(documented::contains))
            .toList());
  }

  private static Map<String, String> withFreePorts() {
    Map<String, String> all = new HashMap<>(placeholders);
    for (int port = 2379; port <= 2382; port++) {
      all.put(":" + port, ":" + PortAllocator.allocate());
    }
    return all;
  }

  private static Stream<String> flags(String text) {
    return FLAG.matcher(text).results().map(flag -> flag.group());
  }

  private static String document(String name) throws IOException {
    return Files.readString(Product.repositoryRoot().resolve("docs/reference").resolve(name));
  }
}
