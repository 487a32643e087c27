package io.tidemark.it.architecture;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.tools.process.Product;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Checks that every test referenced by {@code docs/internals/known-bugs-tests.md}, {@code
 * docs/internals/library-internals.md}, {@code docs/internals/promises.md}, {@code
 * docs/internals/ratis.md}, {@code raft-core/ratis/bug-reports.md}, {@code
 * docs/reference/compatibility.md} or a mutant patch exists.
 */
final class TestReferencesTest {
  private static final Path ROOT = Product.repositoryRoot();
  private static final Pattern TEST_REFERENCE =
      Pattern.compile("\\b([A-Z]\\w+(?:Test|IT))\\b(?:#(\\w+))?");

  @Test
  void testsReferencedByKnownBugsExist() throws IOException {
    String markdown = Files.readString(ROOT.resolve("docs/internals/known-bugs-tests.md"));
    List<String> rows = markdown.lines().filter(line -> line.startsWith("| ")).toList();
    assertTrue(rows.size() > 20, "the known-bugs table has too few rows");
    List<String> tests = new ArrayList<>();
    for (String row : rows) {
      String last = row.substring(row.lastIndexOf('|', row.length() - 2));
      tests.addAll(testReferences(last));
    }
    assertEquals(List.of(), missingTests(tests));
  }

  @Test
  void testsReferencedByMutantsExist() throws IOException {
    List<String> tests = new ArrayList<>();
    try (Stream<Path> files = Files.list(ROOT.resolve("it-tests/mutants"))) {
      for (Path file : files.toList()) {
        List<String> lines = Files.readAllLines(file);
        assertTrue(lines.get(0).startsWith("Breaks: "), file + " must start with a Breaks: line");
        Path module = ROOT.resolve(lines.get(1).substring("Module: ".length()));
        assertTrue(
            Files.isDirectory(module.resolve("src/test")), file + " must name an existing module");
        assertTrue(lines.get(2).startsWith("Test: "), file + " must have a Test: line");
        tests.addAll(testReferences(lines.get(2)));
      }
    }
    assertTrue(tests.size() >= 20, "mutants");
    assertEquals(List.of(), missingTests(tests));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "docs/internals/library-internals.md",
        "docs/internals/promises.md",
        "docs/internals/ratis.md",
        "raft-core/ratis/bug-reports.md",
        "docs/reference/compatibility.md"
      })
  void testsReferencedByPageExist(String page) throws IOException {
    String markdown = Files.readString(ROOT.resolve(page));
    assertEquals(List.of(), missingTests(testReferences(markdown)));
  }

  private static List<String> testReferences(String text) {
    List<String> names = new ArrayList<>();
    Matcher matcher = TEST_REFERENCE.matcher(text);
    while (matcher.find()) {
      names.add(matcher.group());
    }
    assertTrue(!names.isEmpty() || text.contains("Tests"), "no test reference in " + text);
    return names;
  }

  private static List<String> missingTests(List<String> tests) throws IOException {
    Map<String, String> sources = new HashMap<>();
    try (Stream<Path> modules = Files.walk(ROOT, 2)) {
      for (Path sourceTree : modules.map(module -> module.resolve("src/test/java")).toList()) {
        if (Files.isDirectory(sourceTree)) {
          readSources(sourceTree, sources);
        }
      }
    }
    return tests.stream().filter(test -> !exists(test, sources)).toList();
  }

  private static void readSources(Path tree, Map<String, String> sources) throws IOException {
    try (Stream<Path> files = Files.walk(tree)) {
      for (Path file : files.filter(path -> path.toString().endsWith(".java")).toList()) {
        String name = file.getFileName().toString().replace(".java", "");
        sources.merge(name, Files.readString(file), String::concat);
      }
    }
  }

  private static boolean exists(String test, Map<String, String> sources) {
    String[] parts = test.split("#", -1);
    String source = sources.get(parts[0]);
    return source != null && (parts.length == 1 || source.contains("void " + parts[1] + "("));
  }
}
