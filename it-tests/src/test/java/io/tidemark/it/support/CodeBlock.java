package io.tidemark.it.support;

import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.regex.Pattern;

/**
 * An {@code sh} block of a document.
 *
 * @param script the commands
 * @param expectedOutput the {@code text} block that follows it; empty if there is none
 */
public record CodeBlock(String script, String expectedOutput) {
  private static final Pattern BLOCK =
      Pattern.compile("(?ms)^```sh\n(.*?)^```$(?:\n\n^```text\n(.*?)^```$)?");
  private static final Pattern ID = Pattern.compile("\\b(?=[a-f]*\\d)[0-9a-f]{12,16}\\b");
  private static final Pattern NUMBER = Pattern.compile("\\d[\\d.]*");
  private static final Pattern BOOLEAN = Pattern.compile("\\b(true|false)\\b");
  private static final Pattern PADDING = Pattern.compile("[-\\s]+");

  /** Returns the blocks of a Markdown text in order. */
  public static List<CodeBlock> parse(String markdown) {
    return BLOCK
        .matcher(markdown)
        .results()
        .map(block -> new CodeBlock(block.group(1), Objects.requireNonNullElse(block.group(2), "")))
        .toList();
  }

  /**
   * Asserts that {@code output} has the expected lines in order. IDs, numbers and booleans (such as
   * which member is the leader) vary between runs and are masked.
   */
  public void assertPrintedIn(String output) {
    Iterator<String> printed = output.lines().map(CodeBlock::normalize).iterator();
    for (String line : expectedOutput.lines().toList()) {
      boolean found = false;
      while (!found && printed.hasNext()) {
        found = printed.next().equals(normalize(line));
      }
      assertTrue(
          found, () -> "line is missing from the output or out of order: " + line + "\n" + output);
    }
  }

  private static String normalize(String line) {
    String text = ID.matcher(line).replaceAll("#");
    text = NUMBER.matcher(text).replaceAll("#");
    text = BOOLEAN.matcher(text).replaceAll("#");
    return PADDING.matcher(text).replaceAll(" ").strip();
  }
}
