package io.tidemark.server.request;

import io.grpc.Attributes;
import io.grpc.Metadata;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.mvcc.model.KeyRange;
import io.tidemark.server.rpc.RpcStatus;
import io.tidemark.statemachine.auth.AuthInfo;
import io.tidemark.statemachine.auth.AuthState;
import io.tidemark.statemachine.auth.LeaseKeyLookup;
import io.tidemark.statemachine.auth.PermissionChecker;
import io.tidemark.watch.model.WatchAuthorizer;
import org.jspecify.annotations.Nullable;

/**
 * Authorizes the watchers of one streaming call for as long as it is open.
 *
 * <p>Creating a watcher needs valid credentials. Keeping it needs only that the user whom they
 * identified may still read the range: as in etcd, a token that expires or a password that changes
 * does not end an open watch. Thread-safe; nothing blocks.
 */
public final class StreamAuthorizer implements WatchAuthorizer {
  private static final String PERMISSION_DENIED_REASON =
      RpcStatus.toGoErrorString(EtcdError.PERMISSION_DENIED);

  private final Authorizer authorizer;
  private final Metadata credentials;
  private final Attributes attributes;

  /** Null until the credentials have been accepted with authentication enabled. */
  private volatile @Nullable String user;

  private volatile boolean needsLogin;

  /**
   * Creates the authorizer of a call.
   *
   * @param headers the call's metadata, of which only the credentials are kept
   * @param attributes the attributes of its connection
   */
  public StreamAuthorizer(Authorizer authorizer, Metadata headers, Attributes attributes) {
    this.authorizer = authorizer;
    this.credentials = authorizer.credentials(headers);
    this.attributes = attributes;
  }

  public Metadata credentials() {
    return credentials;
  }

  /**
   * Checks the credentials and the permission for a new watcher.
   *
   * @return the reason to reject the create request, or null
   */
  public @Nullable EtcdError authorizeCreate(KeyRange range) {
    AuthorizationResult authorization =
        authorizer.authorize(credentials, attributes, readPermission(range));
    if (authorization.rejection() == null && !authorization.authInfo().isAnonymous()) {
      user = authorization.authInfo().user();
    }
    return authorization.rejection();
  }

  @Override
  public @Nullable String denialReason(KeyRange range) {
    String knownUser = user;
    if (knownUser == null) {
      if (authorizeCreate(range) == null) {
        return null;
      }
      needsLogin = true;
      return PERMISSION_DENIED_REASON;
    }
    AuthState state = authorizer.authState();
    PermissionChecker permissionChecker =
        new PermissionChecker(
            state, new AuthInfo(knownUser, state.revision()), LeaseKeyLookup.NONE);
    return readPermission(range).check(permissionChecker) == null ? null : PERMISSION_DENIED_REASON;
  }

  /**
   * Returns whether a watcher was denied because the call began before authentication was enabled.
   * Its client may have a password, but can present a token only in a new call.
   */
  public boolean needsLogin() {
    return needsLogin;
  }

  @Override
  public String user() {
    String knownUser = user;
    return knownUser == null ? "" : knownUser;
  }

  private static RequiredPermission readPermission(KeyRange range) {
    return permissionChecker -> permissionChecker.checkRead(range.key(), range.rangeEnd());
  }
}
