package io.tidemark.ctl.output;

import java.util.List;
import java.util.Locale;

/** Renders an ASCII table with centered, upper-case headings and right-aligned cells. */
public final class TextTable {
  private TextTable() {}

  public static String render(List<String> headings, List<List<String>> rows) {
    int[] widths = new int[headings.size()];
    for (int column = 0; column < widths.length; column++) {
      widths[column] = width(headings.get(column));
      for (List<String> row : rows) {
        widths[column] = Math.max(widths[column], width(row.get(column)));
      }
    }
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
