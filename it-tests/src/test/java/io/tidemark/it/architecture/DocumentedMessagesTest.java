package io.tidemark.it.architecture;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.tools.process.Product;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * Checks that the log and error messages that the operations pages quote occur in a string of the
 * main code. A message is a code span after the word "logs", or in a table column "Message".
 */
final class DocumentedMessagesTest {
  private static final Path ROOT = Product.repositoryRoot();
  private static final List<String> MODULES =
      List.of(
          "api",
          "backup",
          "cluster-config",
          "common",
          "ctl",
          "member",
          "mvcc",
          "raft-core",
          "server",
          "standby",
          "statemachine",
          "watch");
  private static final Pattern CODE_SPAN = Pattern.compile("`([^`]+)`");
  private static final Pattern LOGGED = Pattern.compile("\\blogs?\\s(?:for )?`([^`]+)`");
  private static final Pattern CONCATENATION = Pattern.compile("\"\\s*\\+\\s*\"");
  private static final Pattern LITERAL = Pattern.compile("\"(?:[^\"\\\\\n]++|\\\\.)*+\"");

  @Test
  void quotedMessagesExist() throws IOException {
    List<String> messages = new ArrayList<>();
    for (String page : readFiles(ROOT.resolve("docs/operations"), ".md")) {
      LOGGED.matcher(page).results().forEach(span -> messages.add(span.group(1)));
      messages.addAll(messagesInTables(page));
    }
    assertTrue(messages.size() > 80, "too few messages were found: " + messages);
    String strings = stringsOfMainCode();
    assertEquals(List.of(), messages.stream().filter(text -> !strings.contains(text)).toList());
  }

  private static List<String> messagesInTables(String page) {
    List<String> messages = new ArrayList<>();
    int column = -1;
    for (String line : page.lines().toList()) {
      List<String> cells = List.of(line.split("\\|", -1));
      if (!line.startsWith("|")) {
        column = -1;
      } else if (column < 0) {
        column = cells.indexOf(" Message ");
      } else {
        CODE_SPAN.matcher(cells.get(column)).results().forEach(span -> messages.add(span.group(1)));
      }
    }
    return messages;
  }

  private static String stringsOfMainCode() throws IOException {
    StringBuilder strings = new StringBuilder();
    for (String module : MODULES) {
      for (String source : readFiles(ROOT.resolve(module + "/src/main/java"), ".java")) {
        LITERAL
            .matcher(CONCATENATION.matcher(source).replaceAll(""))
            .results()
            .forEach(literal -> strings.append(literal.group()));
      }
    }
    return strings.toString();
  }

  private static List<String> readFiles(Path directory, String suffix) throws IOException {
    List<String> contents = new ArrayList<>();
    try (Stream<Path> files = Files.walk(directory)) {
      for (Path file : files.filter(path -> path.toString().endsWith(suffix)).toList()) {
        contents.add(Files.readString(file));
      }
    }
    return contents;
  }
}
