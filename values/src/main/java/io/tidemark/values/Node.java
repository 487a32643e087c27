package io.tidemark.values;

import java.util.Comparator;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

/** A part of a structured value. Two nodes are equal if they read the same. */
sealed interface Node {
  /** By name, as kubectl sorts, but with the fields that have only a number last. */
  Comparator<String> FIELD_ORDER =
      Comparator.<String>comparingInt(name -> isNumber(name) ? name.length() : 0)
          .thenComparing(Comparator.naturalOrder());

  /** A number, a boolean or null, exactly as it is printed. */
  record Literal(String text) implements Node {}

  record Text(String text) implements Node {
    boolean hasLines() {
      return text.indexOf('\n') >= 0;
    }
  }

  /** Is compared like its content, but not printed. */
  record Hidden(Node content) implements Node {}

  record Items(List<Node> items) implements Node {}

  record Fields(SortedMap<String, Node> fields) implements Node {
    Fields() {
      this(new TreeMap<>(FIELD_ORDER));
    }
  }

  /** A field number has at most nine digits, and a comparison must not read a longer name. */
  private static boolean isNumber(String name) {
    if (name.length() > 9) {
      return false;
    }
    for (int i = 0; i < name.length(); i++) {
      if (name.charAt(i) < '0' || name.charAt(i) > '9') {
        return false;
      }
    }
    return true;
  }
}
