package io.tidemark.values;

import com.google.protobuf.ByteString;
import com.google.protobuf.DescriptorProtos.DescriptorProto;
import com.google.protobuf.DescriptorProtos.FieldDescriptorProto;
import com.google.protobuf.DescriptorProtos.FieldDescriptorProto.Label;
import com.google.protobuf.DescriptorProtos.FieldDescriptorProto.Type;
import io.tidemark.values.Node.Fields;
import io.tidemark.values.Node.Items;
import io.tidemark.values.Node.Literal;
import io.tidemark.values.Node.Text;
import java.io.IOException;
import java.time.DateTimeException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * Decodes an object as the Kubernetes API server stores it: a magic number and a {@code
 * runtime.Unknown} message. The result has the shape of the object's JSON form, without empty
 * fields. A field that the schema lacks has its number as its name, as with {@code protoc
 * --decode_raw}. Used once, by one thread.
 *
 * @see <a href="https://kubernetes.io/docs/reference/using-api/api-concepts/#protobuf-encoding">The
 *     encoding</a>
 */
final class KubernetesDecoder {
  static final ByteString MAGIC = ByteString.copyFromUtf8("k8s\0");

  /** kubectl also hides this field. */
  static final String MANAGED_FIELDS = "managedFields";

  private static final int MAX_RAW_DEPTH = 16;

  // The descriptors do not have Go's struct tags, from which the following three sets are taken.

  /** The messages whose fields appear in the enclosing object. */
  private static final Set<String> INLINED =
      words(
          "ephemeralContainerCommon handler ingressRuleValue localObjectReference"
              + " persistentVolumeSource rule ruleWithOperations volumeSource");

  /**
   * The fields for which 0 or false means that they are not set. Others, like replicas, show it.
   */
  private static final Set<String> OMITTED_IF_ZERO =
      words(
          "active availableReplicas currentReplicas deprecatedCount failed failureThreshold"
              + " fullyLabeledReplicas generation globalDefault healthCheckNodePort hostIPC"
              + " hostNetwork hostPID hostPort initialDelaySeconds minReadySeconds nodePort number"
              + " numberAvailable numberUnavailable observedGeneration paused periodSeconds"
              + " publishNotReadyAddresses readOnly readyReplicas signal sizeBytes stdin stdinOnce"
              + " succeeded successThreshold timeoutSeconds tty unavailableReplicas unschedulable"
              + " updatedNumberScheduled updatedReplicas");

  /** The fields that mean something when they are empty, besides all label selectors. */
  private static final Set<String> KEPT_IF_EMPTY = words("emptyDir storageClassName");

  private final ParseBudget budget;

  private KubernetesDecoder(ParseBudget budget) {
    this.budget = budget;
  }

  private static Set<String> words(String text) {
    return Set.of(text.split(" ", -1));
  }

  /**
   * Decodes a value that starts with {@link #MAGIC}.
   *
   * @throws IOException if it is malformed or too large
   */
  static Fields decode(ByteString value, ParseBudget budget) throws IOException {
    KubernetesDecoder decoder = new KubernetesDecoder(budget);
    WireMessage unknown = decoder.parse(value.substring(MAGIC.size()), 0);
    WireMessage type = decoder.parse(unknown.bytes(1), 0);
    String apiVersion = type.bytes(1).toStringUtf8();
    String kind = type.bytes(2).toStringUtf8();
    if (apiVersion.isEmpty() || kind.isEmpty()) {
      throw new IOException("no kind");
    }
    Fields object =
        decoder.fields(
            KubernetesSchema.ofKind(apiVersion, kind), decoder.parse(unknown.bytes(2), 0), 0);
    object.fields().put("apiVersion", new Text(apiVersion));
    object.fields().put("kind", new Text(kind));
    return object;
  }

  private WireMessage parse(ByteString bytes, int depth) throws IOException {
    return WireMessage.parse(bytes, budget, depth);
  }

  private Fields fields(DescriptorProto type, WireMessage message, int depth) throws IOException {
    Map<Integer, List<WireMessage.Field>> byNumber = new TreeMap<>();
    for (WireMessage.Field field : message.fields()) {
      byNumber.computeIfAbsent(field.number(), number -> new ArrayList<>()).add(field);
    }
    Fields result = new Fields();
    for (Map.Entry<Integer, List<WireMessage.Field>> entry : byNumber.entrySet()) {
      FieldDescriptorProto field = KubernetesSchema.field(type, entry.getKey());
      if (field == null) {
        result.fields().put(entry.getKey().toString(), raw(entry.getValue(), depth + 1));
      } else if (!field.getName().equals(MANAGED_FIELDS)) {
        Node value = values(field, entry.getValue(), depth + 1);
        if (INLINED.contains(field.getName()) && value instanceof Fields inlined) {
          result.fields().putAll(inlined.fields());
        } else if (!isUnset(type, field, value)) {
          result.fields().put(field.getName(), value);
        }
      }
    }
    return result;
  }

  private static boolean isUnset(DescriptorProto type, FieldDescriptorProto field, Node value) {
    String name = field.getName();
    if (value instanceof Literal literal) {
      boolean isCount = name.equals("replicas") && type.getName().equals("DeploymentStatus");
      return (isCount || OMITTED_IF_ZERO.contains(name))
          && (literal.text().equals("0") || literal.text().equals("false"));
    }
    return (value.equals(new Text("")) || value.equals(new Fields()))
        && !KEPT_IF_EMPTY.contains(name)
        && !KubernetesSchema.typeOf(field).getName().equals("LabelSelector");
  }

  private Node values(FieldDescriptorProto field, List<WireMessage.Field> occurrences, int depth)
      throws IOException {
    if (field.getLabel() != Label.LABEL_REPEATED) {
      return value(field, occurrences.get(occurrences.size() - 1), depth);
    }
    DescriptorProto type = KubernetesSchema.typeOf(field);
    List<Node> items = new ArrayList<>();
    Fields map = new Fields();
    for (WireMessage.Field occurrence : occurrences) {
      if (type.getOptions().getMapEntry() && occurrence.bytes() != null) {
        WireMessage entry = parse(occurrence.bytes(), depth);
        WireMessage.Field value =
            new WireMessage.Field(
                2, entry.integer(2), isInteger(type.getField(1)) ? null : entry.bytes(2));
        map.fields().put(entry.bytes(1).toStringUtf8(), value(type.getField(1), value, depth + 1));
      } else {
        items.add(value(field, occurrence, depth));
      }
    }
    return items.isEmpty() ? map : new Items(items);
  }

  private static boolean isInteger(FieldDescriptorProto field) {
    return field.getType() == Type.TYPE_INT32 || field.getType() == Type.TYPE_INT64;
  }

  private Node value(FieldDescriptorProto field, WireMessage.Field wire, int depth)
      throws IOException {
    ByteString bytes = wire.bytes();
    if (bytes == null) {
      return new Literal(
          switch (field.getType()) {
            case TYPE_BOOL -> Boolean.toString(wire.integer() != 0);
            case TYPE_DOUBLE -> Double.toString(Double.longBitsToDouble(wire.integer()));
            default -> Long.toString(wire.integer());
          });
    }
    return switch (field.getType()) {
      case TYPE_MESSAGE -> message(field, parse(bytes, depth), depth);
      case TYPE_BYTES -> new Text(Base64.getEncoder().encodeToString(bytes.toByteArray()));
      default -> textOrHex(bytes);
    };
  }

  /** Some of Kubernetes' messages have a JSON form of their own. */
  private Node message(FieldDescriptorProto field, WireMessage message, int depth)
      throws IOException {
    DescriptorProto type = KubernetesSchema.typeOf(field);
    return switch (type.getName()) {
      case "Time", "MicroTime" -> time(message);
      case "Quantity" -> textOrHex(message.bytes(1));
      case "IntOrString" ->
          message.integer(1) == 0
              ? new Literal(Long.toString(message.integer(2)))
              : textOrHex(message.bytes(3));
      case "RawExtension", "JSON" -> json(message.bytes(1), depth);
      case "ExtraValue" ->
          fields(type, message, depth).fields().getOrDefault("items", new Items(List.of()));
      default -> fields(type, message, depth);
    };
  }

  private static Node time(WireMessage time) throws IOException {
    try {
      return new Text(
          time.fields().isEmpty()
              ? ""
              : Instant.ofEpochSecond(time.integer(1), time.integer(2)).toString());
    } catch (DateTimeException | ArithmeticException e) {
      throw new IOException("invalid time", e);
    }
  }

  private Node json(ByteString bytes, int depth) {
    try {
      return JsonDecoder.decode(bytes, budget, depth);
    } catch (IOException notJson) {
      return textOrHex(bytes);
    }
  }

  private Node raw(List<WireMessage.Field> occurrences, int depth) {
    List<Node> items = occurrences.stream().map(field -> raw(field, depth)).toList();
    return items.size() == 1 ? items.get(0) : new Items(items);
  }

  private Node raw(WireMessage.Field field, int depth) {
    ByteString bytes = field.bytes();
    if (bytes == null) {
      return new Literal(Long.toString(field.integer()));
    }
    // The wire format does not tell a string from a message, but a message nearly always has
    // control characters.
    if (depth > MAX_RAW_DEPTH || !hasControlCharacter(bytes)) {
      return textOrHex(bytes);
    }
    try {
      return fields(DescriptorProto.getDefaultInstance(), parse(bytes, depth), depth);
    } catch (IOException notAMessage) {
      return textOrHex(bytes);
    }
  }

  private static boolean hasControlCharacter(ByteString bytes) {
    for (ByteString.ByteIterator each = bytes.iterator(); each.hasNext(); ) {
      if ((each.nextByte() & 0xff) < ' ') {
        return true;
      }
    }
    return false;
  }

  private static Node textOrHex(ByteString bytes) {
    return bytes.isValidUtf8()
        ? new Text(bytes.toStringUtf8())
        : new Literal("0x" + HexFormat.of().formatHex(bytes.toByteArray()));
  }
}
