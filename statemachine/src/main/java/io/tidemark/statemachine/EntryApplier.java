package io.tidemark.statemachine;

import com.google.protobuf.ByteString;
import io.tidemark.api.etcdserverpb.Member;
import io.tidemark.api.etcdserverpb.MemberListResponse;
import io.tidemark.api.logpb.StandbyCommand;
import io.tidemark.api.mvccpb.Event;
import io.tidemark.common.log.LogPosition;
import io.tidemark.mvcc.MvccStore;
import io.tidemark.mvcc.ReadView;
import io.tidemark.mvcc.WriteTxn;
import io.tidemark.mvcc.model.RevisionBatch;
import io.tidemark.mvcc.model.SystemTable;
import io.tidemark.statemachine.apply.CommandApplier;
import io.tidemark.statemachine.auth.AuthApplier;
import io.tidemark.statemachine.auth.AuthStore;
import io.tidemark.statemachine.cluster.ActiveAlarms;
import io.tidemark.statemachine.cluster.AlarmApplier;
import io.tidemark.statemachine.cluster.InitialCluster;
import io.tidemark.statemachine.cluster.MemberApplier;
import io.tidemark.statemachine.cluster.MemberTable;
import io.tidemark.statemachine.command.BatchId;
import io.tidemark.statemachine.command.Command;
import io.tidemark.statemachine.command.CommandBatch;
import io.tidemark.statemachine.command.CommandResult;
import io.tidemark.statemachine.command.EntryCodec;
import io.tidemark.statemachine.command.EntryFormatException;
import io.tidemark.statemachine.feature.ApplyLimits;
import io.tidemark.statemachine.feature.ClusterVersion;
import io.tidemark.statemachine.feature.ClusterVersionApplier;
import io.tidemark.statemachine.feature.SupportedLevels;
import io.tidemark.statemachine.kv.KvCounters;
import io.tidemark.statemachine.lease.LeaseTable;
import io.tidemark.statemachine.lease.LeaseTxn;
import io.tidemark.statemachine.quota.QuotaTable;
import io.tidemark.statemachine.quota.QuotaTxn;
import io.tidemark.statemachine.stamp.ClockBump;
import io.tidemark.statemachine.stamp.LogDigest;
import io.tidemark.statemachine.stamp.StampRecorder;
import io.tidemark.statemachine.standby.Standby;
import io.tidemark.statemachine.standby.StandbyApplier;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Applies committed Raft log entries to an MVCC store, like the apply path of etcd's {@code
 * EtcdServer}.
 *
 * <p>Deterministic: the same entries applied to the same state produce the same results, revisions
 * and store contents on every member, whatever its build: the rules are those of the feature level
 * in the store. An entry's changes and the applied index (etcd's consistent index) are written in
 * one atomic batch, so replay after a crash neither repeats nor skips an entry.
 *
 * <p>Confined to the apply thread, except for {@link #alarms}, {@link #clusterVersion}, {@link
 * #standby}, {@link #quotas} and {@link #leases}. Blocks on disk reads and on one write per entry.
 * Any exception is fatal: the failed entry has not changed the store, and this instance must not be
 * used again. After a snapshot replaces the store, create a new instance, which reloads the leases.
 *
 * <p>See also etcd's {@code applyEntryNormal} and {@code consistentIndex}.
 */
public final class EntryApplier {
  private final MvccStore store;
  private final InitialCluster initialCluster;
  private final AuthStore authStore;
  private final KvCounters counters;
  private final CommandObserver observer;
  private final ProposalDeduplicator deduplicator;
  private volatile ActiveAlarms activeAlarms;
  private final SupportedLevels supportedLevels;
  private volatile ClusterVersion clusterVersion;
  private volatile Standby standby;
  private final LeaseTable leases;
  private final QuotaTable quotas;
  private LogDigest digest;
  private boolean needsBootstrap;
  private @Nullable ClockBump pendingBump;

  /**
   * Creates a state machine. Blocks while loading users, roles, alarms and leases.
   *
   * @param initialCluster written to a new store together with its first applied index; ignored if
   *     the store already has one
   * @param authStore is loaded with this store's users and roles and receives every later change
   */
  public EntryApplier(MvccStore store, InitialCluster initialCluster, AuthStore authStore) {
    this(
        store,
        initialCluster,
        authStore,
        SupportedLevels.OF_PROCESS,
        new KvCounters(),
        CommandObserver.NONE);
  }

  /**
   * Creates a state machine that reports applied commands to {@code counters} and {@code observer}.
   *
   * @throws IllegalStateException if the feature level of the store is not supported
   */
  public EntryApplier(
      MvccStore store,
      InitialCluster initialCluster,
      AuthStore authStore,
      SupportedLevels supportedLevels,
      KvCounters counters,
      CommandObserver observer) {
    this.supportedLevels = supportedLevels;
    this.counters = counters;
    this.observer = observer;
    this.store = store;
    this.initialCluster = initialCluster;
    this.authStore = authStore;
    try (ReadView view = store.view()) {
      // Load the level first, because the other tables may have a format that this build does not
      // know.
      this.clusterVersion = ClusterVersion.load(view, supportedLevels);
      authStore.load(view);
      this.activeAlarms = ActiveAlarms.load(view);
      this.deduplicator = ProposalDeduplicator.load(view);
      this.digest = LogDigest.load(view);
      this.pendingBump = ClockBump.load(view);
      this.quotas = QuotaTable.load(view);
      this.standby = Standby.read(view);
    }
    this.leases = LeaseTable.load(store);
    this.needsBootstrap = store.applied().equals(LogPosition.INITIAL);
  }

  /** Returns the leases as of the last applied entry. */
  public LeaseTable leases() {
    return leases;
  }

  /** Returns the quotas of prefixes as of the last applied entry. */
  public QuotaTable quotas() {
    return quotas;
  }

  /**
   * Applies one entry. Its revisions are visible to reads when this method returns. An entry at or
   * below the applied index is skipped, and a batch that was already applied at an earlier index is
   * deduplicated.
   *
   * @param entry the output of {@link EntryCodec#encode}
   * @throws EntryFormatException if this version cannot decode the entry
   * @throws IllegalStateException if the entry raises the feature level beyond the supported range
   */
  public AppliedEntry apply(long term, long index, ByteString entry) {
    return tryApply(term, index, entry, Long.MAX_VALUE);
  }

  /**
   * Applies an entry like {@link #apply}, but stops before a command that would create a revision
   * after {@code revision}. Only for offline restores: the store then differs from that of every
   * member at this index.
   *
   * @return whether all commands were applied
   */
  public boolean applyUpTo(long term, long index, ByteString entry, long revision) {
    AppliedEntry attempt = tryApply(term, index, entry, revision);
    if (store.applied().index() >= index) {
      return true;
    }
    if (attempt.results().isEmpty()) {
      return false; // the entry bumps the revision before its first command
    }
    List<Command> attempted =
        EntryCodec.decode(entry).commands().subList(0, attempt.results().size());
    List<ByteString> commands =
        Stream.concat(
                attempted.stream().limit(attempted.size() - 1L),
                partUpTo(attempted.getLast(), revision).stream())
            .map(Command::encode)
            .toList();
    apply(term, index, EntryCodec.encode(attempt.id(), EntryCodec.peekTimeMillis(entry), commands));
    return false;
  }

  /** Of all commands, only that of a standby has several revisions. */
  private static Optional<Command> partUpTo(Command command, long revision) {
    if (!command.toMessage().getStandby().hasFollow()) {
      return Optional.empty();
    }
    StandbyCommand.Builder part = command.toMessage().getStandby().toBuilder();
    List<Event> events =
        part.getFollow().getEventsList().stream()
            .filter(event -> event.getKv().getModRevision() <= revision)
            .toList();
    part.getFollowBuilder().clearEvents().addAllEvents(events);
    return Optional.of(Command.of(m -> m.setStandby(part)));
  }

  /**
   * Changes nothing if a command exceeds {@code revision}; the results then end with that command.
   */
  private AppliedEntry tryApply(long term, long index, ByteString entry, long revision) {
    BatchId id = EntryCodec.peekId(entry);
    if (index <= store.applied().index()) {
      return AppliedEntry.unchanged(id, List.of());
    }
    LogDigest nextDigest = digest.next(index, entry, store.revision());
    ProposalDeduplicator.Status status = deduplicator.status(id);
    if (status != ProposalDeduplicator.Status.NEW) {
      try (WriteTxn txn = store.begin(term, index)) {
        bootstrapIfNeeded(txn);
        storeDigest(txn, nextDigest);
        txn.commit();
        needsBootstrap = false;
      }
      return status == ProposalDeduplicator.Status.APPLIED
          ? duplicate(id)
          : AppliedEntry.unchanged(id, List.of());
    }
    CommandBatch decoded = EntryCodec.decode(entry);
    ApplyLimits limits = clusterVersion.level().limits();
    try (WriteTxn txn = store.begin(term, index, limits.maxSupersededBytes())) {
      bootstrapIfNeeded(txn);
      long timeMillis = EntryCodec.peekTimeMillis(entry) == 0 ? 0 : nextDigest.timeMillis();
      long bumpedTo = bumpIfPending(txn, timeMillis);

      AuthApplier auth = new AuthApplier(txn, term, index, authStore.state());
      AlarmApplier alarmApplier = new AlarmApplier(txn, activeAlarms);
      LeaseTxn leaseTxn = new LeaseTxn(txn, index, leases);
      QuotaTxn quotaTxn = new QuotaTxn(txn, index, quotas);
      ClusterVersionApplier versionApplier =
          new ClusterVersionApplier(txn, supportedLevels, clusterVersion);
      StandbyApplier standbyApplier =
          new StandbyApplier(txn, index, leaseTxn, quotaTxn, auth, standby);
      CommandApplier applier =
          new CommandApplier(
              term,
              txn,
              leaseTxn,
              quotaTxn,
              auth,
              alarmApplier,
              versionApplier,
              standbyApplier,
              counters);
      StampRecorder stamps = new StampRecorder(txn, timeMillis);
      List<CommandResult> results =
          applyCommands(txn, applier, decoded.commands(), stamps, revision);
      if (txn.revision() > revision) {
        return AppliedEntry.unchanged(id, results);
      }
      Set<Long> removed = applier.members().removedIds();
      txn.countProposals(results.size());
      ProposalDeduplicator.persist(txn, id, results, limits);
      removed.forEach(member -> ProposalDeduplicator.deleteMemberRows(txn, member));
      storeDigest(txn, stamps.hasCopied() ? nextDigest.orderedAfter(txn.revision()) : nextDigest);
      quotaTxn.flush();
      quotaTxn.publish();
      auth.publish(authStore);
      boolean membersChanged =
          needsBootstrap
              || applier.members().hasChanges()
              || versionApplier.version().level().number() != clusterVersion.level().number();
      List<RevisionBatch> batches = txn.commit();
      deduplicator.markApplied(id);
      removed.forEach(deduplicator::markRemoved);
      activeAlarms = alarmApplier.alarms();
      standby = standbyApplier.state();
      clusterVersion = versionApplier.version();
      needsBootstrap = false;
      pendingBump = bumpedTo == 0 ? pendingBump : null;
      long compacted = Math.max(bumpedTo, applier.compactRevision());
      return new AppliedEntry(id, results, batches, compacted, leaseTxn.publish(), membersChanged);
    }
  }

  /**
   * Makes the bump that a restore has left to the cluster, and returns the new revision, or else 0.
   * No client sees the store before, because a member serves only after it has applied the entry
   * that publishes it, which has a time.
   */
  private long bumpIfPending(WriteTxn txn, long timeMillis) {
    if (pendingBump == null || timeMillis == 0) {
      return 0;
    }
    txn.skipTo(pendingBump.target(txn.revision(), timeMillis));
    txn.compact(txn.revision());
    txn.tableDelete(SystemTable.META, ClockBump.KEY);
    return txn.revision();
  }

  private void storeDigest(WriteTxn txn, LogDigest next) {
    next.store(txn);
    digest = next;
  }

  private List<CommandResult> applyCommands(
      WriteTxn txn,
      CommandApplier applier,
      List<Command> commands,
      StampRecorder stamps,
      long lastRevision) {
    List<CommandResult> results = new ArrayList<>(commands.size());
    observer.entryStarted();
    for (Command command : commands) {
      if (txn.revision() > lastRevision) {
        break;
      }
      CommandResult result = applier.apply(command);
      results.add(result);
      stamps.commandApplied(command, result);
      observer.commandApplied(command, result);
    }
    stamps.flush();
    return results;
  }

  /** Returns the active alarms as of the last applied entry. Thread-safe. */
  public ActiveAlarms alarms() {
    return activeAlarms;
  }

  /** Returns whether the cluster is a standby as of the last applied entry. Thread-safe. */
  public Standby standby() {
    return standby;
  }

  /** Returns the feature level and downgrade status as of the last applied entry. Thread-safe. */
  public ClusterVersion clusterVersion() {
    return clusterVersion;
  }

  /**
   * Advances the applied index for an entry without commands. Does nothing if the entry is already
   * applied.
   */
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
   * Implements {@code --force-new-cluster}: makes {@code self} a voter and removes all other
   * members. Also deletes the list of initial members, because members that join later receive this
   * store as a snapshot.
   *
   * <p>This change bypasses the Raft log. It is for a member that has permanently lost quorum, and
   * must be called before the member replicates anything.
   *
   * @param self the ID and peer URLs of this member, which must not have been removed
   * @param bumpRevision unless 0, is added to the revision, which is then marked as compacted,
   *     because watchers may have seen revisions that only the lost members had
   */
  public void forceNewCluster(long term, long index, Member self, long bumpRevision) {
    try (WriteTxn txn = store.begin(term, index)) {
      bootstrapIfNeeded(txn);
      txn.tableDelete(SystemTable.META, MemberTable.INITIAL_MEMBERS_KEY);

      MemberApplier members = new MemberApplier(txn);
      members.removeAllExcept(self);
      if (bumpRevision > 0
          && !(standby instanceof Standby.Active)) { // a standby has the revisions of its source
        txn.skipTo(Math.addExact(txn.revision(), bumpRevision));
        txn.compact(txn.revision());
      }
      members.removedIds().forEach(member -> ProposalDeduplicator.deleteMemberRows(txn, member));
      txn.commit();
      members.removedIds().forEach(deduplicator::markRemoved);
      needsBootstrap = false;
    }
  }

  private AppliedEntry duplicate(BatchId id) {
    try (ReadView view = store.view()) {
      return AppliedEntry.unchanged(id, ProposalDeduplicator.results(view, id).orElse(List.of()));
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
    // Store the initial members: a member that joins later and replays the log from the first entry
    // must start from the same membership.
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
