package io.tidemark.statemachine;

import com.google.protobuf.ByteString;
import io.tidemark.api.etcdserverpb.DowngradeInfo;
import io.tidemark.api.etcdserverpb.Member;
import io.tidemark.api.etcdserverpb.MemberListResponse;
import io.tidemark.mvcc.MvccStore;
import io.tidemark.mvcc.ReadView;
import io.tidemark.mvcc.WriteTxn;
import io.tidemark.mvcc.model.AppliedPosition;
import io.tidemark.mvcc.model.RevisionBatch;
import io.tidemark.mvcc.model.SystemTable;
import io.tidemark.statemachine.alarm.ActiveAlarms;
import io.tidemark.statemachine.alarm.AlarmApplier;
import io.tidemark.statemachine.apply.CommandApplier;
import io.tidemark.statemachine.apply.PrefetchKeyCollector;
import io.tidemark.statemachine.auth.AuthApplier;
import io.tidemark.statemachine.auth.AuthStore;
import io.tidemark.statemachine.command.BatchId;
import io.tidemark.statemachine.command.Command;
import io.tidemark.statemachine.command.CommandBatch;
import io.tidemark.statemachine.command.CommandResult;
import io.tidemark.statemachine.command.EntryCodec;
import io.tidemark.statemachine.command.EntryFormatException;
import io.tidemark.statemachine.kv.KvCounters;
import io.tidemark.statemachine.lease.LeaseTable;
import io.tidemark.statemachine.lease.LeaseTxn;
import io.tidemark.statemachine.member.DowngradeSchema;
import io.tidemark.statemachine.member.InitialCluster;
import io.tidemark.statemachine.member.MemberApplier;
import io.tidemark.statemachine.member.MemberTable;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Set;

/**
 * Applies the entries of the log to one store.
 *
 * <p>Deterministic: the same entries on the same state give the same outcomes, the same revisions
 * and the same store on every member. An entry and its position become durable together, in one
 * write of the store, so that replaying after a crash applies nothing twice and skips nothing.
 *
 * <p>Thread: apply, but for {@link #activeAlarms} and {@link #downgradeInfo} and {@link #leases}.
 * Blocks on disk reads and one write per entry. An exception is a fault; the entry it came from has
 * left no trace in the store, and the machine must not be used again. After a snapshot has replaced
 * the store, make a new machine for the new store, which reads its leases.
 */
public final class KvStateMachine {
  private final MvccStore store;
  private final InitialCluster initialCluster;
  private final AuthStore authStore;
  private final KvCounters counters;
  private final CommandObserver observer;
  private final ProposalDeduplicator deduplicator;
  private volatile ActiveAlarms activeAlarms;
  private volatile DowngradeInfo downgradeInfo;
  private final LeaseTable leases;
  private boolean needsBootstrap;

  /**
   * A machine for a store. Blocks on reading users, roles and alarms.
   *
   * @param initialCluster written with the first position that a new store takes; not looked at if
   *     the store has one already
   * @param authStore takes over this store's users and roles, and follows every change of them
   */
  public KvStateMachine(MvccStore store, InitialCluster initialCluster, AuthStore authStore) {
    this(store, initialCluster, authStore, new KvCounters(), CommandObserver.NONE);
  }

  /**
   * A machine for a store that reports what it applies to {@code counters} and {@code observer}.
   */
  public KvStateMachine(
      MvccStore store,
      InitialCluster initialCluster,
      AuthStore authStore,
      KvCounters counters,
      CommandObserver observer) {
    this.counters = counters;
    this.observer = observer;
    this.store = store;
    this.initialCluster = initialCluster;
    this.authStore = authStore;
    try (ReadView view = store.view()) {
      authStore.load(view);
      this.activeAlarms = ActiveAlarms.load(view);
      this.deduplicator = ProposalDeduplicator.load(view);
      this.downgradeInfo = DowngradeSchema.load(view);
    }
    this.leases = LeaseTable.load(store);
    this.needsBootstrap = store.applied().equals(AppliedPosition.INITIAL);
  }

  /** The leases as of the last entry. */
  public LeaseTable leases() {
    return leases;
  }

  /**
   * Applies one entry. Its revisions are readable when this returns.
   *
   * @param term the entry's term
   * @param index the entry's place in the log; an entry that the store holds already is skipped,
   *     and so is another copy of a batch that was applied at an earlier one
   * @param entry what {@link EntryCodec#encode} made
   * @throws EntryFormatException if this version cannot read the entry
   */
  public AppliedEntry apply(long term, long index, ByteString entry) {
    BatchId id = EntryCodec.peekId(entry);
    if (index <= store.applied().index()) {
      return AppliedEntry.skipped(id);
    }
    ProposalDeduplicator.Status status = deduplicator.status(id);
    if (status != ProposalDeduplicator.Status.NEW) {
      advance(term, index);
      return status == ProposalDeduplicator.Status.APPLIED
          ? duplicate(id)
          : AppliedEntry.skipped(id);
    }
    CommandBatch decoded = EntryCodec.decode(entry);
    try (WriteTxn txn = store.begin(term, index)) {
      bootstrapIfNeeded(txn);
      txn.prefetch(PrefetchKeyCollector.collect(decoded.commands(), leases));
      AuthApplier auth = new AuthApplier(txn, index, authStore.state());
      AlarmApplier alarmApplier = new AlarmApplier(txn, activeAlarms);
      LeaseTxn leaseTxn = new LeaseTxn(txn, leases);
      CommandApplier applier =
          new CommandApplier(term, txn, leaseTxn, auth, alarmApplier, counters);
      List<CommandResult> results = new ArrayList<>(decoded.commands().size());
      observer.entryStarted();
      for (Command command : decoded.commands()) {
        CommandResult result = applier.apply(command);
        results.add(result);
        observer.commandApplied(command, result);
      }
      Set<Long> removed = applier.members().removedIds();
      ProposalDeduplicator.persist(txn, id, results);
      removed.forEach(member -> ProposalDeduplicator.deleteMemberRows(txn, member));
      auth.publish(authStore);
      boolean membersChanged = needsBootstrap || applier.members().hasChanges();
      List<RevisionBatch> batches = txn.commit();
      deduplicator.markApplied(id);
      removed.forEach(deduplicator::markRemoved);
      activeAlarms = alarmApplier.alarms();
      downgradeInfo = applier.downgrade().orElse(downgradeInfo);
      needsBootstrap = false;
      return new AppliedEntry(
          id, results, batches, applier.compactRevision(), leaseTxn.publish(), membersChanged);
    }
  }

  /** The alarms after the last entry. Any thread. */
  public ActiveAlarms alarms() {
    return activeAlarms;
  }

  /** Whether the cluster is to go back to an older version, after the last entry. Any thread. */
  public DowngradeInfo downgradeInfo() {
    return downgradeInfo;
  }

  /** Takes note of an entry that carries no commands; skipped if the store is past it already. */
  public void advance(long term, long index) {
    if (index <= store.applied().index()) {
      return;
    }
    if (!needsBootstrap) {
      store.advance(term, index);
      return;
    }
    try (WriteTxn txn = store.begin(term, index)) {
      bootstrapIfNeeded(txn);
      txn.commit();
      needsBootstrap = false;
    }
  }

  /**
   * Makes a member the only one of its cluster, and a voter; the others count as removed. Whoever
   * joins from then on is sent this store, so the founders are forgotten. Not an entry of the log:
   * for a member that can't have a majority any more, before it replicates anything.
   *
   * @param self id and peer URLs of the member
   * @throws IllegalStateException if it was removed itself
   */
  public void forceNewCluster(long term, long index, Member self) {
    try (ReadView view = store.view()) {
      if (MemberTable.isRemoved(view, self.getID())) {
        throw new IllegalStateException(
            "member "
                + Long.toHexString(self.getID())
                + " has been permanently removed from the cluster");
      }
    }
    try (WriteTxn txn = store.begin(term, index)) {
      bootstrapIfNeeded(txn);
      txn.tableDelete(SystemTable.META, MemberTable.INITIAL_MEMBERS_KEY);
      MemberApplier members = new MemberApplier(txn);
      members.removeAllExcept(self);
      members.removedIds().forEach(member -> ProposalDeduplicator.deleteMemberRows(txn, member));
      txn.commit();
      members.removedIds().forEach(deduplicator::markRemoved);
      needsBootstrap = false;
    }
  }

  private AppliedEntry duplicate(BatchId id) {
    try (ReadView view = store.view()) {
      return AppliedEntry.duplicate(id, ProposalDeduplicator.results(view, id).orElse(List.of()));
    }
  }

  private void bootstrapIfNeeded(WriteTxn txn) {
    if (!needsBootstrap) {
      return;
    }
    txn.tablePut(
        SystemTable.META,
        MemberTable.CLUSTER_ID_KEY,
        MemberTable.encodeId(initialCluster.clusterId()));
    // Who joins later and begins with the first entry has to begin with the same founders.
    List<Member> initialMembers =
        initialCluster.initialMembers().stream()
            .sorted(Comparator.comparing(Member::getID, Long::compareUnsigned))
            .toList();
    txn.tablePut(
        SystemTable.META,
        MemberTable.INITIAL_MEMBERS_KEY,
        MemberListResponse.newBuilder().addAllMembers(initialMembers).build().toByteString());
    for (Member initialMember : initialMembers) {
      txn.tablePut(
          SystemTable.MEMBER,
          MemberTable.encodeId(initialMember.getID()),
          initialMember.toByteString());
    }
  }
}
