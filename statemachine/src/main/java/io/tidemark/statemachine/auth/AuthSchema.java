package io.tidemark.statemachine.auth;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.UnsafeByteOperations;
import io.tidemark.api.authpb.Permission;
import io.tidemark.api.authpb.Role;
import io.tidemark.api.authpb.User;
import io.tidemark.mvcc.ReadView;
import io.tidemark.mvcc.WriteTxn;
import io.tidemark.mvcc.model.SystemTable;
import java.nio.ByteBuffer;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Encodes users, roles and the auth status as rows of the AUTH table. See docs/internals/format.md.
 */
public final class AuthSchema {
  /** The sort order of a role's permissions. */
  public static final Comparator<Permission> PERMISSION_ORDER =
      Comparator.comparing(Permission::getKey, ByteString.unsignedLexicographicalComparator())
          .thenComparing(Permission::getRangeEnd, ByteString.unsignedLexicographicalComparator());

  private static final byte STATUS = 0;
  private static final byte USER = 1;
  private static final byte ROLE = 2;

  /** The key of the row that holds the enabled flag and the auth revision. */
  public static final ByteString STATUS_KEY = ByteString.copyFrom(new byte[] {STATUS});

  private static final int STATUS_BYTES = 1 + Long.BYTES;

  private AuthSchema() {}

  /** Loads the auth state from a view. Blocks on disk I/O. */
  public static AuthState load(ReadView view) {
    Loader loader = new Loader();
    view.tableScan(SystemTable.AUTH, loader::addRow);
    return new AuthState(
        view.applied().index(),
        loader.enabled,
        loader.revision,
        NameMap.copyOf(loader.users),
        NameMap.copyOf(loader.roles),
        loader.users.values().stream().mapToLong(AuthMemory::of).sum()
            + loader.roles.values().stream().mapToLong(AuthMemory::of).sum());
  }

  static void putStatus(WriteTxn txn, AuthState state) {
    txn.tablePut(SystemTable.AUTH, STATUS_KEY, encodeStatus(state.isEnabled(), state.revision()));
  }

  /** Encodes the status row: the enabled flag (1 byte) and the auth revision (8 bytes). */
  public static ByteString encodeStatus(boolean enabled, long revision) {
    byte[] row = new byte[STATUS_BYTES];
    ByteBuffer.wrap(row).put((byte) (enabled ? 1 : 0)).putLong(revision);
    return UnsafeByteOperations.unsafeWrap(row);
  }

  /** Returns the key of a user's row, whose value is the serialized user. */
  public static ByteString userKey(ByteString name) {
    return key(USER, name);
  }

  /**
   * Returns the key of a role's row, whose value is the serialized role with sorted permissions.
   */
  public static ByteString roleKey(ByteString name) {
    return key(ROLE, name);
  }

  /** Returns a role of another cluster as it is stored. */
  public static Role withSortedPermissions(Role role) {
    List<Permission> sorted =
        role.getKeyPermissionList().stream().sorted(PERMISSION_ORDER).toList();
    return role.toBuilder().clearKeyPermission().addAllKeyPermission(sorted).build();
  }

  static void putUser(WriteTxn txn, User user) {
    txn.tablePut(SystemTable.AUTH, key(USER, user.getName()), user.toByteString());
  }

  static void deleteUser(WriteTxn txn, String name) {
    txn.tableDelete(SystemTable.AUTH, key(USER, ByteString.copyFromUtf8(name)));
  }

  static void putRole(WriteTxn txn, Role role) {
    txn.tablePut(SystemTable.AUTH, key(ROLE, role.getName()), role.toByteString());
  }

  static void deleteRole(WriteTxn txn, String name) {
    txn.tableDelete(SystemTable.AUTH, key(ROLE, ByteString.copyFromUtf8(name)));
  }

  private static ByteString key(byte kind, ByteString name) {
    return ByteString.copyFrom(new byte[] {kind}).concat(name);
  }

  private static final class Loader {
    private final Map<String, User> users = new TreeMap<>();
    private final Map<String, Role> roles = new TreeMap<>();
    private boolean enabled = AuthState.INITIAL.isEnabled();
    private long revision = AuthState.INITIAL.revision();

    void addRow(ByteString key, ByteString value) {
      try {
        switch (key.isEmpty() ? -1 : key.byteAt(0)) {
          case STATUS -> {
            ByteBuffer row = value.asReadOnlyByteBuffer();
            enabled = row.get() == 1;
            revision = row.getLong();
          }
          case USER -> users.put(key.substring(1).toStringUtf8(), User.parseFrom(value));
          case ROLE -> roles.put(key.substring(1).toStringUtf8(), Role.parseFrom(value));
          default -> throw new IllegalStateException("unknown row in the AUTH table");
        }
      } catch (InvalidProtocolBufferException e) {
        throw new IllegalStateException("unreadable row in the AUTH table", e);
      }
    }
  }
}
