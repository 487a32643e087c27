package io.tidemark.it.reference;

import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Formats tables and help texts as Markdown. */
final class Markdown {
  /** A quoted word, a flag or an absolute path, and else a character that needs an escape. */
  private static final Pattern CODE_OR_SPECIAL =
      Pattern.compile(
          "(?<![\\w/])(?:[`']([^`' ]+)[`'](?!\\w)|(--[a-z][a-z0-9*-]*(?:=\\w+)?|/[a-z][a-z/]*))|[*<|]");

  private Markdown() {}

  static String header(String... titles) {
    return row(titles) + "|---".repeat(titles.length) + "|\n";
  }

  static String row(String... cells) {
    return "| " + String.join(" | ", cells) + " |\n";
  }

  static String code(String text) {
    if (text.contains("|")) {
      // Code hosts and MkDocs disagree on how to escape this character between backticks.
      return "<code>" + text.replace("|", "&#124;") + "</code>";
    }
    return text.isEmpty() ? "" : "`" + text + "`";
  }

  /** Converts a plain help text to one line of Markdown. */
  static String text(String plain) {
    return CODE_OR_SPECIAL
        .matcher(plain.strip().replaceAll("\\s+", " "))
        .replaceAll(match -> {
          String code = match.group(1) != null ? match.group(1) : match.group(2);
          return Matcher.quoteReplacement(code != null ? code(code) : escape(match.group()));
        });
  }

  private static String escape(String character) {
    return character.equals("<") ? "&lt;" : "\\" + character;
  }
}
