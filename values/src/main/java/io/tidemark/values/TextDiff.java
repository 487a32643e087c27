package io.tidemark.values;

import com.google.protobuf.ByteString;
import io.tidemark.values.Edits.Edit;
import io.tidemark.values.Line.Kind;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;

/** Compares text by line, and other bytes as a hex dump. */
final class TextDiff {
  private static final int CONTEXT_LINES = 2;
  private static final int ROW_BYTES = 16;
  private static final int MAX_DUMP_BYTES = 8 * 1024;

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
  static void compare(List<String> before, List<String> after, String indent, Lines out) {
    List<Edit> edits = Edits.between(before, after);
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

  /** Compares the first 8 KiB from the row in which two values begin to differ. */
  static void compareBytes(ByteString before, ByteString after, Lines out) {
    int same = 0;
    while (same < Math.min(before.size(), after.size())
        && before.byteAt(same) == after.byteAt(same)) {
      same++;
    }
    int start = same - same % ROW_BYTES;
    List<String> oldRows = dump(before, start);
    List<String> newRows = dump(after, start);
    for (Edit edit : Edits.between(oldRows, newRows)) {
      out.replace(
          oldRows.subList(edit.from(), edit.to()), newRows.subList(edit.newFrom(), edit.newTo()));
    }
    if (Math.max(before.size(), after.size()) > start + MAX_DUMP_BYTES) {
      out.add(
          Kind.NOTE, "the bytes after offset %06x are not shown".formatted(start + MAX_DUMP_BYTES));
    }
  }

  private static List<String> dump(ByteString value, int start) {
    List<String> rows = new ArrayList<>();
    int end = Math.min(value.size(), start + MAX_DUMP_BYTES);
    for (int offset = start; offset < end; offset += ROW_BYTES) {
      byte[] row = value.substring(offset, Math.min(end, offset + ROW_BYTES)).toByteArray();
      StringBuilder text = new StringBuilder();
      for (byte b : row) {
        text.append(b >= ' ' && b < 0x7f ? (char) b : '.');
      }
      rows.add(
          "%06x  %-47s  %s".formatted(offset, HexFormat.ofDelimiter(" ").formatHex(row), text));
    }
    return rows;
  }
}
