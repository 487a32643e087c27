package io.tidemark.values;

import io.tidemark.values.Edits.Edit;
import io.tidemark.values.Line.Kind;
import io.tidemark.values.Node.Fields;
import io.tidemark.values.Node.Items;
import io.tidemark.values.Node.Text;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Compares structured values. It prints the changed fields, and the path that leads to each. */
record FieldDiff(Lines out, Edits edits, NodeIds ids) {
  /** Compares two nodes that have no name. */
  void compare(String indent, Node before, Node after) {
    if (before instanceof Fields a && after instanceof Fields b) {
      SortedSet<String> names = new TreeSet<>(a.fields().comparator());
      names.addAll(a.fields().keySet());
      names.addAll(b.fields().keySet());
      names.forEach(name -> compareField(indent, name, a.fields().get(name), b.fields().get(name)));
    } else if (before instanceof Items a && after instanceof Items b) {
      compareItems(indent, a.items(), b.items());
    } else {
      printer(Kind.REMOVED).print(indent, before);
      printer(Kind.ADDED).print(indent, after);
    }
  }

  private void compareField(
      String indent, String name, @Nullable Node before, @Nullable Node after) {
    if (before != null && after != null && ids.of(before) == ids.of(after)) {
      return;
    }
    String label = indent + YamlPrinter.label(name);
    if (before != null && after != null && isSameContainer(before, after)) {
      out.add(Kind.UNCHANGED, label);
      compare(before instanceof Items ? indent : indent + "  ", before, after);
    } else if (before == null
        || after == null
        || !compareScalars(label + " ", indent + "  ", before, after)) {
      if (before != null) {
        printer(Kind.REMOVED).printField(indent, name, before);
      }
      if (after != null) {
        printer(Kind.ADDED).printField(indent, name, after);
      }
    }
  }

  private static boolean isSameContainer(Node before, Node after) {
    return before instanceof Fields
        ? after instanceof Fields
        : before instanceof Items && after instanceof Items;
  }

  /** Compares two different nodes after the start of their line, if both are scalars. */
  private boolean compareScalars(String start, String indent, Node before, Node after) {
    if (before instanceof Text a && after instanceof Text b && (a.hasLines() || b.hasLines())) {
      out.add(Kind.UNCHANGED, start + "|");
      TextDiff.compare(TextDiff.split(a.text()), TextDiff.split(b.text()), indent, edits, out);
      return true;
    }
    if (YamlPrinter.isScalar(before) && YamlPrinter.isScalar(after)) {
      out.replace(
          List.of(start + YamlPrinter.scalar(before)), List.of(start + YamlPrinter.scalar(after)));
      return true;
    }
    return false;
  }

  private void compareItems(String indent, List<Node> before, List<Node> after) {
    int next = 0;
    int offset = 0;
    for (Edit edit : edits.between(identities(before), identities(after))) {
      boolean isInPlace = edit.to() - edit.from() == edit.newTo() - edit.newFrom();
      for (; next < (isInPlace ? edit.to() : edit.from()); next++) {
        compareItem(indent, next + offset, before.get(next), after.get(next + offset));
      }
      if (!isInPlace) {
        before
            .subList(edit.from(), edit.to())
            .forEach(item -> printer(Kind.REMOVED).print(indent + "- ", item));
        after
            .subList(edit.newFrom(), edit.newTo())
            .forEach(item -> printer(Kind.ADDED).print(indent + "- ", item));
      }
      next = edit.to();
      offset = edit.newTo() - edit.to();
    }
    for (; next < before.size(); next++) {
      compareItem(indent, next + offset, before.get(next), after.get(next + offset));
    }
  }

  private void compareItem(String indent, int index, Node before, Node after) {
    if (ids.of(before) == ids.of(after)) {
      return;
    }
    String identity = identity(after);
    if (isSameContainer(before, after)) {
      boolean isNamed = identity != null && identity.equals(identity(before));
      out.add(Kind.UNCHANGED, indent + "- " + (isNamed ? identity : "(item " + (index + 1) + ")"));
      compare(indent + "  ", before, after);
    } else if (!compareScalars(indent + "- ", indent + "  ", before, after)) {
      compare(indent + "- ", before, after);
    }
  }

  /** Items with the same name are the same item, whatever else has changed in it. */
  private List<Integer> identities(List<Node> items) {
    List<Integer> identities = new ArrayList<>(items.size());
    for (Node item : items) {
      String identity = identity(item);
      identities.add(identity == null ? ids.of(item) : ids.of("K" + identity));
    }
    return identities;
  }

  /** Returns the field by which Kubernetes tells containers, ports or conditions apart, if any. */
  private static @Nullable String identity(Node item) {
    return item instanceof Fields object
        ? Stream.of("name", "type")
            .filter(name -> object.fields().get(name) instanceof Text)
            .map(name ->
                name + ": " + YamlPrinter.scalar(Objects.requireNonNull(object.fields().get(name))))
            .findFirst()
            .orElse(null)
        : null;
  }

  private YamlPrinter printer(Kind kind) {
    return new YamlPrinter(out, kind);
  }
}
