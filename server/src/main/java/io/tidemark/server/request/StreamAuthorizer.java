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
  private static final String DENIED = RpcStatus.inGoWords(EtcdError.PERMISSION_DENIED);

  private final Authorizer guard;
  private final Metadata credentials;
  private final Attributes attributes;

  /** Null until the credentials have been accepted with authentication enabled. */
  private volatile @Nullable String user;

  /**
   * Creates the authorizer of a call.
   *
   * @param headers the call's metadata, of which only the credentials are kept
   * @param attributes the attributes of its connection
   */
  public StreamAuthorizer(Authorizer guard, Metadata headers, Attributes attributes) {
    this.guard = guard;
    this.credentials = guard.credentials(headers);
    this.attributes = attributes;
  }

  /**
   * Checks the credentials and the permission for a new watcher.
   *
   * @return the reason to reject the create request, or null
   */
  public @Nullable EtcdError admit(KeyRange range) {
    AuthorizationResult admission = guard.admit(credentials, attributes, read(range));
    if (admission.refusal() == null && !admission.caller().isAnonymous()) {
      user = admission.caller().user();
    }
    return admission.refusal();
  }

  @Override
  public @Nullable String denialReason(KeyRange range) {
    String known = user;
    if (known == null) {
      return admit(range) == null ? null : DENIED;
    }
    AuthState state = guard.state();
    PermissionChecker permissions =
        new PermissionChecker(state, new AuthInfo(known, state.revision()), LeaseKeyLookup.NONE);
    return read(range).missing(permissions) == null ? null : DENIED;
  }

  private static RequiredPermission read(KeyRange range) {
    return permissions -> permissions.checkRead(range.key(), range.rangeEnd());
  }
}
