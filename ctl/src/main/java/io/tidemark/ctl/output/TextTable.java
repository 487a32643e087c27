package io.tidemark.ctl.output;

import io.tidemark.ctl.cli.Escapes;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;

/** Renders rows of text as a table with upper-case headings. It escapes the cells. */
public final class TextTable {
  /** Borders: the two lines, then the left, inner and right joints of the three separators. */
  static final String ASCII = "-|+++++++++";

  static final String UNICODE = "─│┌┬┐├┼┤└┴┘";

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
        String cell = cell(line, column);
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
        widths[column] = Math.max(widths[column], width(cell(row, column)));
      }
    }
    return widths;
  }

  /** Returns an ASCII table with borders, centered headings and right-aligned cells. */
  public static String render(List<String> headings, List<List<String>> rows) {
    return render(headings, rows, ASCII);
  }

  static String render(List<String> headings, List<List<String>> rows, String borders) {
    int[] widths = widths(headings, rows);
    char bar = borders.charAt(1);
    StringBuilder text = new StringBuilder(separator(widths, borders, 2)).append(bar);
    for (int column = 0; column < widths.length; column++) {
      String heading = headings.get(column).toUpperCase(Locale.ROOT);
      int padding = widths[column] - width(heading);
      text.append(' ').append(" ".repeat(padding / 2)).append(heading);
      text.append(" ".repeat(padding - padding / 2)).append(' ').append(bar);
    }
    text.append('\n').append(separator(widths, borders, 5));
    for (List<String> row : rows) {
      text.append(bar);
      for (int column = 0; column < widths.length; column++) {
        String cell = cell(row, column);
        text.append(" ".repeat(widths[column] - width(cell) + 1))
            .append(cell)
            .append(' ')
            .append(bar);
      }
      text.append('\n');
    }
    return text.append(separator(widths, borders, 8)).toString();
  }

  static String cell(List<String> row, int column) {
    return column < row.size() ? Escapes.field(row.get(column)).strip() : "";
  }

  static int width(String text) {
    return text.codePointCount(0, text.length());
  }

  private static String separator(int[] widths, String borders, int joints) {
    return Arrays.stream(widths)
        .mapToObj(width -> borders.substring(0, 1).repeat(width + 2))
        .collect(
            Collectors.joining(
                "" + borders.charAt(joints + 1),
                "" + borders.charAt(joints),
                borders.charAt(joints + 2) + "\n"));
  }
}
