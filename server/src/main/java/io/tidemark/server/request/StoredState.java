package io.tidemark.server.request;

import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.AlarmRequest;
import io.tidemark.api.etcdserverpb.RequestOp;
import io.tidemark.api.etcdserverpb.TxnRequest;
import io.tidemark.api.logpb.InternalRaftRequest;
import io.tidemark.common.memory.MemoryBudget;
import io.tidemark.member.store.LocalStore;
import io.tidemark.mvcc.model.MvccLimits;
import io.tidemark.statemachine.auth.AuthMemory;
import java.util.List;

/**
 * The kinds of stored state that take memory. Each has its own quota, so that none takes the
 * capacity of another. All sizes are in bytes.
 */
enum StoredState {
  LEASES(EtcdError.LEASE_QUOTA_EXCEEDED),
  AUTH(EtcdError.AUTH_QUOTA_EXCEEDED),
  MEMBERS_AND_ALARMS(EtcdError.MEMBER_QUOTA_EXCEEDED),
  LONG_KEYS(EtcdError.LONG_KEY_QUOTA_EXCEEDED);

  /** The leader holds each lease's deadline, and queues its ID and as many of revoked ones. */
  private static final long LEASE_BYTES = 80;

  /** Includes the text in each status response. */
  private static final long ALARM_BYTES = 1024;

  /** A member's connections, replication state and metrics. */
  private static final long MEMBER_BYTES = 32 * 1024;

  /** Several components hold each peer URL in parsed form. */
  private static final long URL_BYTES = 1024;

  private static final long URL_COPIES = 16;

  /** A key can be the first and the last one of a file in three column families. */
  private static final long KEY_COPIES = 6;

  final EtcdError error;

  StoredState(EtcdError error) {
    this.error = error;
  }

  long quota(MemoryBudget.Heap heap) {
    return switch (this) {
      case LEASES, AUTH -> heap.storedStateBytes();
      case MEMBERS_AND_ALARMS -> heap.storedStateBytes() / 4;
      case LONG_KEYS -> heap.longKeyBytes();
    };
  }

  long used(LocalStore store) {
    return switch (this) {
      case LEASES -> LEASE_BYTES * store.leases().size();
      case AUTH -> store.authStore().state().memoryBytes();
      case MEMBERS_AND_ALARMS ->
          ALARM_BYTES * store.alarms().all().size()
              + store.members().stream()
                  .mapToLong(member -> MEMBER_BYTES + urlCost(member.getPeerURLsList()))
                  .sum();
      case LONG_KEYS -> store.longKeyBytes();
    };
  }

  /** Estimates what a command adds, which is 0 if it only deletes. */
  long cost(InternalRaftRequest command, long quota) {
    return switch (this) {
      case LEASES -> command.hasLeaseGrant() ? LEASE_BYTES : 0;
      case AUTH -> AuthMemory.addedBy(command);
      case MEMBERS_AND_ALARMS -> memberCost(command);
      case LONG_KEYS -> keyCost(command, quota);
    };
  }

  private static long memberCost(InternalRaftRequest command) {
    return switch (command.getKindCase()) {
      case MEMBER_ADD ->
          MEMBER_BYTES + urlCost(command.getMemberAdd().getMember().getPeerURLsList());
      case MEMBER_UPDATE -> urlCost(command.getMemberUpdate().getPeerURLsList());
      case ALARM ->
          command.getAlarm().getAction() == AlarmRequest.AlarmAction.ACTIVATE ? ALARM_BYTES : 0;
      default -> 0;
    };
  }

  private static long urlCost(List<String> urls) {
    return urls.stream().mapToLong(url -> URL_BYTES + URL_COPIES * url.length()).sum();
  }

  private static long keyCost(InternalRaftRequest command, long quota) {
    return switch (command.getKindCase()) {
      case PUT -> keyCost(command.getPut().getKey().size(), quota);
      case TXN -> keyCost(command.getTxn(), quota);
      // A name is the key of a row.
      case USER_ADD -> keyCost(command.getUserAdd().getNameBytes().size(), quota);
      case ROLE_ADD -> keyCost(command.getRoleAdd().getNameBytes().size(), quota);
      default -> 0;
    };
  }

  private static long keyCost(TxnRequest txn, long quota) {
    return Math.max(keyCost(txn.getSuccessList(), quota), keyCost(txn.getFailureList(), quota));
  }

  private static long keyCost(List<RequestOp> operations, long quota) {
    long cost = 0;
    for (RequestOp operation : operations) {
      cost +=
          operation.hasRequestTxn()
              ? keyCost(operation.getRequestTxn(), quota)
              : keyCost(operation.getRequestPut().getKey().size(), quota);
    }
    return cost;
  }

  /**
   * A key bounds a file with a probability of its share of that file, whose size grows with the
   * quota.
   */
  private static long keyCost(int length, long quota) {
    return length <= MvccLimits.MAX_SHORT_KEY_BYTES
        ? 0
        : 1 + (long) (KEY_COPIES * length * Math.min(1, 2.0 * length / quota));
  }
}
