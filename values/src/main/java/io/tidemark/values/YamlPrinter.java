package io.tidemark.values;

import com.google.gson.JsonPrimitive;
import io.tidemark.values.Line.Kind;
import io.tidemark.values.Node.Fields;
import io.tidemark.values.Node.Items;
import io.tidemark.values.Node.Literal;
import io.tidemark.values.Node.Text;
import java.util.Map;
import java.util.regex.Pattern;

/**
 * Prints nodes in the style of {@code kubectl get -o yaml}. A YAML library would not tell which
 * line belongs to which field, which a diff needs.
 *
 * <p>Each method takes the <i>lead</i> of a node: its indentation, which ends in dashes if the node
 * begins an item of a list.
 */
record YamlPrinter(Lines out, Kind kind) {
  /** A name or a string that could be mistaken for nothing else, and so needs no quotes. */
  private static final Pattern PLAIN =
      Pattern.compile("(--?)?[\\p{Alnum}/_.][\\p{Alnum}/_.:@=+%,()* -]*+(?<![ :])");

  private static final Pattern LITERAL =
      Pattern.compile(
          "(?i)true|false|null|yes|no|on|off|0x\\p{XDigit}*+|[-+]?\\d*+\\.?\\d*+(e[-+]?\\d++)?|\\d{4}-\\d\\d-\\d\\dT.*+");

  /** Prints a node that has no name: a whole value, or an item. */
  void print(String lead, Node node) {
    String indent = " ".repeat(lead.length());
    String next = lead;
    if (node instanceof Fields object && !object.fields().isEmpty()) {
      for (Map.Entry<String, Node> field : object.fields().entrySet()) {
        printField(next, field.getKey(), field.getValue());
        next = indent;
      }
    } else if (node instanceof Items list && !list.items().isEmpty()) {
      for (Node item : list.items()) {
        print(next + "- ", item);
        next = indent;
      }
    } else {
      printScalar(lead, indent, node);
    }
  }

  void printField(String lead, String name, Node node) {
    String indent = " ".repeat(lead.length());
    if (isScalar(node)) {
      printScalar(lead + label(name) + " ", indent + "  ", node);
    } else {
      out.add(kind, lead + label(name));
      print(node instanceof Items ? indent : indent + "  ", node);
    }
  }

  private void printScalar(String start, String indent, Node node) {
    if (node instanceof Text text && text.hasLines()) {
      out.add(kind, start + (text.text().endsWith("\n") ? "|" : "|-"));
      TextDiff.splitWhole(text.text()).forEach(line -> out.add(kind, indent + line));
    } else {
      out.add(kind, start + scalar(node));
    }
  }

  static boolean isScalar(Node node) {
    return !(node instanceof Fields object && !object.fields().isEmpty())
        && !(node instanceof Items list && !list.items().isEmpty());
  }

  /** Returns a node for which {@link #isScalar} holds, on one line. */
  static String scalar(Node node) {
    if (node instanceof Node.Hidden) {
      return "(hidden)";
    }
    if (node instanceof Text text) {
      return LITERAL.matcher(text.text()).matches() ? quote(text.text()) : quoteIfOdd(text.text());
    }
    return node instanceof Literal literal ? literal.text() : node instanceof Items ? "[]" : "{}";
  }

  static String label(String name) {
    return quoteIfOdd(name) + ":";
  }

  private static String quoteIfOdd(String text) {
    return PLAIN.matcher(text).matches() && !text.contains(": ") ? text : quote(text);
  }

  private static String quote(String text) {
    return new JsonPrimitive(text).toString();
  }
}
