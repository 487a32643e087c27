package io.tidemark.statemachine.auth;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.MessageLite;
import com.google.protobuf.Parser;
import io.tidemark.api.authpb.Permission;
import io.tidemark.api.authpb.Role;
import io.tidemark.api.authpb.User;
import io.tidemark.api.authpb.UserAddOptions;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.AuthRoleAddRequest;
import io.tidemark.api.etcdserverpb.AuthRoleDeleteRequest;
import io.tidemark.api.etcdserverpb.AuthRoleGrantPermissionRequest;
import io.tidemark.api.etcdserverpb.AuthRoleRevokePermissionRequest;
import io.tidemark.api.etcdserverpb.AuthUserAddRequest;
import io.tidemark.api.etcdserverpb.AuthUserChangePasswordRequest;
import io.tidemark.api.etcdserverpb.AuthUserDeleteRequest;
import io.tidemark.api.etcdserverpb.AuthUserGrantRoleRequest;
import io.tidemark.api.etcdserverpb.AuthUserRevokeRoleRequest;
import io.tidemark.api.logpb.IssueTokenRequest;
import io.tidemark.api.logpb.StandbyCommand;
import io.tidemark.common.log.LogPosition;
import io.tidemark.mvcc.WriteTxn;
import io.tidemark.mvcc.model.KeyRange;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Applies the auth commands of one log entry: writes users and roles to the store's AUTH table,
 * builds the next {@link AuthState} and queues {@link TokenListener} notifications. Each command's
 * method returns an error, checked in etcd's order, or empty on success. The caller is responsible
 * for authorization.
 *
 * <p>Confined to the apply thread.
 */
public final class AuthApplier {

  private final WriteTxn txn;
  private final long term;
  private final long index;
  private final AuthState initialState;
  private final List<Consumer<TokenListener>> tokenEvents = new ArrayList<>();
  private AuthState state;
  private String lastToken = "";

  /**
   * Creates an applier for one entry.
   *
   * @param index the entry's log index, which becomes the suffix of issued tokens
   * @param state the auth state before the entry
   */
  public AuthApplier(WriteTxn txn, long term, long index, AuthState state) {
    this.txn = txn;
    this.term = term;
    this.index = index;
    this.initialState = state;
    this.state = state;
  }

  /** Returns the auth state after the changes applied so far. */
  public AuthState state() {
    return state;
  }

  /** Returns the token issued by the last {@link #issueToken}. */
  public String lastToken() {
    return lastToken;
  }

  /**
   * Makes the log entry's auth changes visible to other threads, and reports the tokens that it
   * issued or invalidated. Must be called just before the entry's transaction commits.
   */
  public void publish(AuthStore authStore) {
    if (state != initialState || !tokenEvents.isEmpty()) {
      authStore.publish(state == initialState ? state : state.withIndex(index), tokenEvents);
    }
  }

  public Optional<EtcdError> enable() {
    if (state.isEnabled()) {
      return Optional.empty();
    }
    if (state.user(AuthState.ROOT) == null) {
      return Optional.of(EtcdError.ROOT_USER_NOT_EXIST);
    }
    if (!state.hasRole(AuthState.ROOT, AuthState.ROOT)) {
      return Optional.of(EtcdError.ROOT_ROLE_NOT_EXIST);
    }
    state = state.withStatus(true, state.revision());
    AuthSchema.putStatus(txn, state);
    return Optional.empty();
  }

  public Optional<EtcdError> disable() {
    if (!state.isEnabled()) {
      return Optional.empty();
    }
    state = state.withStatus(false, state.revision());
    tokenEvents.add(listener -> listener.onTokensInvalidated(user -> true));
    return bumpRevision();
  }

  public Optional<EtcdError> userAdd(AuthUserAddRequest request) {
    if (request.getName().isEmpty()) {
      return Optional.of(EtcdError.USER_EMPTY);
    }
    if (state.user(request.getName()) != null) {
      return Optional.of(EtcdError.USER_ALREADY_EXIST);
    }
    boolean noPassword = request.getOptions().getNoPassword();
    ByteString hash = noPassword ? ByteString.EMPTY : decodeHash(request.getHashedPassword());
    if (hash == null) {
      return Optional.of(EtcdError.AUTH_FAILED);
    }
    put(
        User.newBuilder()
            .setName(ByteString.copyFromUtf8(request.getName()))
            .setPassword(hash)
            .setOptions(UserAddOptions.newBuilder().setNoPassword(noPassword))
            .build());
    return bumpRevision();
  }

  public Optional<EtcdError> userDelete(AuthUserDeleteRequest request) {
    String name = request.getName();
    if (state.isEnabled() && name.equals(AuthState.ROOT)) {
      return Optional.of(EtcdError.INVALID_AUTH_MGMT);
    }
    if (state.user(name) == null) {
      return Optional.of(EtcdError.USER_NOT_FOUND);
    }
    state = state.withUser(name, null);
    AuthSchema.deleteUser(txn, name);
    tokenEvents.add(listener -> listener.onTokensInvalidated(name::equals));
    return bumpRevision();
  }

  public Optional<EtcdError> userChangePassword(AuthUserChangePasswordRequest request) {
    User user = state.user(request.getName());
    if (user == null) {
      return Optional.of(EtcdError.USER_NOT_FOUND);
    }
    ByteString hash =
        user.getOptions().getNoPassword()
            ? ByteString.EMPTY
            : decodeHash(request.getHashedPassword());
    if (hash == null) {
      return Optional.of(EtcdError.AUTH_FAILED);
    }
    put(user.toBuilder().setPassword(hash).build());
    tokenEvents.add(listener -> listener.onTokensInvalidated(request.getName()::equals));
    return bumpRevision();
  }

  public Optional<EtcdError> userGrantRole(AuthUserGrantRoleRequest request) {
    String role = request.getRole();
    User user = state.user(request.getUser());
    if (user == null) {
      return Optional.of(EtcdError.USER_NOT_FOUND);
    }
    // The root role is built in and can be granted without being added first.
    if (!role.equals(AuthState.ROOT) && state.role(role) == null) {
      return Optional.of(EtcdError.ROLE_NOT_FOUND);
    }
    if (user.getRolesList().contains(role)) {
      return Optional.empty();
    }
    List<String> roles = new ArrayList<>(user.getRolesList());
    roles.add(role);
    roles.sort(AuthState.NAME_ORDER);
    put(user.toBuilder().clearRoles().addAllRoles(roles).build());
    return bumpRevision();
  }

  public Optional<EtcdError> userRevokeRole(AuthUserRevokeRoleRequest request) {
    String name = request.getName();
    String role = request.getRole();
    if (state.isEnabled() && name.equals(AuthState.ROOT) && role.equals(AuthState.ROOT)) {
      return Optional.of(EtcdError.INVALID_AUTH_MGMT);
    }
    User user = state.user(name);
    if (user == null) {
      return Optional.of(EtcdError.USER_NOT_FOUND);
    }
    if (!user.getRolesList().contains(role)) {
      return Optional.of(EtcdError.ROLE_NOT_GRANTED);
    }
    put(withoutRole(user, role));
    return bumpRevision();
  }

  public Optional<EtcdError> roleAdd(AuthRoleAddRequest request) {
    String name = request.getName();
    if (name.isEmpty()) {
      return Optional.of(EtcdError.ROLE_EMPTY);
    }
    if (state.role(name) != null) {
      return Optional.of(EtcdError.ROLE_ALREADY_EXIST);
    }
    put(Role.newBuilder().setName(ByteString.copyFromUtf8(name)).build());
    return bumpRevision();
  }

  public Optional<EtcdError> roleDelete(AuthRoleDeleteRequest request) {
    String name = request.getRole();
    if (state.isEnabled() && name.equals(AuthState.ROOT)) {
      return Optional.of(EtcdError.INVALID_AUTH_MGMT);
    }
    if (state.role(name) == null) {
      return Optional.of(EtcdError.ROLE_NOT_FOUND);
    }
    for (User holder : state.usersWithRole(name)) {
      put(withoutRole(holder, name));
    }
    state = state.withRole(name, null);
    AuthSchema.deleteRole(txn, name);
    return bumpRevision();
  }

  public Optional<EtcdError> roleGrantPermission(AuthRoleGrantPermissionRequest request) {
    if (!request.hasPerm()) {
      return Optional.of(EtcdError.PERMISSION_NOT_GIVEN);
    }
    Permission requested = request.getPerm();
    boolean isValidRange =
        !requested.getKey().isEmpty()
            && !new KeyRange(requested.getKey(), requested.getRangeEnd()).isEmpty();
    if (!isValidRange) {
      return Optional.of(EtcdError.INVALID_AUTH_MGMT);
    }
    Role role = state.role(request.getName());
    if (role == null) {
      return Optional.of(EtcdError.ROLE_NOT_FOUND);
    }
    List<Permission> permissions = new ArrayList<>(role.getKeyPermissionList());
    permissions.removeIf(existing -> AuthSchema.PERMISSION_ORDER.compare(existing, requested) == 0);
    // Copy the bounds: they may be slices that would retain the whole log entry.
    permissions.add(
        requested.toBuilder()
            .setKey(ByteString.copyFrom(requested.getKey().asReadOnlyByteBuffer()))
            .setRangeEnd(ByteString.copyFrom(requested.getRangeEnd().asReadOnlyByteBuffer()))
            .build());
    permissions.sort(AuthSchema.PERMISSION_ORDER);
    put(role.toBuilder().clearKeyPermission().addAllKeyPermission(permissions).build());
    return bumpRevision();
  }

  public Optional<EtcdError> roleRevokePermission(AuthRoleRevokePermissionRequest request) {
    Role role = state.role(request.getRole());
    if (role == null) {
      return Optional.of(EtcdError.ROLE_NOT_FOUND);
    }
    List<Permission> permissions = new ArrayList<>(role.getKeyPermissionList());
    boolean removed =
        permissions.removeIf(permission ->
            permission.getKey().equals(request.getKey())
                && permission.getRangeEnd().equals(request.getRangeEnd()));
    if (!removed) {
      return Optional.of(EtcdError.PERMISSION_NOT_GRANTED);
    }
    put(role.toBuilder().clearKeyPermission().addAllKeyPermission(permissions).build());
    return bumpRevision();
  }

  public Optional<EtcdError> issueToken(IssueTokenRequest request) {
    if (!state.isEnabled()) {
      return Optional.of(EtcdError.AUTH_NOT_ENABLED);
    }
    if (request.getAuthRevision() != state.revision()) {
      return Optional.of(EtcdError.AUTH_OLD_REVISION);
    }
    User user = state.user(request.getUser());
    if (user == null || user.getOptions().getNoPassword()) {
      return Optional.of(EtcdError.AUTH_FAILED);
    }
    String issued = request.getTokenPrefix() + "." + index;
    lastToken = issued;
    tokenEvents.add(listener ->
        listener.onTokenIssued(issued, request.getUser(), new LogPosition(term, index)));
    return Optional.empty();
  }

  /**
   * Replaces all users and roles with those of another cluster. Returns false, and changes nothing,
   * if they are older than the current ones.
   */
  public boolean replace(StandbyCommand.Auth source) {
    // Enabling is the only change that keeps the revision.
    if (source.getRevision() < state.revision()
        || (source.getRevision() == state.revision() && state.isEnabled())) {
      return false;
    }
    AuthState before = state;
    replaceUsers(source.getUsersList());
    replaceRoles(source.getRolesList());
    AuthState after = state.withStatus(source.getEnabled(), source.getRevision());
    state = after;
    AuthSchema.putStatus(txn, after);
    tokenEvents.add(listener ->
        listener.onTokensInvalidated(name -> !AuthStore.keepsTokens(name, before, after)));
    return true;
  }

  private void replaceUsers(List<User> users) {
    Set<String> removed = new TreeSet<>(state.userNames());
    for (User user : users) {
      String name = user.getName().toStringUtf8();
      removed.remove(name);
      if (!user.equals(state.user(name))) {
        put(detach(user, User.parser()));
      }
    }
    for (String name : removed) {
      state = state.withUser(name, null);
      AuthSchema.deleteUser(txn, name);
    }
  }

  private void replaceRoles(List<Role> roles) {
    Set<String> removed = new TreeSet<>(state.roleNames());
    for (Role unsorted : roles) {
      Role role = AuthSchema.withSortedPermissions(unsorted);
      String name = role.getName().toStringUtf8();
      removed.remove(name);
      if (!role.equals(state.role(name))) {
        put(detach(role, Role.parser()));
      }
    }
    for (String name : removed) {
      state = state.withRole(name, null);
      AuthSchema.deleteRole(txn, name);
    }
  }

  /** Copies a message whose fields may be slices that would retain the whole log entry. */
  private static <T extends MessageLite> T detach(T message, Parser<T> parser) {
    try {
      return parser.parseFrom(message.toByteArray());
    } catch (InvalidProtocolBufferException e) {
      throw new IllegalStateException(e);
    }
  }

  private void put(User user) {
    state = state.withUser(user.getName().toStringUtf8(), user);
    AuthSchema.putUser(txn, user);
  }

  private void put(Role role) {
    state = state.withRole(role.getName().toStringUtf8(), role);
    AuthSchema.putRole(txn, role);
  }

  private Optional<EtcdError> bumpRevision() {
    state = state.withStatus(state.isEnabled(), state.revision() + 1);
    AuthSchema.putStatus(txn, state);
    return Optional.empty();
  }

  private static User withoutRole(User user, String role) {
    List<String> roles = new ArrayList<>(user.getRolesList());
    roles.remove(role);
    return user.toBuilder().clearRoles().addAllRoles(roles).build();
  }

  private static @Nullable ByteString decodeHash(String base64) {
    try {
      return ByteString.copyFrom(Base64.getDecoder().decode(base64));
    } catch (IllegalArgumentException e) {
      return null;
    }
  }
}
