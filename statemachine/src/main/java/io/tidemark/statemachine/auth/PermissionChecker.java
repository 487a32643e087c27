package io.tidemark.statemachine.auth;

import com.google.protobuf.ByteString;
import io.tidemark.api.authpb.User;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.Compare;
import io.tidemark.api.etcdserverpb.DeleteRangeRequest;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.api.etcdserverpb.RangeRequest;
import io.tidemark.api.etcdserverpb.RequestOp;
import io.tidemark.api.etcdserverpb.TxnRequest;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Whether one caller may do something under one state. Each method gives the reason why not, in
 * etcd's order (contract section 2.14), or null. Any one thread.
 *
 * <p>Nobody needs a right while the state isn't enabled. A right on keys also needs credentials
 * accepted under this very state; the root role needs only to be held now.
 */
public final class PermissionChecker {
  private final AuthState state;
  private final AuthInfo authInfo;
  private final LeaseKeyLookup leaseKeys;

  /** Leases whose keys the caller may write. A Txn may name one lease in thousands of puts. */
  private final Set<Long> writableLeases = new TreeSet<>();

  public PermissionChecker(AuthState state, AuthInfo authInfo, LeaseKeyLookup leaseKeys) {
    this.state = state;
    this.authInfo = authInfo;
    this.leaseKeys = leaseKeys;
  }

  /** Any user will do. */
  public @Nullable EtcdError checkAuthenticated() {
    return state.isEnabled() && authInfo.isAnonymous() ? EtcdError.USER_EMPTY : null;
  }

  /** Only the root role will do. */
  public @Nullable EtcdError checkAdmin() {
    if (!state.isEnabled()) {
      return null;
    }
    if (authInfo.isAnonymous()) {
      return EtcdError.USER_EMPTY;
    }
    return isRoot() ? null : EtcdError.PERMISSION_DENIED;
  }

  /** The root role, or being that user. */
  public @Nullable EtcdError checkUserGet(String name) {
    return authInfo.user().equals(name) && !authInfo.isAnonymous() ? null : checkAdmin();
  }

  /** The root role, or holding that role. */
  public @Nullable EtcdError checkRoleGet(String name) {
    return state.hasRole(authInfo.user(), name) ? null : checkAdmin();
  }

  /** Reading the keys of a range; the range's end as the request has it. */
  public @Nullable EtcdError checkRead(ByteString key, ByteString rangeEnd) {
    return checkKeyRange(key, rangeEnd, false);
  }

  /** Writing or deleting the keys of a range; the range's end as the request has it. */
  public @Nullable EtcdError checkWrite(ByteString key, ByteString rangeEnd) {
    return checkKeyRange(key, rangeEnd, true);
  }

  public @Nullable EtcdError checkRange(RangeRequest request) {
    return checkRead(request.getKey(), request.getRangeEnd());
  }

  /** Also writing each key that hangs on the lease already: it would live and die by this one. */
  public @Nullable EtcdError checkPut(PutRequest request) {
    EtcdError error = checkWrite(request.getKey(), ByteString.EMPTY);
    long lease = request.getLease();
    if (error == null && lease != 0 && !writableLeases.contains(lease)) {
      error = checkAttachedKeys(lease, true);
      if (error == null) {
        writableLeases.add(lease);
      }
    }
    if (error == null && request.getPrevKv()) {
      error = checkRead(request.getKey(), ByteString.EMPTY);
    }
    return error;
  }

  public @Nullable EtcdError checkDeleteRange(DeleteRangeRequest request) {
    EtcdError error = checkWrite(request.getKey(), request.getRangeEnd());
    if (error == null && request.getPrevKv()) {
      error = checkRead(request.getKey(), request.getRangeEnd());
    }
    return error;
  }

  /**
   * All that it compares and all that either branch may do, at every depth. One that does nothing
   * still needs some user: it may be large, and stand in the log.
   */
  public @Nullable EtcdError checkTxn(TxnRequest request) {
    EtcdError authError = checkAuthenticated();
    if (authError != null) {
      return authError;
    }
    for (Compare compare : request.getCompareList()) {
      EtcdError error = checkRead(compare.getKey(), compare.getRangeEnd());
      if (error != null) {
        return error;
      }
    }
    EtcdError error = checkOperations(request.getSuccessList());
    return error != null ? error : checkOperations(request.getFailureList());
  }

  /** Seeing which keys hang on a lease. */
  public @Nullable EtcdError checkLeaseRead(long lease) {
    EtcdError authError = checkAuthenticated();
    return authError != null ? authError : checkAttachedKeys(lease, false);
  }

  /** Seeing which leases there are: a question of all keys that hang on any. */
  public @Nullable EtcdError checkLeaseList() {
    EtcdError authError = checkAuthenticated();
    return authError != null || checkAdmin() == null
        ? authError
        : checkKeys(leaseKeys::allKeysMatch, false);
  }

  /** Ending a lease or keeping it alive, which is the end or the life of its keys. */
  public @Nullable EtcdError checkLeaseWrite(long lease) {
    EtcdError authError = checkAuthenticated();
    return authError != null ? authError : checkAttachedKeys(lease, true);
  }

  private @Nullable EtcdError checkOperations(List<RequestOp> operations) {
    for (RequestOp operation : operations) {
      EtcdError error =
          switch (operation.getRequestCase()) {
            case REQUEST_RANGE -> checkRange(operation.getRequestRange());
            case REQUEST_PUT -> checkPut(operation.getRequestPut());
            case REQUEST_DELETE_RANGE -> checkDeleteRange(operation.getRequestDeleteRange());
            case REQUEST_TXN -> checkTxn(operation.getRequestTxn());
            case REQUEST_NOT_SET -> null;
          };
      if (error != null) {
        return error;
      }
    }
    return null;
  }

  private @Nullable EtcdError checkAttachedKeys(long lease, boolean writing) {
    return checkAdmin() == null
        ? null
        : checkKeys(predicate -> leaseKeys.allKeysMatch(lease, predicate), writing);
  }

  private @Nullable EtcdError checkKeys(Consumer<Predicate<ByteString>> scan, boolean writing) {
    AtomicReference<@Nullable EtcdError> error = new AtomicReference<>();
    scan.accept(
        key -> {
          error.set(checkKeyRange(key, ByteString.EMPTY, writing));
          return error.get() == null;
        });
    return error.get();
  }

  private @Nullable EtcdError checkKeyRange(ByteString key, ByteString rangeEnd, boolean writing) {
    if (!state.isEnabled()) {
      return null;
    }
    if (authInfo.authRevision() == 0) {
      return EtcdError.USER_EMPTY;
    }
    // What was given under a state that this one doesn't know yet, or that a restored backup took
    // back, says nothing about this one. etcd, too, lets it write only.
    if (authInfo.authRevision() < state.revision()
        || (!writing && authInfo.authRevision() > state.revision())) {
      return EtcdError.AUTH_OLD_REVISION;
    }
    User user = state.user(authInfo.user());
    if (user == null) {
      return EtcdError.PERMISSION_DENIED;
    }
    if (isRoot()) {
      return null;
    }
    UserPermissions permissions = state.permissionsOf(user);
    boolean permitted =
        writing ? permissions.canWrite(key, rangeEnd) : permissions.canRead(key, rangeEnd);
    return permitted ? null : EtcdError.PERMISSION_DENIED;
  }

  private boolean isRoot() {
    return state.hasRole(authInfo.user(), AuthState.ROOT);
  }
}
