package io.tidemark.backup;

import com.google.gson.stream.JsonWriter;
import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Parser;
import io.tidemark.api.authpb.Role;
import io.tidemark.api.authpb.User;
import io.tidemark.api.etcdserverpb.AlarmMember;
import io.tidemark.api.etcdserverpb.Member;
import io.tidemark.api.metadatapb.LeaseRecord;
import io.tidemark.backup.bbolt.CorruptFileException;
import io.tidemark.backup.bbolt.Value;
import io.tidemark.common.io.JsonText;
import io.tidemark.mvcc.BulkLoader;
import io.tidemark.mvcc.ReadView;
import io.tidemark.mvcc.model.SystemTable;
import io.tidemark.statemachine.auth.AuthSchema;
import io.tidemark.statemachine.cluster.ActiveAlarms;
import io.tidemark.statemachine.cluster.MemberTable;
import io.tidemark.statemachine.lease.Lease;
import io.tidemark.statemachine.lease.LeaseSchema;
import io.tidemark.statemachine.quota.PrefixQuota;
import io.tidemark.statemachine.quota.QuotaTable;
import io.tidemark.statemachine.stamp.RevisionStamp;
import io.tidemark.statemachine.stamp.StampTable;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.Predicate;

/**
 * The buckets of a snapshot file, and how each maps to the data in a store. The larger mappings are
 * in {@link KeyBucket}, {@link MetaBucket} and {@link StateBucket}.
 */
final class Buckets {
  static final String QUOTAS = "tidemark_quotas";
  private static final String REVISIONS = "tidemark_revisions";
  static final ByteString AUTH_ENABLED = ByteString.copyFromUtf8("authEnabled");
  static final ByteString AUTH_REVISION = ByteString.copyFromUtf8("authRevision");

  /** For the buckets that describe the old cluster, which a new one does not inherit. */
  private static final Restorer SKIP = (key, value, loader) -> {};

  // What has been restored from the file so far.
  private boolean authEnabled;
  private long authRevision = 1;

  private Buckets() {}

  /** Receives the entries of a bucket. Throws unchecked to end the export. */
  interface EntrySink extends BiConsumer<ByteString, ByteString> {
    /**
     * Returns the last key that an earlier export has delivered, or an empty one. The sink ignores
     * the entries up to it, so only a bucket that can be large needs to seek there.
     */
    ByteString lastKey();

    /** Returns whether the sink asks the values only for their sizes. */
    boolean isMeasuring();

    void put(ByteString key, Value value);

    @Override
    default void accept(ByteString key, ByteString value) {
      put(key, Value.of(value));
    }
  }

  /** Writes a bucket's entries in ascending key order, and the same ones on each call. */
  interface Exporter {
    void export(ReadView view, EntrySink sink);
  }

  /** Restores one entry of a bucket. */
  interface Restorer {
    void restore(ByteString key, ByteString value, BulkLoader loader) throws CorruptFileException;
  }

  /**
   * A bucket. A file gets all of etcd's, even if they are empty, and Tidemark's own only if it
   * needs them. etcd and its tools ignore a bucket that they do not know.
   */
  record Bucket(String name, Exporter exporter, Restorer restorer, Predicate<ReadView> isWritten) {
    Bucket(String name, Exporter exporter, Restorer restorer) {
      this(name, exporter, restorer, view -> true);
    }
  }

  /**
   * Returns the buckets for a single file, sorted by name.
   *
   * @param throttle called repeatedly during an export; may sleep to limit the rate or throw to
   *     abort
   * @param forReplay whether to include the {@link StateBucket}
   */
  static List<Bucket> of(Runnable throttle, boolean forReplay) {
    Buckets file = new Buckets();
    List<Bucket> buckets = new ArrayList<>();
    Collections.addAll(
        buckets,
        new Bucket("alarm", Buckets::exportAlarms, SKIP),
        new Bucket("auth", Buckets::exportAuthStatus, file::restoreAuthStatus),
        new Bucket(
            "authRoles", authRows(AuthSchema.roleKey(ByteString.EMPTY)), Buckets::restoreRole),
        new Bucket(
            "authUsers", authRows(AuthSchema.userKey(ByteString.EMPTY)), Buckets::restoreUser),
        new Bucket("cluster", (view, sink) -> {}, SKIP),
        new Bucket(
            KeyBucket.NAME,
            (view, sink) -> KeyBucket.export(view, sink, throttle),
            KeyBucket::restore),
        new Bucket("lease", Buckets::exportLeases, Buckets::restoreLease),
        new Bucket("members", Buckets::exportMembers, SKIP),
        new Bucket("members_removed", (view, sink) -> {}, SKIP),
        new Bucket(MetaBucket.NAME, MetaBucket::export, SKIP),
        new Bucket(
            QUOTAS,
            (view, sink) -> view.tableScan(SystemTable.QUOTA, sink),
            Buckets::restoreQuota,
            view -> !QuotaTable.read(view).isEmpty()),
        new Bucket(
            REVISIONS,
            Buckets::exportStamps,
            Buckets::restoreStamp,
            view -> StampTable.ceiling(view, 0) != null));
    if (forReplay) {
      buckets.add(new Bucket(StateBucket.NAME, StateBucket::export, StateBucket::restore));
    }
    return buckets;
  }

  /** The keys are serialized {@link AlarmMember} messages, and the values are empty. */
  private static void exportAlarms(ReadView view, EntrySink sink) {
    ActiveAlarms.load(view).all().stream()
        .map(AlarmMember::toByteString)
        .sorted(ByteString.unsignedLexicographicalComparator())
        .forEach(alarm -> sink.accept(alarm, ByteString.EMPTY));
  }

  /** The entries are {@code authEnabled} (1 byte) and {@code authRevision} (8 bytes). */
  private static void exportAuthStatus(ReadView view, EntrySink sink) {
    ByteString row =
        Objects.requireNonNullElse(
            view.tableGet(SystemTable.AUTH, AuthSchema.STATUS_KEY),
            AuthSchema.encodeStatus(false, 1));
    sink.accept(AUTH_ENABLED, row.substring(0, 1));
    sink.accept(AUTH_REVISION, row.substring(1));
  }

  private void restoreAuthStatus(ByteString key, ByteString value, BulkLoader loader)
      throws CorruptFileException {
    if (key.equals(AUTH_ENABLED) && value.size() == 1) {
      authEnabled = value.byteAt(0) == 1;
    } else if (key.equals(AUTH_REVISION) && value.size() == Long.BYTES) {
      authRevision = Math.max(1, value.asReadOnlyByteBuffer().getLong());
    } else {
      throw new CorruptFileException("malformed entry in the auth bucket");
    }
    loader.tablePut(
        SystemTable.AUTH,
        AuthSchema.STATUS_KEY,
        AuthSchema.encodeStatus(authEnabled, authRevision));
  }

  /** The rows of users and roles are etcd's messages, and have a prefix before the name. */
  private static Exporter authRows(ByteString prefix) {
    return (view, sink) ->
        view.tableScan(
            SystemTable.AUTH,
            (key, row) -> {
              if (key.startsWith(prefix)) {
                sink.accept(key.substring(prefix.size()), row);
              }
            });
  }

  private static void restoreUser(ByteString key, ByteString value, BulkLoader loader)
      throws CorruptFileException {
    User user = parse(User.parser(), value, "user in the authUsers bucket");
    loader.tablePut(SystemTable.AUTH, AuthSchema.userKey(key), user.toByteString());
  }

  private static void restoreRole(ByteString key, ByteString value, BulkLoader loader)
      throws CorruptFileException {
    Role role = parse(Role.parser(), value, "role in the authRoles bucket");
    loader.tablePut(
        SystemTable.AUTH,
        AuthSchema.roleKey(key),
        AuthSchema.withSortedPermissions(role).toByteString());
  }

  /**
   * The key is the lease ID (8 bytes). The value has the ID (field 1), the granted TTL (field 2)
   * and, as in etcd, the remaining TTL of a checkpoint (field 3), both in seconds.
   */
  private static void exportLeases(ReadView view, EntrySink sink) {
    view.tableScanFrom(
        SystemTable.LEASE,
        sink.lastKey(),
        (key, row) -> {
          Lease lease = LeaseSchema.decodeLease(row);
          sink.accept(
              key,
              LeaseRecord.newBuilder()
                  .setId(LeaseSchema.decodeId(key))
                  .setTtl(lease.ttlSeconds())
                  .setRemainingTtl(lease.isShortened() ? (lease.remainingMillis() + 999) / 1000 : 0)
                  .build()
                  .toByteString());
          return true;
        });
  }

  private static void restoreLease(ByteString key, ByteString value, BulkLoader loader)
      throws CorruptFileException {
    LeaseRecord parsed = parse(LeaseRecord.parser(), value, "lease in the lease bucket");
    if (!key.equals(LeaseSchema.encodeId(parsed.getId())) || parsed.getTtl() <= 0) {
      throw new CorruptFileException("malformed lease in the lease bucket");
    }
    long remaining = parsed.getRemainingTtl();
    boolean shortened = remaining > 0 && remaining < parsed.getTtl();
    Lease lease = new Lease(parsed.getTtl(), 0, shortened ? remaining * 1000 : Lease.NO_CHECKPOINT);
    loader.tablePut(SystemTable.LEASE, key, LeaseSchema.encodeLease(lease));
  }

  /**
   * Maps hexadecimal member IDs to JSON. This only documents which cluster a backup came from; the
   * members of a restored cluster come from {@code --initial-cluster}.
   */
  private static void exportMembers(ReadView view, EntrySink sink) {
    Map<String, String> rows = new TreeMap<>();
    for (Member member : MemberTable.members(view)) {
      rows.put(
          Long.toHexString(member.getID()), JsonText.object(json -> writeFields(json, member)));
    }
    rows.forEach(
        (id, json) -> sink.accept(ByteString.copyFromUtf8(id), ByteString.copyFromUtf8(json)));
  }

  private static void writeFields(JsonWriter json, Member member) throws IOException {
    json.name("id").jsonValue(Long.toUnsignedString(member.getID()));
    JsonText.writeStrings(json.name("peerURLs"), member.getPeerURLsList());
    if (member.getIsLearner()) {
      json.name("isLearner").value(true);
    }
    if (!member.getName().isEmpty()) {
      json.name("name").value(member.getName());
    }
    if (member.getClientURLsCount() > 0) {
      JsonText.writeStrings(json.name("clientURLs"), member.getClientURLsList());
    }
  }

  private static void restoreQuota(ByteString key, ByteString value, BulkLoader loader)
      throws CorruptFileException {
    PrefixQuota quota;
    try {
      quota = PrefixQuota.decode(key, value);
    } catch (IllegalArgumentException e) {
      throw new CorruptFileException("malformed entry in the " + QUOTAS + " bucket");
    }
    loader.tablePut(SystemTable.QUOTA, quota.prefix(), quota.restored().encode());
  }

  private static void exportStamps(ReadView view, EntrySink sink) {
    StampTable.forEach(
        view,
        sink.lastKey().isEmpty() ? 0 : sink.lastKey().asReadOnlyByteBuffer().getLong(),
        stamp -> {
          sink.accept(stamp.key(), stamp.value());
          return true;
        });
  }

  private static void restoreStamp(ByteString key, ByteString value, BulkLoader loader)
      throws CorruptFileException {
    RevisionStamp stamp;
    try {
      stamp = RevisionStamp.decode(key, value);
    } catch (IllegalArgumentException e) {
      throw new CorruptFileException("malformed entry in the " + REVISIONS + " bucket");
    }
    // etcd does not compact this bucket, and a restore can raise the compact revision.
    if (stamp.last() >= loader.compactRevision()) {
      loader.tablePut(SystemTable.REVISION, stamp.key(), stamp.value());
    }
  }

  static <T> T parse(Parser<T> parser, ByteString value, String what) throws CorruptFileException {
    try {
      return parser.parseFrom(value);
    } catch (InvalidProtocolBufferException e) {
      throw new CorruptFileException("malformed " + what);
    }
  }
}
