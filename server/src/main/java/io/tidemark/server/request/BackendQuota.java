package io.tidemark.server.request;

import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.AlarmMember;
import io.tidemark.api.etcdserverpb.AlarmType;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.api.etcdserverpb.RequestOp;
import io.tidemark.api.etcdserverpb.TxnRequest;
import io.tidemark.raftcore.concurrent.Futures;
import io.tidemark.statemachine.command.Command;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Refuses what would no longer fit, and raises the alarm that then forbids it on every member. Only
 * the member that takes a request looks at its own size; the estimates are etcd's (contract section
 * 4). Any thread; nothing blocks.
 */
public final class BackendQuota {
  private static final Logger LOG = LoggerFactory.getLogger(BackendQuota.class);

  /** What a lease is reckoned to take. */
  public static final long LEASE_COST = 64;

  private static final long KV_OVERHEAD_BYTES = 256;

  private final Replica replica;
  private final long quotaBytes;
  private final AlarmMember alarm;
  private final AtomicBoolean raisingAlarm = new AtomicBoolean();

  /**
   * @param quotaBytes largest size of the store; negative means without limit
   * @param memberId whose alarm is raised
   */
  public BackendQuota(Replica replica, long quotaBytes, long memberId) {
    this.replica = replica;
    this.quotaBytes = quotaBytes;
    this.alarm = AlarmMember.newBuilder().setMemberID(memberId).setAlarm(AlarmType.NOSPACE).build();
  }

  /**
   * Whether so much more fits; nothing always does.
   *
   * @param onRejected otherwise told why not, once the alarm is raised
   */
  public boolean checkAvailable(long cost, Consumer<EtcdError> onRejected) {
    if (cost == 0 || quotaBytes < 0 || replica.dbSize() + cost < quotaBytes) {
      return true;
    }
    if (replica.alarms().all().contains(alarm) || !raisingAlarm.compareAndSet(false, true)) {
      onRejected.accept(EtcdError.NO_SPACE);
      return false;
    }
    LOG.atWarn()
        .addKeyValue("quota-size-bytes", quotaBytes)
        .addKeyValue("db-size-bytes", replica.dbSize())
        .log("message exceeded backend quota; raising alarm");
    Futures.whenComplete(
        replica.propose(new Command.RaiseAlarm(alarm)),
        (result, failure) -> {
          raisingAlarm.set(false);
          onRejected.accept(EtcdError.NO_SPACE);
        });
    return false;
  }

  public static long cost(PutRequest request) {
    return KV_OVERHEAD_BYTES + request.getKey().size() + request.getValue().size();
  }

  /** The dearer one of the two branches. */
  public static long cost(TxnRequest request) {
    return Math.max(cost(request.getSuccessList()), cost(request.getFailureList()));
  }

  private static long cost(List<RequestOp> operations) {
    long cost = 0;
    for (RequestOp operation : operations) {
      cost +=
          switch (operation.getRequestCase()) {
            case REQUEST_PUT -> cost(operation.getRequestPut());
            case REQUEST_TXN -> cost(operation.getRequestTxn());
            case REQUEST_RANGE, REQUEST_DELETE_RANGE, REQUEST_NOT_SET -> 0;
          };
    }
    return cost;
  }
}
