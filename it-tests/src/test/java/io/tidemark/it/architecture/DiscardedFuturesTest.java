package io.tidemark.it.architecture;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.tools.process.Product;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Checks that no future callback can swallow an exception, which happens when the dependent stage
 * is discarded. Such a chain must end in {@code exceptionally}, {@code Futures} or {@code
 * Responder.after}.
 */
@Tag("slow")
final class DiscardedFuturesTest {
  /** Matches a {@code var unused = ...} statement, including its continuation lines. */
  private static final Pattern DISCARDED_FUTURE =
      Pattern.compile("^( +)var unused\\w* =.*\\n(?:\\1 .*\\n)*", Pattern.MULTILINE);

  private static final Pattern CALLBACK =
      Pattern.compile("\\.(then(Accept|Run|Apply|Compose)|whenComplete|handle)(Async)?\\(");

  @Test
  void noCallbackLosesItsException() throws IOException {
    List<String> found = new ArrayList<>();
    for (String module : List.of("mvcc", "watch", "common", "raft-core", "member", "server")) {
      try (Stream<Path> tree =
          Files.walk(Product.repositoryRoot().resolve(module + "/src/main/java"))) {
        for (Path file : tree.filter(Files::isRegularFile).toList()) {
          if (losesException(Files.readString(file))) {
            found.add(file.getFileName().toString());
          }
        }
      }
    }
    assertEquals(List.of(), found);
  }

  @Test
  void detectsADiscardedCallback() {
    assertTrue(losesException("  var unused =\n      future.thenRun(task);\n"));
  }

  private static boolean losesException(String source) {
    return DISCARDED_FUTURE
        .matcher(source)
        .results()
        .map(MatchResult::group)
        .anyMatch(statement ->
            CALLBACK.matcher(statement).find() && !statement.contains(".exceptionally("));
  }
}
