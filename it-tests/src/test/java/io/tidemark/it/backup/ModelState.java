package io.tidemark.it.backup;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnknownFieldSet;
import io.tidemark.api.authpb.Role;
import io.tidemark.api.authpb.User;
import io.tidemark.api.mvccpb.KeyValue;
import io.tidemark.backup.bbolt.BboltReader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BiPredicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The state of a cluster in plain maps. It shares no code with the state machine. */
final class ModelState {
  private static final int CHECKSUM_BYTES = 32;
  private static final int LEASE_TTL_FIELD = 2;

  record Value(ByteString bytes, long createRevision, long modRevision, long version, long lease) {}

  long revision = 1;
  long compactRevision;
  boolean authEnabled;
  final Map<String, Value> keys = new TreeMap<>();
  final Map<Long, Long> leaseTtls = new TreeMap<>();
  final Map<String, Set<String>> userRoles = new TreeMap<>();
  final Map<String, Set<String>> roleKeys = new TreeMap<>();

  /** Writes keys in one revision. */
  void put(List<String> names, ByteString bytes, long lease) {
    revision++;
    for (String name : names) {
      Value old = keys.getOrDefault(name, new Value(bytes, revision, 0, 0, 0));
      keys.put(name, new Value(bytes, old.createRevision(), revision, old.version() + 1, lease));
    }
  }

  /** Deletes the matching keys in one revision, if there are any. */
  void delete(BiPredicate<String, Value> filter) {
    if (keys.entrySet().removeIf(key -> filter.test(key.getKey(), key.getValue()))) {
      revision++;
    }
  }

  /** Reads a snapshot file in etcd's format. */
  static ModelState read(Path file) throws IOException {
    ModelState state = new ModelState();
    try (BboltReader reader = BboltReader.open(file, Files.size(file) - CHECKSUM_BYTES)) {
      reader.forEachEntry("key", state::readVersion);
      reader.forEachEntry(
          "meta",
          (key, value) -> {
            if (key.toStringUtf8().equals("finishedCompactRev")) {
              state.compactRevision = firstLong(value);
            }
          });
      reader.forEachEntry(
          "auth",
          (key, value) ->
              state.authEnabled |=
                  key.toStringUtf8().equals("authEnabled") && value.byteAt(0) == 1);
      reader.forEachEntry(
          "lease",
          (key, value) ->
              state.leaseTtls.put(
                  firstLong(key),
                  UnknownFieldSet.parseFrom(value)
                      .getField(LEASE_TTL_FIELD)
                      .getVarintList()
                      .get(0)));
      reader.forEachEntry(
          "authUsers",
          (key, value) ->
              state.userRoles.put(
                  key.toStringUtf8(), new TreeSet<>(User.parseFrom(value).getRolesList())));
      reader.forEachEntry(
          "authRoles",
          (key, value) ->
              state.roleKeys.put(
                  key.toStringUtf8(),
                  Role.parseFrom(value).getKeyPermissionList().stream()
                      .map(permission -> permission.getKey().toStringUtf8())
                      .collect(Collectors.toSet())));
    }
    return state;
  }

  /** The key of a tombstone has a suffix. An entry without a value only records its revision. */
  private void readVersion(ByteString key, ByteString value) throws IOException {
    revision = firstLong(key);
    KeyValue kv = KeyValue.parseFrom(value.toByteArray());
    if (key.size() > 2 * Long.BYTES + 1) {
      keys.remove(kv.getKey().toStringUtf8());
    } else if (!value.isEmpty()) {
      keys.put(
          kv.getKey().toStringUtf8(),
          new Value(
              kv.getValue(),
              kv.getCreateRevision(),
              kv.getModRevision(),
              kv.getVersion(),
              kv.getLease()));
    }
  }

  private static long firstLong(ByteString bytes) {
    return bytes.asReadOnlyByteBuffer().getLong();
  }

  /**
   * Describes the first few differences from another state. The list is empty if they are equal.
   */
  List<String> differences(ModelState actual) {
    Map<String, Object> ours = parts();
    Map<String, Object> theirs = actual.parts();
    return Stream.concat(ours.keySet().stream(), theirs.keySet().stream())
        .filter(name -> !Objects.equals(ours.get(name), theirs.get(name)))
        .distinct()
        .limit(5)
        .map(name -> name + ": expected " + ours.get(name) + " but was " + theirs.get(name))
        .toList();
  }

  private Map<String, Object> parts() {
    Map<String, Object> parts = new TreeMap<>(keys);
    parts.putAll(
        Map.of(
            "(revision)", revision,
            "(compact revision)", compactRevision,
            "(auth enabled)", authEnabled,
            "(leases)", leaseTtls,
            "(users)", userRoles,
            "(roles)", roleKeys));
    return parts;
  }
}
