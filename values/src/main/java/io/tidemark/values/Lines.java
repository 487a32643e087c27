package io.tidemark.values;

import io.tidemark.values.Line.Kind;
import java.util.ArrayList;
import java.util.List;

/** Collects a bounded number of lines of a bounded length. Not thread-safe. */
final class Lines {
  private static final int MAX_LINE_CHARS = 1000;

  /** What remains on each side of a cut in two long lines that are alike. */
  private static final int CONTEXT_CHARS = 50;

  private final List<Line> lines = new ArrayList<>();
  private final int maxLines;
  private int omitted;

  Lines(int maxLines) {
    this.maxLines = maxLines;
  }

  void add(Kind kind, String text) {
    if (lines.size() == maxLines) {
      omitted++;
    } else if (text.length() > MAX_LINE_CHARS) {
      int rest = text.length() - MAX_LINE_CHARS;
      lines.add(
          new Line(kind, text.substring(0, MAX_LINE_CHARS) + "... (" + rest + " more characters)"));
    } else {
      lines.add(new Line(kind, text));
    }
  }

  /**
   * Adds lines that replace others. A long line loses the start and the end that it shares with its
   * counterpart, so that their difference is not cut off.
   */
  void replace(List<String> removed, List<String> added) {
    for (int i = 0; i < removed.size(); i++) {
      add(
          Kind.REMOVED,
          i < added.size() ? abbreviate(removed.get(i), added.get(i)) : removed.get(i));
    }
    for (int i = 0; i < added.size(); i++) {
      add(Kind.ADDED, i < removed.size() ? abbreviate(added.get(i), removed.get(i)) : added.get(i));
    }
  }

  private static String abbreviate(String line, String other) {
    int shorter = Math.min(line.length(), other.length());
    int head = 0;
    while (head < shorter && line.charAt(head) == other.charAt(head)) {
      head++;
    }
    int tail = 0;
    while (tail < shorter - head
        && line.charAt(line.length() - 1 - tail) == other.charAt(other.length() - 1 - tail)) {
      tail++;
    }
    int end = line.length() - tail;
    return cutMiddle(line.substring(0, head))
        + line.substring(head, end)
        + cutMiddle(line.substring(end));
  }

  private static String cutMiddle(String text) {
    return text.length() <= 3 * CONTEXT_CHARS
        ? text
        : text.substring(0, CONTEXT_CHARS)
            + " ... "
            + text.substring(text.length() - CONTEXT_CHARS);
  }

  boolean isEmpty() {
    return lines.isEmpty();
  }

  List<Line> finish() {
    if (omitted > 0) {
      lines.add(new Line(Kind.NOTE, omitted + (omitted == 1 ? " more line" : " more lines")));
    }
    return List.copyOf(lines);
  }
}
