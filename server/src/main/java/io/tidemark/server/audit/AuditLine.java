package io.tidemark.server.audit;

import com.google.common.hash.Hashing;
import com.google.gson.stream.JsonWriter;
import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import com.google.protobuf.WireFormat;
import io.tidemark.api.etcdserverpb.DeleteRangeRequest;
import io.tidemark.api.etcdserverpb.LeaseGrantRequest;
import io.tidemark.api.etcdserverpb.MemberAddRequest;
import io.tidemark.api.etcdserverpb.MemberAddResponse;
import io.tidemark.api.etcdserverpb.ResponseHeader;
import io.tidemark.api.etcdserverpb.TxnRequest;
import io.tidemark.common.io.JsonText;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;

/**
 * Formats the parts of an audit line. Of a request, only the fields that are listed here are
 * written, so a new field or RPC cannot expose a secret. A line is printable ASCII, and shorter
 * than 64 KiB.
 */
final class AuditLine {
  private static final DateTimeFormatter TIME_FORMAT =
      DateTimeFormatter.ofPattern("yyyy-MM-dd'T'HH:mm:ss.SSSSSS'Z'", Locale.ROOT)
          .withZone(ZoneOffset.UTC);
  private static final HexFormat HEX = HexFormat.of().withUpperCase();
  private static final int MAX_TEXT_BYTES = 512;

  /**
   * The fields that hold a key, if their type is bytes. A lock's or election's name is a prefix.
   */
  private static final List<String> KEY_FIELDS = List.of("key", "prefix", "name");

  /** The nested messages whose fields count as those of the request. */
  private static final Set<String> NESTED_FIELDS = Set.of("perm", "leader", "options");

  /** Written in hexadecimal, as etcdctl prints them. */
  private static final Set<String> ID_FIELDS = Set.of("ID", "lease", "memberID", "targetID");

  private static final Set<String> PLAIN_FIELDS =
      Set.of(
          "name",
          "user",
          "role",
          "permType",
          "no_password",
          "TTL",
          "revision",
          "start_revision",
          "isLearner",
          "action",
          "alarm",
          "version");

  private AuditLine() {}

  /** Returns a line that has the current time and the given fields. */
  static byte[] of(JsonText.Content fields) {
    String text =
        JsonText.object(json -> {
          json.name("time").value(TIME_FORMAT.format(Instant.now()));
          fields.writeTo(json);
        });
    return (text + "\n").getBytes(StandardCharsets.US_ASCII);
  }

  /** Writes a field, unless the text is empty. */
  static void writeText(JsonWriter json, String name, String text) throws IOException {
    if (!text.isEmpty()) {
      writeBytes(json, name, ByteString.copyFromUtf8(text));
    }
  }

  /**
   * Writes a field, and percent-encodes the bytes that are not plain in JSON. A truncated text ends
   * in {@code %...}, and is followed by a field with the hash of all its bytes.
   */
  static void writeBytes(JsonWriter json, String name, ByteString bytes) throws IOException {
    StringBuilder text = new StringBuilder();
    for (int i = 0; i < Math.min(bytes.size(), MAX_TEXT_BYTES); i++) {
      byte b = bytes.byteAt(i);
      if (b < ' ' || b > '~' || b == '%' || b == '"' || b == '\\') {
        text.append('%').append(HEX.toHexDigits(b));
      } else {
        text.append((char) b);
      }
    }
    if (bytes.size() <= MAX_TEXT_BYTES) {
      json.name(name).value(text.toString());
    } else {
      json.name(name).value(text + "%...");
      json.name(name + "_sha256")
          .value(Hashing.sha256().hashBytes(bytes.asReadOnlyByteBuffer()).toString());
    }
  }

  /** Writes the fields {@code keys} and {@code request} of any request but a transaction. */
  static void writeRequest(JsonWriter json, Message request) throws IOException {
    Map<String, Object> fields = new LinkedHashMap<>();
    Map<String, ByteString> bytes = new HashMap<>();
    collect(request, bytes, fields);
    ByteString rangeEnd = bytes.getOrDefault("range_end", ByteString.EMPTY);
    ByteString key =
        KEY_FIELDS.stream()
            .map(bytes::get)
            .filter(Objects::nonNull)
            .findFirst()
            .orElse(ByteString.EMPTY);
    if (!key.isEmpty() || !rangeEnd.isEmpty()) {
      json.name("keys").beginArray().beginObject();
      writeRange(json, key, rangeEnd);
      json.endObject().endArray();
    }
    if (fields.isEmpty()) {
      return;
    }
    json.name("request").beginObject();
    for (Map.Entry<String, Object> field : fields.entrySet()) {
      if (field.getValue() instanceof String text) {
        writeBytes(json, field.getKey(), ByteString.copyFromUtf8(text));
      } else {
        json.name(field.getKey()).jsonValue(field.getValue().toString());
      }
    }
    json.endObject();
  }

  static void writeRange(JsonWriter json, ByteString key, ByteString rangeEnd) throws IOException {
    writeBytes(json, "key", key);
    if (!rangeEnd.isEmpty()) {
      writeBytes(json, "range_end", rangeEnd);
    }
  }

  /**
   * Adds the bytes of a message, and its listed fields as strings or as the text of JSON values.
   */
  private static void collect(
      Message message, Map<String, ByteString> bytes, Map<String, Object> fields) {
    for (FieldDescriptor field : message.getDescriptorForType().getFields()) {
      String name = field.getName();
      Object value = message.getField(field);
      if (name.equals("peerURLs") && value instanceof List<?> urls) {
        // The part before an @ may be a password.
        List<String> hosts =
            urls.stream()
                .map(String::valueOf)
                .map(url -> url.substring(url.lastIndexOf('@') + 1))
                .toList();
        fields.put(name, String.join(",", hosts));
      } else if (value instanceof EnumValueDescriptor constant) {
        if (PLAIN_FIELDS.contains(name)) {
          fields.put(name, constant.getName());
        }
      } else if (!field.isRepeated() && message.hasField(field)) {
        if (value instanceof ByteString key) {
          bytes.put(name, key);
        } else if (value instanceof Message nested) {
          if (NESTED_FIELDS.contains(name)) {
            collect(nested, bytes, fields);
          }
        } else if (ID_FIELDS.contains(name) && value instanceof Long id) {
          fields.put(name, Long.toHexString(id));
        } else if (PLAIN_FIELDS.contains(name)) {
          fields.put(name, value);
        }
      }
    }
  }

  /**
   * Writes what a change did, from the first two fields of its response. The remainder may be
   * large, and is not parsed.
   */
  static void writeResponse(JsonWriter json, Message request, ByteString response)
      throws IOException {
    CodedInputStream in = response.newCodedInput();
    if (in.readTag() != ((1 << 3) | WireFormat.WIRETYPE_LENGTH_DELIMITED)) {
      return;
    }
    long revision = ResponseHeader.parseFrom(in.readBytes()).getRevision();
    if (revision != 0) {
      json.name("revision").value(revision);
    }
    long second = in.readTag() == ((2 << 3) | WireFormat.WIRETYPE_VARINT) ? in.readInt64() : 0;
    if (request instanceof TxnRequest) {
      json.name("succeeded").value(second != 0);
    } else if (request instanceof DeleteRangeRequest) {
      json.name("deleted").value(second);
    } else if (request instanceof LeaseGrantRequest) {
      json.name("lease").value(Long.toHexString(second));
    } else if (request instanceof MemberAddRequest) {
      long id = MemberAddResponse.parseFrom(response).getMember().getID();
      json.name("member").value(Long.toHexString(id));
    }
  }
}
