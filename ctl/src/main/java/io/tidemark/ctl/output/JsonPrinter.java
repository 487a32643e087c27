package io.tidemark.ctl.output;

import com.google.common.collect.ImmutableMap;
import com.google.common.collect.Lists;
import com.google.common.primitives.UnsignedLong;
import com.google.gson.Gson;
import com.google.gson.GsonBuilder;
import com.google.gson.annotations.SerializedName;
import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import io.tidemark.api.etcdserverpb.MemberListResponse;
import io.tidemark.backup.SnapshotFileReader.FileStatus;
import io.tidemark.common.io.JsonText;
import io.tidemark.ctl.cli.GoFormat;
import java.io.BufferedWriter;
import java.io.IOException;
import java.io.OutputStreamWriter;
import java.io.UncheckedIOException;
import java.io.Writer;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The {@code json} output format: one line per response, with the fields that are set, under their
 * names in the .proto file. Unlike protobuf's JSON mapping, it does not quote 64-bit integers,
 * because scripts calculate with revisions and counts.
 *
 * @param hex whether to print the IDs in hex; as in etcdctl, only the member commands do
 */
public record JsonPrinter(TextOutput out, boolean hex) implements Printer {
  private static final Gson GSON = new GsonBuilder().disableHtmlEscaping().create();
  private static final Set<String> ID_FIELDS = Set.of("cluster_id", "member_id", "ID");

  @Override
  public void other(Message response) {
    print(toMap(response));
  }

  @Override
  public void memberList(MemberListResponse response) {
    printMembers(response);
  }

  @Override
  public void memberChange(Message response, List<String> lines) {
    printMembers(response);
  }

  private void printMembers(Message response) {
    Map<String, Object> fields = toMap(response, hex);
    if (hex) {
      fields.putIfAbsent("members", List.of());
    }
    print(fields);
  }

  @Override
  public void endpointStatus(List<EndpointStatus> endpoints) {
    print(
        endpoints.stream()
            .map(e -> new Status(e.endpoint(), toMap(e.status()), e.lag(), e.name()))
            .toList());
  }

  @Override
  public void endpointHashKv(List<EndpointHashKv> endpoints) {
    print(
        endpoints.stream()
            .map(e -> ImmutableMap.of("Endpoint", e.endpoint(), "HashKV", toMap(e.response())))
            .toList());
  }

  @Override
  public void endpointHealth(List<EndpointHealth> endpoints) {
    print(endpoints.stream().map(Health::new).toList());
  }

  @Override
  public void snapshotStatus(FileStatus file) {
    print(
        new Snapshot(
            file.hash(), file.revision(), file.totalKeys(), file.totalSize(), file.version()));
  }

  /** Returns a message as {@link #other} prints it, without the line feed. */
  public static String toJson(Message message) {
    return GSON.toJson(toMap(message));
  }

  /** Returns an object whose fields are messages, bytes or strings, for output that is streamed. */
  public static String toJson(Map<String, Object> fields) {
    Map<String, Object> converted = new LinkedHashMap<>(fields);
    converted.replaceAll((name, value) -> {
      if (value instanceof ByteString bytes) {
        return Base64.getEncoder().encodeToString(bytes.toByteArray());
      }
      return value instanceof Message message ? toMap(message) : value;
    });
    return GSON.toJson(converted);
  }

  private void print(Object value) {
    // A range may be too large to hold a second time as text.
    Writer text = new BufferedWriter(new OutputStreamWriter(out, StandardCharsets.UTF_8));
    GSON.toJson(value, text);
    try {
      text.append('\n').flush();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static Map<String, Object> toMap(Message message) {
    return toMap(message, false);
  }

  private static Map<String, Object> toMap(Message message, boolean hexIds) {
    Map<String, Object> fields = new LinkedHashMap<>();
    message
        .getAllFields()
        .forEach((field, value) -> fields.put(field.getName(), convert(field, value, hexIds)));
    return fields;
  }

  private static Object convert(FieldDescriptor field, Object value, boolean hexIds) {
    if (hexIds && ID_FIELDS.contains(field.getName())) {
      return Long.toHexString((Long) value);
    }
    if (value instanceof List<?> items) {
      // A view, so that only the item that is being printed exists in its converted form.
      return Lists.transform(items, item -> convert(field, item, hexIds));
    }
    return switch (field.getType()) {
      case MESSAGE -> toMap((Message) value, hexIds);
      case BYTES -> JsonText.base64((ByteString) value);
      case ENUM -> value.toString();
      case UINT64, FIXED64 -> UnsignedLong.fromLongBits((Long) value).bigIntegerValue();
      case UINT32, FIXED32 -> Integer.toUnsignedLong((Integer) value);
      default -> value;
    };
  }

  record Status(
      @SerializedName("Endpoint") String endpoint,
      @SerializedName("Status") Map<String, Object> status,
      @SerializedName("Lag") EndpointStatus.@Nullable Lag lag,
      @SerializedName("Name") @Nullable String name) {}

  record Health(String endpoint, boolean health, String took, @Nullable String error) {
    Health(EndpointHealth check) {
      this(
          check.endpoint(),
          check.isHealthy(),
          GoFormat.formatDuration(check.took()),
          check.isHealthy() ? null : check.error());
    }
  }

  record Snapshot(long hash, long revision, long totalKey, long totalSize, String version) {}
}
