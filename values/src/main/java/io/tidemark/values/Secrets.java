package io.tidemark.values;

import com.google.protobuf.ByteString;
import io.tidemark.values.Node.Fields;
import io.tidemark.values.Node.Hidden;
import io.tidemark.values.Node.Text;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;

/** Recognizes Kubernetes Secrets, and hides their data. Stateless. */
final class Secrets {
  /** How the API server begins one in protobuf and in JSON, which also tells a malformed one. */
  private static final List<ByteString> PREFIXES =
      List.of(
          ByteString.copyFromUtf8("k8s\0\n\014\n\002v1\022\006Secret"),
          ByteString.copyFromUtf8("{\"kind\":\"Secret\",\"apiVersion\":\"v1\""));

  /** The kind in YAML, in JSON and in CBOR, for a value that is not parsed. */
  private static final Pattern KIND =
      Pattern.compile(
          "(?m)^kind: *+[\"']?Secret\\b|\"kind\"\\s*+:\\s*+\"Secret\"|[Dd]kind[Ff]Secret");

  private static final Set<String> SHOWN_FIELDS =
      Set.of("apiVersion", "kind", "metadata", "type", "immutable");

  private Secrets() {}

  static boolean hasPrefix(ByteString value) {
    return PREFIXES.stream().anyMatch(value::startsWith);
  }

  static boolean namesTheKind(ByteString value) {
    return KIND.matcher(value.toString(StandardCharsets.ISO_8859_1)).find();
  }

  static boolean isSecret(Fields object) {
    return new Text("Secret").equals(object.fields().get("kind"))
        && new Text("v1").equals(object.fields().get("apiVersion"));
  }

  /** Keeps the names of the data. Tools such as {@code kubectl apply} copy it into annotations. */
  static void hide(Fields secret) {
    secret.fields().replaceAll((name, node) -> SHOWN_FIELDS.contains(name) ? node : hideEach(node));
    if (secret.fields().get("metadata") instanceof Fields metadata) {
      metadata.fields().computeIfPresent("annotations", (name, node) -> hideEach(node));
    }
  }

  private static Node hideEach(Node node) {
    if (node instanceof Fields map) {
      map.fields().replaceAll((name, value) -> new Hidden(value));
      return map;
    }
    return new Hidden(node);
  }
}
