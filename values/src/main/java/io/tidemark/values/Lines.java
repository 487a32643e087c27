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

  /** Adds a line. A long one loses its middle. */
  void add(Kind kind, String text) {
    if (lines.size() == maxLines) {
      omitted++;
    } else if (text.length() > MAX_LINE_CHARS) {
      int half = MAX_LINE_CHARS / 2;
      String cut = " ... (" + (text.length() - MAX_LINE_CHARS) + " more characters) ... ";
      lines.add(
          new Line(
              kind, part(text, 0, half) + cut + part(text, text.length() - half, text.length())));
    } else {
      lines.add(new Line(kind, text));
    }
  }

  /**
   * Adds lines that replace others, which take at most half of the remaining room. A long line
   * loses the start and the end that it shares with its counterpart, and the rest of it is wrapped.
   */
  void replace(List<String> removed, List<String> added) {
    int limit = added.isEmpty() ? maxLines : (lines.size() + maxLines) / 2;
    int hidden = addWrapped(Kind.REMOVED, removed, added, limit);
    if (hidden > 0 && lines.size() < maxLines) {
      add(Kind.NOTE, describeOmitted(hidden));
    } else {
      omitted += hidden;
    }
    omitted += addWrapped(Kind.ADDED, added, removed, maxLines);
  }

  /** Stops when there are {@code limit} lines, and returns how many of its own are left. */
  private int addWrapped(Kind kind, List<String> own, List<String> others, int limit) {
    for (int i = 0; i < own.size(); i++) {
      if (lines.size() >= limit) {
        return own.size() - i;
      }
      String text = i < others.size() ? abbreviate(own.get(i), others.get(i)) : own.get(i);
      int start = 0;
      for (;
          text.length() - start > MAX_LINE_CHARS && lines.size() + 1 < limit;
          start += MAX_LINE_CHARS) {
        lines.add(new Line(kind, part(text, start, start + MAX_LINE_CHARS) + "\\"));
      }
      add(kind, part(text, start, text.length()));
    }
    return 0;
  }

  private static String describeOmitted(int count) {
    return count + (count == 1 ? " more line" : " more lines");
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
        : part(text, 0, CONTEXT_CHARS)
            + " ... "
            + part(text, text.length() - CONTEXT_CHARS, text.length());
  }

  /** Like {@link String#substring}, but moves a bound that is inside a character behind it. */
  private static String part(String text, int from, int to) {
    return text.substring(boundary(text, from), boundary(text, to));
  }

  private static int boundary(String text, int index) {
    return index > 0 && index < text.length() && Character.isLowSurrogate(text.charAt(index))
        ? index + 1
        : index;
  }

  boolean isEmpty() {
    return lines.isEmpty();
  }

  List<Line> finish() {
    if (omitted > 0) {
      lines.add(new Line(Kind.NOTE, describeOmitted(omitted)));
    }
    return List.copyOf(lines);
  }
}
