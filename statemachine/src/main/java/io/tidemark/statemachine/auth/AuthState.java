package io.tidemark.statemachine.auth;

import com.google.protobuf.ByteString;
import io.tidemark.api.authpb.Role;
import io.tidemark.api.authpb.User;
import io.tidemark.mvcc.model.KeyRangeSet;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * The users, the roles and the auth enabled flag as of one log index.
 *
 * <p>Immutable and thread-safe. Each role's merged permissions are computed on first use and
 * cached.
 */
public final class AuthState {
  /** The name of the root user and of the root role, which has all permissions. */
  public static final String ROOT = "root";

  /** Orders names by their UTF-8 bytes, as in etcd. */
  static final Comparator<String> NAME_ORDER =
      Comparator.comparing(
          ByteString::copyFromUtf8, ByteString.unsignedLexicographicalComparator());

  /** The state of a new cluster: auth disabled, revision 1, no users or roles. */
  static final AuthState INITIAL =
      new AuthState(-1, false, 1, NameMap.copyOf(Map.of()), NameMap.copyOf(Map.of()), 0);

  private final long index;
  private final boolean enabled;
  private final long revision;
  private final NameMap<User> users;
  private final NameMap<Role> roles;
  private final long memoryBytes;
  private final ConcurrentHashMap<String, RolePermissions> permissionCache =
      new ConcurrentHashMap<>();

  AuthState(
      long index,
      boolean enabled,
      long revision,
      NameMap<User> users,
      NameMap<Role> roles,
      long memoryBytes) {
    this.index = index;
    this.enabled = enabled;
    this.revision = revision;
    this.users = users;
    this.roles = roles;
    this.memoryBytes = memoryBytes;
  }

  AuthState withIndex(long newIndex) {
    return new AuthState(newIndex, enabled, revision, users, roles, memoryBytes);
  }

  /**
   * Returns the log index at which this state was published or loaded. A read view with a lower
   * applied index may be older than these permissions.
   */
  public long index() {
    return index;
  }

  /** Returns whether authentication is enabled. */
  public boolean isEnabled() {
    return enabled;
  }

  /**
   * Returns the auth revision, which starts at 1 and increases with each change to users, roles or
   * permissions.
   */
  public long revision() {
    return revision;
  }

  /** Returns the user, or null if it does not exist. */
  public @Nullable User user(String name) {
    return users.get(name);
  }

  /** Returns the role, or null if it does not exist. */
  public @Nullable Role role(String name) {
    return roles.get(name);
  }

  /** Returns all user names, sorted. */
  public List<String> userNames() {
    return users.names().sorted(NAME_ORDER).toList();
  }

  /** Returns all role names, sorted. */
  public List<String> roleNames() {
    return roles.names().sorted(NAME_ORDER).toList();
  }

  /**
   * Returns whether the user exists and has been granted the role. The role itself need not exist.
   */
  public boolean hasRole(String user, String role) {
    User found = users.get(user);
    return found != null && found.getRolesList().contains(role);
  }

  /**
   * Returns the keys that each of the user's roles may read, or write. The root role's implicit
   * full access is not included. Merging the roles for each user would take memory for users times
   * permissions.
   */
  List<KeyRangeSet> permittedKeys(User user, boolean writing) {
    List<KeyRangeSet> permitted = new ArrayList<>(user.getRolesCount());
    for (String name : user.getRolesList()) {
      RolePermissions permissions =
          permissionCache.computeIfAbsent(
              name,
              absent ->
                  RolePermissions.of(
                      Objects.requireNonNullElse(roles.get(absent), Role.getDefaultInstance())));
      permitted.add(writing ? permissions.write() : permissions.read());
    }
    return permitted;
  }

  /** Returns the estimated heap that the users and roles take, in bytes. */
  public long memoryBytes() {
    return memoryBytes;
  }

  List<User> usersWithRole(String role) {
    return users
        .names()
        .filter(name -> hasRole(name, role))
        .sorted(NAME_ORDER)
        .map(name -> Objects.requireNonNull(users.get(name)))
        .toList();
  }

  AuthState withStatus(boolean newEnabled, long newRevision) {
    return new AuthState(index, newEnabled, newRevision, users, roles, memoryBytes);
  }

  /** Adds or replaces a user, or removes it if {@code user} is null. */
  AuthState withUser(String name, @Nullable User user) {
    long bytes = memoryBytes + AuthMemory.of(user) - AuthMemory.of(users.get(name));
    return new AuthState(index, enabled, revision, users.with(name, user), roles, bytes);
  }

  /** Adds or replaces a role, or removes it if {@code role} is null. */
  AuthState withRole(String name, @Nullable Role role) {
    long bytes = memoryBytes + AuthMemory.of(role) - AuthMemory.of(roles.get(name));
    return new AuthState(index, enabled, revision, users, roles.with(name, role), bytes);
  }
}
