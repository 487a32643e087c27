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
import io.tidemark.mvcc.model.KeyRange;
import io.tidemark.mvcc.model.KeyRangeSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Checks one client's permissions against one {@link AuthState}. Each method returns an error,
 * checked in etcd's order, or null if the operation is permitted. Not thread-safe.
 *
 * <p>Everything is permitted while auth is disabled. Key permissions also require credentials that
 * were accepted at the current auth revision, whereas admin operations only require that the user
 * currently has the root role.
 *
 * <p>See also etcd's {@code IsPutPermitted}, {@code IsRangePermitted}, {@code
 * IsDeleteRangePermitted}, {@code isOpPermitted}, {@code isRangeOpPermitted} and {@code
 * checkLeasePuts}.
 */
public final class PermissionChecker {
  private static final int MERGE_THRESHOLD = 16;

  private final Map<Boolean, KeyRangeSet> merged = new TreeMap<>();

  /** The ranges checked so far; stays 0 for root. */
  private int checks;

  private final AuthState state;
  private final AuthInfo authInfo;
  private final LeaseKeyLookup leaseKeys;

  /**
   * Caches the leases whose keys the client may write, because a Txn may use one lease in thousands
   * of puts.
   */
  private final Set<Long> writableLeases = new TreeSet<>();

  public PermissionChecker(AuthState state, AuthInfo authInfo, LeaseKeyLookup leaseKeys) {
    this.state = state;
    this.authInfo = authInfo;
    this.leaseKeys = leaseKeys;
  }

  /** Requires an authenticated user. */
  public @Nullable EtcdError checkAuthenticated() {
    return state.isEnabled() && authInfo.isAnonymous() ? EtcdError.USER_EMPTY : null;
  }

  /** Requires the root role. */
  public @Nullable EtcdError checkAdmin() {
    if (!state.isEnabled()) {
      return null;
    }
    if (authInfo.isAnonymous()) {
      return EtcdError.USER_EMPTY;
    }
    return isRoot() ? null : EtcdError.PERMISSION_DENIED;
  }

  /** Requires the root role, unless the client is the named user. */
  public @Nullable EtcdError checkUserGet(String name) {
    return authInfo.user().equals(name) && !authInfo.isAnonymous() ? null : checkAdmin();
  }

  /** Requires the root role, unless the client has the named role. */
  public @Nullable EtcdError checkRoleGet(String name) {
    return state.hasRole(authInfo.user(), name) ? null : checkAdmin();
  }

  /**
   * Requires read permission on a range. {@code rangeEnd} has the semantics of etcd's {@code
   * range_end}.
   */
  public @Nullable EtcdError checkRead(ByteString key, ByteString rangeEnd) {
    return checkKeyRange(key, rangeEnd, false);
  }

  /**
   * Returns the keys that the user's roles may read. Unlike {@link #checkRead}, this does not check
   * that the credentials are current.
   */
  public KeyRangeSet readableKeys() {
    return permittedKeys(false);
  }

  /** Like {@link #readableKeys}, for writing. */
  public KeyRangeSet writableKeys() {
    return permittedKeys(true);
  }

  private KeyRangeSet permittedKeys(boolean writing) {
    KeyRangeSet keys = new KeyRangeSet();
    User user = state.user(authInfo.user());
    if (checkAdmin() == null) {
      keys.add(KeyRange.ALL);
    } else if (user != null) {
      state.permittedKeys(user, writing).forEach(keys::addAll);
    }
    return keys;
  }

  /**
   * Requires write permission on a range. {@code rangeEnd} has the semantics of etcd's {@code
   * range_end}.
   */
  public @Nullable EtcdError checkWrite(ByteString key, ByteString rangeEnd) {
    return checkKeyRange(key, rangeEnd, true);
  }

  public @Nullable EtcdError checkRange(RangeRequest request) {
    return checkRead(request.getKey(), request.getRangeEnd());
  }

  /**
   * Requires write permission on the key and on every key already attached to the put's lease,
   * since they all share the lease's lifetime. {@code prev_kv} also requires read permission.
   */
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
   * Requires permission for all compares and for the operations of both branches, including nested
   * transactions. Even an empty transaction requires an authenticated user, because it can be large
   * and may be written to the log.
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

  /** Requires read permission on all keys attached to the lease. */
  public @Nullable EtcdError checkLeaseRead(long lease) {
    EtcdError authError = checkAuthenticated();
    return authError != null ? authError : checkAttachedKeys(lease, false);
  }

  /** Requires read permission on all keys attached to any lease. */
  public @Nullable EtcdError checkLeaseList() {
    EtcdError authError = checkAuthenticated();
    return authError != null || checkAdmin() == null
        ? authError
        : checkKeys(leaseKeys::allKeysMatch, false);
  }

  /**
   * Requires write permission on all keys attached to the lease, because revoking or renewing it
   * determines their lifetime.
   */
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
    scan.accept(key -> {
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
    // Reject credentials from an older auth revision. A newer one is possible if this member is
    // behind or a backup was restored; as in etcd, it is accepted for writes but rejected for
    // reads.
    if (authInfo.authRevision() < state.revision()
        || (!writing && authInfo.authRevision() > state.revision())) {
      return EtcdError.AUTH_OLD_REVISION;
    }
    User user = state.user(authInfo.user());
    if (user == null) {
      return EtcdError.PERMISSION_DENIED;
    }
    if (checks == 0 && isRoot()) {
      return null;
    }
    return KeyRangeSet.unionEncloses(permittedKeys(user, writing), new KeyRange(key, rangeEnd))
        ? null
        : EtcdError.PERMISSION_DENIED;
  }

  /** Merges many roles for a request with many keys, so that their costs do not multiply. */
  private List<KeyRangeSet> permittedKeys(User user, boolean writing) {
    if (++checks <= MERGE_THRESHOLD || user.getRolesCount() <= MERGE_THRESHOLD) {
      return state.permittedKeys(user, writing);
    }
    return List.of(
        merged.computeIfAbsent(
            writing,
            absent -> {
              KeyRangeSet union = new KeyRangeSet();
              state.permittedKeys(user, writing).forEach(union::addAll);
              return union;
            }));
  }

  private boolean isRoot() {
    return state.hasRole(authInfo.user(), AuthState.ROOT);
  }
}
