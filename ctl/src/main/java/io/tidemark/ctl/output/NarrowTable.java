package io.tidemark.ctl.output;

import java.util.ArrayList;
import java.util.List;
import java.util.function.BiFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Fits a table into 80 columns without dropping any text. It continues the table below itself,
 * where it repeats the first column, wraps long cells, and leaves out empty columns.
 */
final class NarrowTable {
  private static final int WIDTH = 80;
  private static final int MAX_FIRST_CELL = 32;

  /** The borders and the padding of a table with two columns. */
  private static final int BORDERS = 7;

  private final List<String> headings;
  private final List<List<String>> rows;
  private final BiFunction<List<String>, List<List<String>>, String> style;
  private final int maxOtherCell;

  private NarrowTable(
      List<String> headings,
      List<List<String>> rows,
      BiFunction<List<String>, List<List<String>>, String> style) {
    this.headings = headings;
    this.rows = rows;
    this.style = style;
    int first =
        rows.stream()
            .mapToInt(row -> TextTable.width(TextTable.cell(row, 0)))
            .reduce(headings.get(0).length(), Math::max);
    this.maxOtherCell = WIDTH - BORDERS - Math.min(first, MAX_FIRST_CELL);
  }

  /** Returns the parts of the table, each rendered by {@code style}, a method of TextTable. */
  static String render(
      List<String> headings,
      List<List<String>> rows,
      BiFunction<List<String>, List<List<String>>, String> style) {
    return rows.isEmpty() ? "" : new NarrowTable(headings, rows, style).renderParts();
  }

  private String renderParts() {
    List<String> parts = new ArrayList<>();
    List<Integer> columns = new ArrayList<>(List.of(0));
    for (int column : IntStream.range(1, headings.size()).filter(this::hasText).toArray()) {
      columns.add(column);
      if (renderPart(columns).lines().anyMatch(line -> TextTable.width(line) > WIDTH)) {
        parts.add(renderPart(columns.subList(0, columns.size() - 1)));
        columns = new ArrayList<>(List.of(0, column));
      }
    }
    parts.add(renderPart(columns));
    return String.join("\n", parts);
  }

  private boolean hasText(int column) {
    return rows.stream().anyMatch(row -> !TextTable.cell(row, column).isEmpty());
  }

  private String renderPart(List<Integer> columns) {
    List<List<String>> lines = new ArrayList<>();
    for (List<String> row : rows) {
      for (int line = 0; ; line++) {
        List<String> cells = new ArrayList<>();
        for (int column : columns) {
          int width = column == 0 ? MAX_FIRST_CELL : maxOtherCell;
          cells.add(slice(TextTable.cell(row, column), line, width));
        }
        if (cells.stream().allMatch(String::isEmpty)) {
          break;
        }
        lines.add(cells);
      }
    }
    return style.apply(columns.stream().map(headings::get).toList(), lines);
  }

  private static String slice(String text, int line, int width) {
    return text.codePoints()
        .skip((long) line * width)
        .limit(width)
        .mapToObj(Character::toString)
        .collect(Collectors.joining());
  }
}
