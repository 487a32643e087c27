package io.tidemark.backup;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.UnsafeByteOperations;
import io.tidemark.api.authpb.Permission;
import io.tidemark.api.authpb.Role;
import io.tidemark.api.authpb.User;
import io.tidemark.backup.bbolt.CorruptFileException;
import io.tidemark.mvcc.BulkLoader;
import io.tidemark.mvcc.ReadView;
import io.tidemark.mvcc.model.SystemTable;
import io.tidemark.statemachine.auth.AuthSchema;
import io.tidemark.statemachine.auth.AuthState;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

/** Codecs for etcd's three auth buckets. Users and roles are stored as etcd's protobuf messages. */
final class AuthBuckets {
  private AuthBuckets() {}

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
      AuthState state = AuthSchema.load(view);
      entrySink.put(ENABLED, ByteString.copyFrom(new byte[] {(byte) (state.isEnabled() ? 1 : 0)}));
      byte[] number = new byte[Long.BYTES];
      ByteBuffer.wrap(number).putLong(state.revision());
      entrySink.put(REVISION, UnsafeByteOperations.unsafeWrap(number));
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
      AuthState state = AuthSchema.load(view);
      for (String name : state.userNames()) {
        User user = Objects.requireNonNull(state.user(name));
        entrySink.put(user.getName(), user.toByteString());
      }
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
      AuthState state = AuthSchema.load(view);
      for (String name : state.roleNames()) {
        Role role = Objects.requireNonNull(state.role(name));
        entrySink.put(role.getName(), role.toByteString());
      }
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
