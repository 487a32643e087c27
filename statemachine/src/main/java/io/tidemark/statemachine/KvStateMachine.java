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
 * <p>Thread: apply, but for {@link #alarms} and {@link #downgrade} and {@link #leases}. Blocks on
 * disk reads and one write per entry. An exception is a fault; the entry it came from has left no
 * trace in the store, and the machine must not be used again. After a snapshot has replaced the
 * store, make a new machine for the new store, which reads its leases.
 */
public final class KvStateMachine {
  private final MvccStore store;
  private final InitialCluster genesis;
  private final AuthStore authority;
  private final KvCounters counters;
  private final CommandObserver observer;
  private final ProposalDeduplicator window;
  private volatile ActiveAlarms alarms;
  private volatile DowngradeInfo downgrade;
  private final LeaseTable leases;
  private boolean founding;

  /**
   * A machine for a store. Blocks on reading users, roles and alarms.
   *
   * @param genesis written with the first position that a new store takes; not looked at if the
   *     store has one already
   * @param authority takes over this store's users and roles, and follows every change of them
   */
  public KvStateMachine(MvccStore store, InitialCluster genesis, AuthStore authority) {
    this(store, genesis, authority, new KvCounters(), CommandObserver.NONE);
  }

  /**
   * A machine for a store that reports what it applies to {@code counters} and {@code observer}.
   */
  public KvStateMachine(
      MvccStore store,
      InitialCluster genesis,
      AuthStore authority,
      KvCounters counters,
      CommandObserver observer) {
    this.counters = counters;
    this.observer = observer;
    this.store = store;
    this.genesis = genesis;
    this.authority = authority;
    try (ReadView view = store.view()) {
      authority.load(view);
      this.alarms = ActiveAlarms.in(view);
      this.window = ProposalDeduplicator.load(view);
      this.downgrade = DowngradeSchema.in(view);
    }
    this.leases = LeaseTable.load(store);
    this.founding = store.applied().equals(AppliedPosition.INITIAL);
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
    ProposalDeduplicator.Status verdict = window.verdict(id);
    if (verdict != ProposalDeduplicator.Status.NEW) {
      advance(term, index);
      return verdict == ProposalDeduplicator.Status.APPLIED
          ? repeated(id)
          : AppliedEntry.skipped(id);
    }
    CommandBatch decoded = EntryCodec.decode(entry);
    try (WriteTxn batch = store.begin(term, index)) {
      foundOnce(batch);
      batch.prefetch(PrefetchKeyCollector.of(decoded.commands(), leases));
      AuthApplier auth = new AuthApplier(batch, index, authority.state());
      AlarmApplier alarmSteps = new AlarmApplier(batch, alarms);
      LeaseTxn entryLeases = new LeaseTxn(batch, leases);
      CommandApplier application =
          new CommandApplier(term, batch, entryLeases, auth, alarmSteps, counters);
      List<CommandResult> outcomes = new ArrayList<>(decoded.commands().size());
      observer.entryStarted();
      for (Command command : decoded.commands()) {
        CommandResult outcome = application.apply(command);
        outcomes.add(outcome);
        observer.commandApplied(command, outcome);
      }
      Set<Long> removed = application.members().removed();
      ProposalDeduplicator.keep(batch, id, outcomes);
      removed.forEach(member -> ProposalDeduplicator.forget(batch, member));
      auth.publish(authority);
      boolean membersChanged = founding || application.members().changed();
      List<RevisionBatch> batches = batch.commit();
      window.note(id);
      removed.forEach(window::close);
      alarms = alarmSteps.alarms();
      downgrade = application.downgrade().orElse(downgrade);
      founding = false;
      return new AppliedEntry(
          id,
          outcomes,
          batches,
          application.compactRevision(),
          entryLeases.publish(),
          membersChanged);
    }
  }

  /** The alarms after the last entry. Any thread. */
  public ActiveAlarms alarms() {
    return alarms;
  }

  /** Whether the cluster is to go back to an older version, after the last entry. Any thread. */
  public DowngradeInfo downgrade() {
    return downgrade;
  }

  /** Takes note of an entry that carries no commands; skipped if the store is past it already. */
  public void advance(long term, long index) {
    if (index <= store.applied().index()) {
      return;
    }
    if (!founding) {
      store.advance(term, index);
      return;
    }
    try (WriteTxn batch = store.begin(term, index)) {
      foundOnce(batch);
      batch.commit();
      founding = false;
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
  public void standAlone(long term, long index, Member self) {
    try (ReadView view = store.view()) {
      if (MemberTable.removed(view, self.getID())) {
        throw new IllegalStateException(
            "member "
                + Long.toHexString(self.getID())
                + " has been permanently removed from the cluster");
      }
    }
    try (WriteTxn batch = store.begin(term, index)) {
      foundOnce(batch);
      batch.tableDelete(SystemTable.META, MemberTable.FOUNDERS_KEY);
      MemberApplier members = new MemberApplier(batch);
      members.leaveOnly(self);
      members.removed().forEach(member -> ProposalDeduplicator.forget(batch, member));
      batch.commit();
      members.removed().forEach(window::close);
      founding = false;
    }
  }

  private AppliedEntry repeated(BatchId id) {
    try (ReadView view = store.view()) {
      return AppliedEntry.repeated(id, ProposalDeduplicator.outcomes(view, id).orElse(List.of()));
    }
  }

  private void foundOnce(WriteTxn batch) {
    if (!founding) {
      return;
    }
    batch.tablePut(
        SystemTable.META, MemberTable.CLUSTER_ID_KEY, MemberTable.idBytes(genesis.clusterId()));
    // Who joins later and begins with the first entry has to begin with the same founders.
    List<Member> founders =
        genesis.founders().stream()
            .sorted(Comparator.comparing(Member::getID, Long::compareUnsigned))
            .toList();
    batch.tablePut(
        SystemTable.META,
        MemberTable.FOUNDERS_KEY,
        MemberListResponse.newBuilder().addAllMembers(founders).build().toByteString());
    for (Member founder : founders) {
      batch.tablePut(
          SystemTable.MEMBER, MemberTable.idBytes(founder.getID()), founder.toByteString());
    }
  }
}
