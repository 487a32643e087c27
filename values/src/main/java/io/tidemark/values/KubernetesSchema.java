package io.tidemark.values;

import com.google.protobuf.DescriptorProtos.DescriptorProto;
import com.google.protobuf.DescriptorProtos.FieldDescriptorProto;
import com.google.protobuf.DescriptorProtos.FileDescriptorProto;
import com.google.protobuf.DescriptorProtos.FileDescriptorSet;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The messages of Kubernetes' API, from the descriptors that the build extracts from {@code
 * io.kubernetes:client-java-proto}. They are loaded at the first use. Immutable.
 */
final class KubernetesSchema {
  static final String META = ".k8s.io.apimachinery.pkg.apis.meta.v1.";

  /** What is known of an object of an unknown kind: all have their metadata as the first field. */
  private static final DescriptorProto UNKNOWN_KIND =
      DescriptorProto.newBuilder()
          .addField(
              FieldDescriptorProto.newBuilder()
                  .setName("metadata")
                  .setNumber(1)
                  .setType(FieldDescriptorProto.Type.TYPE_MESSAGE)
                  .setTypeName(META + "ObjectMeta"))
          .build();

  private static final Map<String, DescriptorProto> BY_NAME = new HashMap<>();

  /** By the last three parts of their names, such as {@code apps.v1.Deployment}. */
  private static final Map<String, DescriptorProto> BY_KIND = new HashMap<>();

  static {
    try (InputStream in = KubernetesSchema.class.getResourceAsStream("kubernetes.binpb")) {
      for (FileDescriptorProto file :
          FileDescriptorSet.parseFrom(Objects.requireNonNull(in, "kubernetes.binpb"))
              .getFileList()) {
        String groupAndVersion = file.getPackage().replaceFirst(".*\\.(\\w+\\.\\w+)$", "$1");
        for (DescriptorProto message : file.getMessageTypeList()) {
          BY_KIND.put(groupAndVersion + "." + message.getName(), message);
          index("." + file.getPackage(), message);
        }
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private KubernetesSchema() {}

  private static void index(String scope, DescriptorProto message) {
    String name = scope + "." + message.getName();
    BY_NAME.put(name, message);
    message.getNestedTypeList().forEach(nested -> index(name, nested));
  }

  /**
   * Returns the message of a kind, or one that has only the metadata.
   *
   * @param apiVersion such as {@code v1} or {@code rbac.authorization.k8s.io/v1}
   */
  static DescriptorProto ofKind(String apiVersion, String kind) {
    String[] parts = apiVersion.split("[./]", 16);
    String group = parts.length == 1 ? "core" : parts[0];
    // The group of an extension API server may begin like one of Kubernetes' own.
    boolean isBuiltIn = parts.length <= 2 || apiVersion.contains(".k8s.io/");
    String name = group + "." + parts[parts.length - 1] + "." + kind;
    return isBuiltIn ? BY_KIND.getOrDefault(name, UNKNOWN_KIND) : UNKNOWN_KIND;
  }

  /** Returns the message that a field holds. */
  static DescriptorProto typeOf(FieldDescriptorProto field) {
    return BY_NAME.getOrDefault(field.getTypeName(), DescriptorProto.getDefaultInstance());
  }

  static @Nullable FieldDescriptorProto field(DescriptorProto message, int number) {
    return message.getFieldList().stream()
        .filter(field -> field.getNumber() == number)
        .findFirst()
        .orElse(null);
  }
}
