package io.tidemark.server.request;

import com.google.common.util.concurrent.AtomicLongMap;
import io.tidemark.api.authpb.User;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.AlarmMember;
import io.tidemark.api.etcdserverpb.AlarmType;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.api.etcdserverpb.RequestOp;
import io.tidemark.api.etcdserverpb.TxnRequest;
import io.tidemark.api.logpb.InternalRaftRequest;
import io.tidemark.clusterconfig.model.MemberLimits;
import io.tidemark.common.concurrent.CallScope;
import io.tidemark.common.concurrent.Futures;
import io.tidemark.common.flow.Flow;
import io.tidemark.member.monitor.ClusterMemory;
import io.tidemark.member.propose.ProposalResult;
import io.tidemark.member.propose.Proposals;
import io.tidemark.member.store.LocalStore;
import io.tidemark.mvcc.MvccStore;
import io.tidemark.statemachine.command.Command;
import io.tidemark.statemachine.quota.PrefixQuota;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Enforces the backend quota, like etcd's {@code BackendQuota}. A request that would exceed the
 * quota is rejected and raises the NOSPACE alarm, which then blocks such requests on every member.
 * A read replica rejects the request without the alarm, because it must never stop the writes of
 * the cluster.
 *
 * <p>Only the member that receives the request checks its own size, using etcd's cost estimates.
 * Thread-safe; no method blocks.
 *
 * <p>The commands of clients are proposed through this class, which admits them against the memory
 * quota of each kind of {@link StoredState}. Exceeding one raises no alarm, so all other requests
 * continue.
 *
 * <p>See also etcd's {@code quotaKVServer}.
 */
public final class BackendQuota implements Proposals {
  private static final Logger LOG = LoggerFactory.getLogger(BackendQuota.class);

  /** The estimated cost of a lease, in bytes. */
  private static final long LEASE_COST = 64;

  private static final long KV_OVERHEAD_BYTES = 256;
  private static final List<StoredState> KINDS = List.of(StoredState.values());

  /** Waits until the store has measured the files with a new key. */
  private static final Executor AFTER_MEASUREMENT =
      CompletableFuture.delayedExecutor(1, TimeUnit.SECONDS, Runnable::run);

  private final LocalStore store;
  private final Proposals proposals;
  private final long quotaBytes;
  private final BooleanSupplier readReplica;
  private final AlarmMember alarm;
  private final AtomicBoolean raisingAlarm = new AtomicBoolean();
  private volatile long rejectedCost;
  private final Supplier<ClusterMemory> memory;
  private final AtomicLong nextWarningNanos = new AtomicLong(System.nanoTime());

  /** The cost of the admitted commands that the store does not reflect yet. */
  private final AtomicLongMap<StoredState> inFlight = AtomicLongMap.create();

  /**
   * Creates the quota check of a member.
   *
   * @param quotaBytes the maximum size of the store; negative for no limit
   * @param memory supplies the memory from which the quotas for stored state follow
   * @param readReplica whether this member is a read replica
   * @param memberId the member ID to put in the NOSPACE alarm
   */
  public BackendQuota(
      LocalStore store,
      Proposals proposals,
      long quotaBytes,
      Supplier<ClusterMemory> memory,
      BooleanSupplier readReplica,
      long memberId) {
    this.readReplica = readReplica;
    this.store = store;
    this.proposals = proposals;
    this.quotaBytes = quotaBytes;
    this.memory = memory;
    this.alarm = AlarmMember.newBuilder().setMemberID(memberId).setAlarm(AlarmType.NOSPACE).build();
  }

  /** Returns whether a command fits within the quota. One that adds no data always does. */
  boolean fits(Command command) {
    long cost = cost(command.toMessage(), BackendQuota::cost);
    return cost == 0
        || quotaBytes < 0
        || store.logicalBytes() + cost < quotaBytes
        || fitsBesideTenants(command.toMessage());
  }

  /** Returns whether the alarm already stops the writes of the cluster. */
  boolean isAlarmActive() {
    return store.alarms().isActive(AlarmType.NOSPACE);
  }

  /**
   * Rejects a command that does not fit.
   *
   * @param onRejected called with NO_SPACE; if this request raises the alarm, after that proposal
   *     completes
   */
  void reject(Command command, Consumer<EtcdError> onRejected) {
    if (readReplica.getAsBoolean()
        || store.alarms().all().contains(alarm)
        || !raisingAlarm.compareAndSet(false, true)) {
      onRejected.accept(EtcdError.NO_SPACE);
      return;
    }
    rejectedCost = cost(command.toMessage(), BackendQuota::cost);
    LOG.atWarn()
        .addKeyValue("quota-size-bytes", quotaBytes)
        .addKeyValue("db-size-bytes", store.logicalBytes())
        .log("message exceeded backend quota; raising alarm");
    Futures.whenComplete(
        proposals.propose(Command.of(m -> m.setRaiseAlarm(alarm))),
        (result, failure) -> {
          raisingAlarm.set(false);
          onRejected.accept(EtcdError.NO_SPACE);
        });
  }

  /**
   * Tenants whose quotas add up to less than the store's must not raise the alarm. Three things are
   * therefore left to their own quotas: their headroom, their next write, and history that they may
   * replace because the leader has removed it sooner than this member.
   */
  private boolean fitsBesideTenants(InternalRaftRequest command) {
    if (store.quotas().isEmpty() || isAlarmActive()) {
      return false;
    }
    // In this order, whatever happens meanwhile can only make the tenants look smaller: a write
    // shows in their usage before it shows in the size, and a compaction the other way around.
    boolean compacting = !store.physicalCompaction(store.compactRevision()).isDone();
    long size = store.logicalBytes() - MvccStore.EMPTY_STORE_BYTES;
    long headroom = store.quotas().all().stream().mapToLong(BackendQuota::usedHeadroom).sum();
    long cost = cost(command, put -> hasByteQuota(put) ? 0 : cost(put));
    return size - headroom + cost < quotaBytes || (cost == 0 && compacting);
  }

  private boolean hasByteQuota(PutRequest put) {
    PrefixQuota quota = store.quotas().find(put.getKey());
    return quota != null && quota.maxBytes() > 0;
  }

  private static long usedHeadroom(PrefixQuota quota) {
    long stored = quota.usage().bytes() - quota.usage().reservedBytes();
    return Math.clamp(stored - quota.maxBytes(), 0, quota.headroomBytes());
  }

  /** Returns the cost in bytes of the request that last raised the alarm, or 0 if none has. */
  public long rejectedCost() {
    return rejectedCost;
  }

  @Override
  public CompletableFuture<ProposalResult> propose(Command command) {
    return proposals.propose(command);
  }

  @Override
  public CompletableFuture<ProposalResult> propose(
      Command command, Flow flow, Executor callbackExecutor, CallScope scope) {
    InternalRaftRequest request = command.toMessage();
    if (isTooLargeForAPeer(request)) {
      LOG.atWarn()
          .addKeyValue("smallest-heap-bytes", memory.get().heap().bytes())
          .log("request is too large for another member; give all members the same memory");
      return CompletableFuture.completedFuture(
          new ProposalResult.NotStarted(EtcdError.REQUEST_TOO_LARGE));
    }
    Map<StoredState, Long> costs = new EnumMap<>(StoredState.class);
    for (StoredState kind : KINDS) {
      long quota = kind.quota(memory.get().heap());
      long cost = kind.cost(request, quota);
      if (cost == 0) {
        continue;
      }
      costs.put(kind, cost);
      // A user without a role can grant leases, and must leave capacity for those who use them.
      long limit = hasNoRole(command) ? quota / 2 : quota;
      if (inFlight.addAndGet(kind, cost) + used(kind) > limit) {
        release(costs);
        warn(kind, limit);
        return CompletableFuture.completedFuture(new ProposalResult.NotStarted(kind.error));
      }
    }
    CompletableFuture<ProposalResult> proposed =
        proposals.propose(command, flow, callbackExecutor, scope);
    if (costs.isEmpty()) {
      return proposed;
    }
    Executor releaser =
        costs.containsKey(StoredState.LONG_KEYS) ? AFTER_MEASUREMENT : Runnable::run;
    return proposed.whenComplete((result, failure) -> releaser.execute(() -> release(costs)));
  }

  /** This member's own heap has already limited its {@code --max-request-bytes}. */
  private boolean isTooLargeForAPeer(InternalRaftRequest request) {
    ClusterMemory cluster = memory.get();
    return cluster.heapOfPeer()
        && size(request)
            > Math.max(
                MemberLimits.DEFAULT_MAX_REQUEST_BYTES,
                cluster.heap().bytes() / MemberLimits.REQUESTS_IN_HEAP);
  }

  private static int size(InternalRaftRequest request) {
    return switch (request.getKindCase()) {
      case PUT -> request.getPut().getSerializedSize();
      case TXN -> request.getTxn().getSerializedSize();
      default -> request.getSerializedSize();
    };
  }

  private long used(StoredState kind) {
    // The members' files differ, whereas the other kinds are the same on all of them.
    return Math.max(
        kind.used(store), kind == StoredState.LONG_KEYS ? memory.get().peerLongKeyBytes() : 0);
  }

  private boolean hasNoRole(Command command) {
    if (command.user().isAnonymous()) {
      return false;
    }
    // The name in a client certificate need not be a user.
    User user = store.authStore().state().user(command.user().user());
    return user == null || user.getRolesCount() == 0;
  }

  private void release(Map<StoredState, Long> costs) {
    costs.forEach((kind, cost) -> inFlight.addAndGet(kind, -cost));
  }

  private void warn(StoredState kind, long limit) {
    long now = System.nanoTime();
    long due = nextWarningNanos.get();
    if (now - due >= 0 && nextWarningNanos.compareAndSet(due, now + TimeUnit.SECONDS.toNanos(10))) {
      LOG.atWarn()
          .addKeyValue("quota-size-bytes", limit)
          .addKeyValue("used-bytes", used(kind))
          .addKeyValue("error", kind.error.message())
          .log("request exceeded a memory quota");
    }
  }

  private static long cost(InternalRaftRequest command, ToLongFunction<PutRequest> ofPut) {
    return switch (command.getKindCase()) {
      case PUT -> ofPut.applyAsLong(command.getPut());
      case TXN -> cost(command.getTxn(), ofPut);
      case LEASE_GRANT -> LEASE_COST;
      default -> 0;
    };
  }

  private static long cost(PutRequest request) {
    return KV_OVERHEAD_BYTES + request.getKey().size() + request.getValue().size();
  }

  /**
   * Estimates the bytes that a transaction adds to the store: the puts of its success or its
   * failure branch, whichever are larger.
   */
  private static long cost(TxnRequest request, ToLongFunction<PutRequest> ofPut) {
    return Math.max(cost(request.getSuccessList(), ofPut), cost(request.getFailureList(), ofPut));
  }

  private static long cost(List<RequestOp> operations, ToLongFunction<PutRequest> ofPut) {
    long cost = 0;
    for (RequestOp operation : operations) {
      cost +=
          switch (operation.getRequestCase()) {
            case REQUEST_PUT -> ofPut.applyAsLong(operation.getRequestPut());
            case REQUEST_TXN -> cost(operation.getRequestTxn(), ofPut);
            case REQUEST_RANGE, REQUEST_DELETE_RANGE, REQUEST_NOT_SET -> 0;
          };
    }
    return cost;
  }
}
