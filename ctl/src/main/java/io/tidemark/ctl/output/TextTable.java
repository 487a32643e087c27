package io.tidemark.ctl.output;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/** Renders rows of text as a table with upper-case headings. */
public final class TextTable {
  private TextTable() {}

  /** Returns left-aligned columns separated by two spaces, without trailing whitespace. */
  public static String renderPlain(List<String> headings, List<List<String>> rows) {
    int[] widths = widths(headings, rows);
    List<List<String>> lines = new ArrayList<>();
    lines.add(headings.stream().map(name -> name.toUpperCase(Locale.ROOT)).toList());
    lines.addAll(rows);
    StringBuilder text = new StringBuilder();
    for (List<String> line : lines) {
      StringBuilder built = new StringBuilder();
      for (int column = 0; column < widths.length; column++) {
        String cell = line.get(column);
        built.append(cell).append(" ".repeat(widths[column] - width(cell) + 2));
      }
      text.append(built.toString().stripTrailing()).append('\n');
    }
    return text.toString();
  }

  private static int[] widths(List<String> headings, List<List<String>> rows) {
    int[] widths = new int[headings.size()];
    for (int column = 0; column < widths.length; column++) {
      widths[column] = width(headings.get(column));
      for (List<String> row : rows) {
        widths[column] = Math.max(widths[column], width(row.get(column)));
      }
    }
    return widths;
  }

  /** Returns an ASCII table with borders, centered headings and right-aligned cells. */
  public static String render(List<String> headings, List<List<String>> rows) {
    int[] widths = widths(headings, rows);
    StringBuilder text = new StringBuilder();
    appendSeparator(text, widths);
    text.append('|');
    for (int column = 0; column < widths.length; column++) {
      String heading = headings.get(column).toUpperCase(Locale.ROOT);
      int padding = widths[column] - width(heading);
      text.append(' ').append(" ".repeat(padding / 2)).append(heading);
      text.append(" ".repeat(padding - padding / 2)).append(" |");
    }
    text.append('\n');
    appendSeparator(text, widths);
    for (List<String> row : rows) {
      text.append('|');
      for (int column = 0; column < widths.length; column++) {
        String cell = row.get(column);
        text.append(' ').append(" ".repeat(widths[column] - width(cell))).append(cell).append(" |");
      }
      text.append('\n');
    }
    appendSeparator(text, widths);
    return text.toString();
  }

  private static int width(String text) {
    return text.codePointCount(0, text.length());
  }

  private static void appendSeparator(StringBuilder text, int[] widths) {
    text.append('+');
    for (int width : widths) {
      text.append("-".repeat(width + 2)).append('+');
    }
    text.append('\n');
  }
}
