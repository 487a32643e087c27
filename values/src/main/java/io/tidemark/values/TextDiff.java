package io.tidemark.values;

import com.google.protobuf.ByteString;
import io.tidemark.values.Edits.Edit;
import io.tidemark.values.Line.Kind;
import java.util.AbstractList;
import java.util.HexFormat;
import java.util.List;

/** Compares text by line, and other bytes as a hex dump. */
final class TextDiff {
  private static final int CONTEXT_LINES = 2;
  private static final int ROW_BYTES = 16;

  private TextDiff() {}

  /** Splits text at its line feeds. Text with very many is one line, in which they are escaped. */
  static List<String> split(String text) {
    String[] lines = text.split("\n", ParseBudget.MAX_NODES + 1);
    return lines.length > ParseBudget.MAX_NODES
        ? List.of(text.replace("\n", "\\n"))
        : List.of(lines);
  }

  /** Like {@link #split}, without the empty line after a final line feed. */
  static List<String> splitWhole(String text) {
    return split(text.endsWith("\n") ? text.substring(0, text.length() - 1) : text);
  }

  /** Adds the changed lines and those around them, with an indentation. */
  static void compare(
      List<String> before, List<String> after, String indent, Edits finder, Lines out) {
    List<Edit> edits = finder.betweenLines(before, after);
    int shown = 0;
    for (int i = 0; i < edits.size(); i++) {
      Edit edit = edits.get(i);
      int start = Math.max(shown, edit.from() - CONTEXT_LINES);
      if (start > shown) {
        out.add(Kind.NOTE, indent + "from line " + (start + 1));
      }
      indented(before, start, edit.from(), indent).forEach(line -> out.add(Kind.UNCHANGED, line));
      out.replace(
          indented(before, edit.from(), edit.to(), indent),
          indented(after, edit.newFrom(), edit.newTo(), indent));
      int next =
          i + 1 < edits.size() ? edits.get(i + 1).from() : lengthWithoutFinalLineFeed(before);
      shown = Math.max(edit.to(), Math.min(next, edit.to() + CONTEXT_LINES));
      indented(before, edit.to(), shown, indent).forEach(line -> out.add(Kind.UNCHANGED, line));
    }
  }

  private static int lengthWithoutFinalLineFeed(List<String> lines) {
    return lines.isEmpty() || !lines.get(lines.size() - 1).isEmpty()
        ? lines.size()
        : lines.size() - 1;
  }

  private static List<String> indented(List<String> lines, int from, int to, String indent) {
    return lines.subList(from, to).stream().map(line -> indent + line).toList();
  }

  /** Adds the rows of a hex dump that differ between two values. */
  static void compareBytes(ByteString before, ByteString after, Lines out) {
    int size = Math.max(before.size(), after.size());
    for (int start = 0; start < size; start += ROW_BYTES) {
      int end = start;
      while (!row(before, end).equals(row(after, end))) {
        end += ROW_BYTES;
      }
      out.replace(dump(before, start, end), dump(after, start, end));
      start = end;
    }
  }

  private static ByteString row(ByteString value, int offset) {
    return value.substring(
        Math.min(offset, value.size()), Math.min(offset + ROW_BYTES, value.size()));
  }

  /** Returns a view that formats only the rows which are read. */
  private static List<String> dump(ByteString value, int start, int end) {
    return new AbstractList<>() {
      @Override
      public int size() {
        return (Math.max(0, Math.min(end, value.size()) - start) + ROW_BYTES - 1) / ROW_BYTES;
      }

      @Override
      public String get(int index) {
        int offset = start + index * ROW_BYTES;
        byte[] row = row(value, offset).toByteArray();
        StringBuilder text = new StringBuilder();
        for (byte b : row) {
          text.append(b >= ' ' && b < 0x7f ? (char) b : '.');
        }
        return "%06x  %-47s  %s".formatted(offset, HexFormat.ofDelimiter(" ").formatHex(row), text);
      }
    };
  }
}
