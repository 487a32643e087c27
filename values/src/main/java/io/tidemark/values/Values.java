package io.tidemark.values;

import com.google.protobuf.ByteString;
import io.tidemark.values.Line.Kind;
import io.tidemark.values.Node.Fields;
import io.tidemark.values.Node.Items;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Turns values into lines for people. Has no state, and never throws because of a value's content.
 * The first Kubernetes object in protobuf makes it read the schema from the class path.
 */
public final class Values {
  /** Followed by the provider's name and a colon. */
  private static final ByteString ENCRYPTED = ByteString.copyFromUtf8("k8s:enc:");

  private static final String HIDDEN = "the value is a Kubernetes Secret, and is hidden";

  private final Meter meter;
  private final boolean showsSecrets;

  /**
   * Creates an instance. The work and the memory of each method are at most proportional to the
   * size of its values.
   *
   * @param showsSecrets whether the data of a Kubernetes Secret is shown
   */
  public Values(Meter meter, boolean showsSecrets) {
    this.meter = meter;
    this.showsSecrets = showsSecrets;
  }

  /** Returns whether a value is a Kubernetes Secret, whose bytes reveal its data. */
  public boolean isSecret(ByteString value) {
    return Secrets.hasPrefix(value)
        || (Secrets.namesTheKind(value) && isSecret(value, parse(value)));
  }

  private static boolean isSecret(ByteString value, @Nullable Node parsed) {
    return Secrets.hasPrefix(value)
        || (parsed == null
            ? Secrets.namesTheKind(value)
            : parsed instanceof Fields object && Secrets.isSecret(object));
  }

  /** Returns the owners of a value, or null unless it is a Kubernetes object that has some. */
  public @Nullable Dependent asDependent(ByteString value) {
    if ((value.startsWith(KubernetesDecoder.MAGIC) || contains(value, "\"ownerReferences\""))
        && parse(value) instanceof Fields object
        && isKubernetesObject(object)
        && object.fields().get("metadata") instanceof Fields metadata
        && metadata.fields().get("ownerReferences") instanceof Items owners
        && !owners.items().isEmpty()) {
      return new Dependent(uidOf(metadata), owners.items().stream().map(Values::uidOf).toList());
    }
    return null;
  }

  private static String uidOf(Node node) {
    return node instanceof Fields object && object.fields().get("uid") instanceof Node.Text uid
        ? uid.text()
        : "";
  }

  private static boolean contains(ByteString value, String ascii) {
    return value.toString(StandardCharsets.ISO_8859_1).contains(ascii);
  }

  /** Returns whether a value must not be shown as text or bytes. */
  private boolean isHidden(ByteString value, @Nullable Node parsed) {
    return !showsSecrets && isSecret(value, parsed);
  }

  /**
   * Shows a Kubernetes object much as {@code kubectl get -o yaml} does, or says that it is
   * encrypted. Returns no lines for any other value.
   *
   * @param maxLines positive; a note tells how many further lines there are
   */
  public List<Line> kubernetesObject(ByteString value, int maxLines) {
    reserveText(value);
    Lines out = new Lines(maxLines);
    if (value.startsWith(ENCRYPTED)) {
      out.add(Kind.NOTE, describeEncrypted(value));
    } else if (parse(value) instanceof Fields object && isKubernetesObject(object)) {
      new YamlPrinter(out, Kind.UNCHANGED).print("", object);
    }
    return out.finish();
  }

  /**
   * Compares two states of a key. Returns at least one line, which is a note if nothing differs.
   *
   * @param before null if the key did not exist
   * @param after null if the key was deleted; at least one of the two is not null
   * @param maxLines positive; a note tells how many further lines there are
   */
  public List<Line> diff(@Nullable ByteString before, @Nullable ByteString after, int maxLines) {
    reserveText(before);
    reserveText(after);
    Lines out = new Lines(maxLines);
    if (before != null && after != null) {
      compare(before, after, out);
    } else if (before != null) {
      printWhole(before, Kind.REMOVED, out);
    } else if (after != null) {
      printWhole(after, Kind.ADDED, out);
    }
    return out.finish();
  }

  /**
   * Reserves the heap for a value's strings and lines. JSON escapes a line feed with a backslash.
   */
  private void reserveText(@Nullable ByteString value) {
    if (value == null) {
      return;
    }
    int lines = 0;
    for (ByteString.ByteIterator bytes = value.iterator(); bytes.hasNext(); ) {
      byte next = bytes.nextByte();
      lines += next == '\n' || next == '\\' ? 1 : 0;
    }
    meter.reserveHeap(
        8L * value.size() + (long) ParseBudget.NODE_BYTES * Math.min(lines, ParseBudget.MAX_NODES));
  }

  private void printWhole(ByteString value, Kind kind, Lines out) {
    Node node = parse(value);
    if (value.isEmpty()) {
      out.add(Kind.NOTE, "the value is empty");
    } else if (value.startsWith(ENCRYPTED)) {
      out.add(Kind.NOTE, describeEncrypted(value));
    } else if (node != null) {
      new YamlPrinter(out, kind).print("", node);
    } else if (isHidden(value, null)) {
      out.add(Kind.NOTE, HIDDEN);
    } else if (isText(value)) {
      TextDiff.splitWhole(value.toStringUtf8()).forEach(line -> out.add(kind, line));
    } else if (kind == Kind.ADDED) {
      TextDiff.compareBytes(ByteString.EMPTY, value, out);
    } else {
      TextDiff.compareBytes(value, ByteString.EMPTY, out);
    }
  }

  private void compare(ByteString before, ByteString after, Lines out) {
    if (before.equals(after)) {
      out.add(Kind.NOTE, "the value has not changed");
      return;
    }
    if (before.startsWith(ENCRYPTED) || after.startsWith(ENCRYPTED)) {
      out.add(Kind.NOTE, describeEncrypted(after.startsWith(ENCRYPTED) ? after : before));
      return;
    }
    Node oldNode = parse(before);
    Node newNode = parse(after);
    Edits edits = new Edits(meter, (long) before.size() + after.size());
    if (oldNode != null && newNode != null) {
      new FieldDiff(out, edits, new NodeIds(meter)).compare("", oldNode, newNode);
      if (out.isEmpty()) {
        out.add(
            Kind.NOTE,
            newNode instanceof Fields object && isKubernetesObject(object)
                ? "only managedFields or empty fields have changed"
                : "only the formatting or the order of fields has changed");
      }
    } else if (isHidden(before, oldNode) || isHidden(after, newNode)) {
      out.add(Kind.NOTE, HIDDEN);
    } else if (isText(before) && isText(after)) {
      TextDiff.compare(lines(before), lines(after), "", edits, out);
    } else {
      TextDiff.compareBytes(before, after, out);
    }
    if (out.isEmpty()) {
      out.add(Kind.NOTE, "the value has changed in a part that is not shown");
    }
  }

  private static List<String> lines(ByteString text) {
    return text.isEmpty() ? List.of() : TextDiff.split(text.toStringUtf8());
  }

  private static boolean isText(ByteString value) {
    return value.isValidUtf8() && !value.startsWith(KubernetesDecoder.MAGIC);
  }

  /** Returns a Kubernetes object, or a JSON object or array, or else null. */
  private @Nullable Node parse(ByteString value) {
    ParseBudget budget = new ParseBudget(meter);
    Node node;
    try {
      node =
          value.startsWith(KubernetesDecoder.MAGIC)
              ? KubernetesDecoder.decode(value, budget)
              : JsonDecoder.decode(value, budget, 0);
    } catch (IOException unstructured) {
      return null;
    }
    // Custom resources are stored as JSON.
    if (node instanceof Fields object
        && isKubernetesObject(object)
        && object.fields().get("metadata") instanceof Fields metadata) {
      metadata.fields().remove(KubernetesDecoder.MANAGED_FIELDS);
    }
    if (!showsSecrets && node instanceof Fields object && Secrets.isSecret(object)) {
      Secrets.hide(object);
    }
    return node instanceof Fields || node instanceof Items ? node : null;
  }

  private static boolean isKubernetesObject(Fields object) {
    return object.fields().containsKey("apiVersion") && object.fields().containsKey("kind");
  }

  private static String describeEncrypted(ByteString value) {
    int start = ENCRYPTED.size();
    String provider = value.substring(start, Math.min(value.size(), start + 32)).toStringUtf8();
    return "the value is encrypted by the Kubernetes API server ("
        + provider.replaceFirst("(?s)\\W.*", "")
        + "), so only kubectl can show it";
  }
}
