package io.tidemark.backup;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.tidemark.api.authpb.Permission;
import io.tidemark.api.authpb.Role;
import io.tidemark.api.authpb.User;
import io.tidemark.backup.bbolt.CorruptFileException;
import io.tidemark.mvcc.BulkLoader;
import io.tidemark.mvcc.ReadView;
import io.tidemark.mvcc.model.SystemTable;
import io.tidemark.statemachine.auth.AuthSchema;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

/** Codecs for etcd's three auth buckets. Users and roles are stored as etcd's protobuf messages. */
final class AuthBuckets {
  private AuthBuckets() {}

  /** The rows of users and roles have etcd's format, and a prefix before the name. */
  private static void exportRows(ReadView view, ByteString prefix, BucketCodec.EntrySink entrySink)
      throws IOException {
    BucketCodec.scan(
        view,
        SystemTable.AUTH,
        (key, row) -> {
          if (key.startsWith(prefix)) {
            entrySink.put(key.substring(prefix.size()), row);
          }
        });
  }

  /**
   * Codec for the {@code auth} bucket: {@code authEnabled} (1 byte) and {@code authRevision} (8
   * bytes).
   */
  static final class Status implements BucketCodec {
    private static final ByteString ENABLED = ByteString.copyFromUtf8("authEnabled");
    private static final ByteString REVISION = ByteString.copyFromUtf8("authRevision");
    private boolean enabled;
    private long revision = 1;

    @Override
    public String name() {
      return "auth";
    }

    @Override
    public void export(ReadView view, EntrySink entrySink) throws IOException {
      ByteString row =
          Objects.requireNonNullElse(
              view.tableGet(SystemTable.AUTH, AuthSchema.STATUS_KEY),
              AuthSchema.encodeStatus(false, 1));
      entrySink.put(ENABLED, row.substring(0, 1));
      entrySink.put(REVISION, row.substring(1));
    }

    @Override
    public void restore(ByteString key, ByteString value, BulkLoader loader)
        throws CorruptFileException {
      if (key.equals(ENABLED) && value.size() == 1) {
        enabled = value.byteAt(0) == 1;
      } else if (key.equals(REVISION) && value.size() == Long.BYTES) {
        revision = Math.max(1, value.asReadOnlyByteBuffer().getLong());
      } else {
        throw new CorruptFileException("malformed entry in the auth bucket");
      }
      loader.tablePut(
          SystemTable.AUTH, AuthSchema.STATUS_KEY, AuthSchema.encodeStatus(enabled, revision));
    }
  }

  /** Codec for the {@code authUsers} bucket, which maps names to {@link User} messages. */
  static final class Users implements BucketCodec {
    @Override
    public String name() {
      return "authUsers";
    }

    @Override
    public void export(ReadView view, EntrySink entrySink) throws IOException {
      exportRows(view, AuthSchema.userKey(ByteString.EMPTY), entrySink);
    }

    @Override
    public void restore(ByteString key, ByteString value, BulkLoader loader)
        throws CorruptFileException {
      try {
        loader.tablePut(
            SystemTable.AUTH, AuthSchema.userKey(key), User.parseFrom(value).toByteString());
      } catch (InvalidProtocolBufferException e) {
        throw new CorruptFileException("malformed user in the authUsers bucket");
      }
    }
  }

  /** Codec for the {@code authRoles} bucket, which maps names to {@link Role} messages. */
  static final class Roles implements BucketCodec {
    @Override
    public String name() {
      return "authRoles";
    }

    @Override
    public void export(ReadView view, EntrySink entrySink) throws IOException {
      exportRows(view, AuthSchema.roleKey(ByteString.EMPTY), entrySink);
    }

    @Override
    public void restore(ByteString key, ByteString value, BulkLoader loader)
        throws CorruptFileException {
      try {
        Role role = Role.parseFrom(value);
        List<Permission> sorted = new ArrayList<>(role.getKeyPermissionList());
        sorted.sort(AuthSchema.PERMISSION_ORDER);
        Role row = role.toBuilder().clearKeyPermission().addAllKeyPermission(sorted).build();
        loader.tablePut(SystemTable.AUTH, AuthSchema.roleKey(key), row.toByteString());
      } catch (InvalidProtocolBufferException e) {
        throw new CorruptFileException("malformed role in the authRoles bucket");
      }
    }
  }
}
