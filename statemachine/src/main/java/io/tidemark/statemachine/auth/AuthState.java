package io.tidemark.statemachine.auth;

import com.google.protobuf.ByteString;
import io.tidemark.api.authpb.Role;
import io.tidemark.api.authpb.User;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The users, the roles and the auth enabled flag as of one log index.
 *
 * <p>Immutable and thread-safe. Each user's merged permissions are computed on first use and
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
  static final AuthState INITIAL = new AuthState(-1, false, 1, Map.of(), Map.of());

  private final long index;
  private final boolean enabled;
  private final long revision;
  private final Map<String, User> users;
  private final Map<String, Role> roles;
  private final ConcurrentHashMap<String, UserPermissions> permissionCache =
      new ConcurrentHashMap<>();

  /** Creates a state that takes ownership of the maps. */
  AuthState(
      long index,
      boolean enabled,
      long revision,
      Map<String, User> users,
      Map<String, Role> roles) {
    this.index = index;
    this.enabled = enabled;
    this.revision = revision;
    this.users = users;
    this.roles = roles;
  }

  AuthState withIndex(long newIndex) {
    return new AuthState(newIndex, enabled, revision, users, roles);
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
    return users.keySet().stream().sorted(NAME_ORDER).toList();
  }

  /** Returns all role names, sorted. */
  public List<String> roleNames() {
    return roles.keySet().stream().sorted(NAME_ORDER).toList();
  }

  /**
   * Returns whether the user exists and has been granted the role. The role itself need not exist.
   */
  public boolean hasRole(String user, String role) {
    User found = users.get(user);
    return found != null && found.getRolesList().contains(role);
  }

  /**
   * Returns the union of the permissions of the user's roles. The root role's implicit full access
   * is not included.
   */
  UserPermissions permissionsOf(User user) {
    return permissionCache.computeIfAbsent(
        user.getName().toStringUtf8(),
        name ->
            UserPermissions.of(
                user.getRolesList().stream().map(roles::get).filter(Objects::nonNull).toList()));
  }

  List<User> usersWithRole(String role) {
    return userNames().stream().filter(name -> hasRole(name, role)).map(users::get).toList();
  }

  AuthState withStatus(boolean newEnabled, long newRevision) {
    return new AuthState(index, newEnabled, newRevision, users, roles);
  }

  AuthState withUser(User user) {
    return updateUsers(map -> map.put(user.getName().toStringUtf8(), user));
  }

  AuthState withoutUser(String name) {
    return updateUsers(map -> map.remove(name));
  }

  AuthState withRole(Role role) {
    return updateRoles(map -> map.put(role.getName().toStringUtf8(), role));
  }

  AuthState withoutRole(String name) {
    return updateRoles(map -> map.remove(name));
  }

  // Uses a TreeMap, whose copy takes linear time; copying a HashMap is slower if many names have
  // the same hash code.
  private AuthState updateUsers(Consumer<Map<String, User>> change) {
    Map<String, User> changed = new TreeMap<>(users);
    change.accept(changed);
    return new AuthState(index, enabled, revision, changed, roles);
  }

  private AuthState updateRoles(Consumer<Map<String, Role>> change) {
    Map<String, Role> changed = new TreeMap<>(roles);
    change.accept(changed);
    return new AuthState(index, enabled, revision, users, changed);
  }
}
