package io.tidemark.member.store;

import com.google.common.collect.Sets;
import com.google.protobuf.ByteString;
import io.tidemark.api.etcdserverpb.AlarmMember;
import io.tidemark.api.etcdserverpb.AlarmType;
import io.tidemark.api.etcdserverpb.Member;
import io.tidemark.api.logpb.PromotionRecord;
import io.tidemark.clusterconfig.types.GoDuration;
import io.tidemark.common.concurrent.Futures;
import io.tidemark.common.log.LogPosition;
import io.tidemark.common.metrics.BucketHistogram;
import io.tidemark.common.metrics.LabeledMetric;
import io.tidemark.common.metrics.OperationHistograms;
import io.tidemark.member.lease.LeaseState;
import io.tidemark.mvcc.CompactionHold;
import io.tidemark.mvcc.MvccStore;
import io.tidemark.mvcc.ReadView;
import io.tidemark.mvcc.model.MvccLimits;
import io.tidemark.mvcc.model.StorageStats;
import io.tidemark.raftcore.CheckpointSource;
import io.tidemark.raftcore.ConfState;
import io.tidemark.raftcore.LogLayout;
import io.tidemark.raftcore.metrics.SnapshotMetrics;
import io.tidemark.raftcore.snapshot.SnapshotStorage;
import io.tidemark.statemachine.AppliedEntry;
import io.tidemark.statemachine.EntryApplier;
import io.tidemark.statemachine.ProposalDeduplicator;
import io.tidemark.statemachine.auth.AuthStore;
import io.tidemark.statemachine.cluster.ActiveAlarms;
import io.tidemark.statemachine.cluster.InitialCluster;
import io.tidemark.statemachine.cluster.MemberTable;
import io.tidemark.statemachine.command.BatchId;
import io.tidemark.statemachine.command.CommandResult;
import io.tidemark.statemachine.feature.ClusterVersion;
import io.tidemark.statemachine.feature.SupportedLevels;
import io.tidemark.statemachine.kv.KvCounters;
import io.tidemark.statemachine.lease.Lease;
import io.tidemark.statemachine.lease.LeaseTable;
import io.tidemark.statemachine.quota.QuotaTable;
import io.tidemark.statemachine.standby.Standby;
import java.nio.file.Path;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Holds this member's current MVCC store and the state machine that writes to it.
 *
 * <p>Entries are applied on the apply thread only; reads are thread-safe. Installing a snapshot
 * replaces the store while readers are active. Views of the old store stay valid until they are
 * closed.
 *
 * <p>Compare etcd's {@code applyAll} and {@code applySnapshot}.
 */
public final class LocalReplica implements LocalStore, CheckpointSource, LeaseState, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(LocalReplica.class);

  private final StoreDirectory storeDirectory;
  private final InitialCluster initialCluster;
  private final AuthStore authStore = new AuthStore();
  private final ApplyWatchdog watchdog = new ApplyWatchdog(System::nanoTime);
  private final SnapshotMetrics metrics;
  private final KvCounters counters = new KvCounters();
  private final LabeledMetric<BucketHistogram> applyDurations =
      new LabeledMetric<>(
          () -> BucketHistogram.exponential(0.0001, 2, 20), "op", "success", "version");
  private final CommandReporter reporter =
      new CommandReporter(
          new OperationHistograms((op, success) -> applyDurations.labels(op, success, "v3")));
  private Consumer<MvccStore> storeInitializer = opened -> {};
  private final List<Runnable> fenceListeners = new CopyOnWriteArrayList<>();
  private volatile MvccStore store;
  private volatile EntryApplier stateMachine;
  private volatile List<Member> members = List.of();

  /** Opens the store, first completing any snapshot installation that a crash interrupted. */
  public LocalReplica(
      StoreDirectory storeDirectory, InitialCluster initialCluster, SnapshotMetrics metrics) {
    this.storeDirectory = storeDirectory;
    this.initialCluster = initialCluster;
    this.metrics = metrics;
    this.store = storeDirectory.open();
    try {
      this.stateMachine =
          new EntryApplier(
              store, initialCluster, authStore, SupportedLevels.OF_PROCESS, counters, reporter);
      loadMembers();
    } catch (RuntimeException | Error e) {
      store.close(); // release the lock so that the store can be reopened
      throw e;
    }
  }

  /** Opens the store in a {@code member} directory. The caller closes it. */
  public static LocalReplica open(
      Path member,
      InitialCluster initialCluster,
      MvccLimits limits,
      String name,
      SnapshotMetrics metrics) {
    Path snapshotDir = LogLayout.groupDirectory(member, initialCluster.clusterId()).resolve("sm");
    return new LocalReplica(
        new StoreDirectory(member.resolve("kv"), snapshotDir, limits, name),
        initialCluster,
        metrics);
  }

  /**
   * Applies an entry; its effects are visible to reads on return. Must be called on the apply
   * thread. Any exception is fatal for the member.
   */
  public AppliedEntry apply(long term, long index, ByteString entry) {
    ActiveAlarms before = alarms();
    ClusterVersion versionBefore = clusterVersion();
    AppliedEntry applied = stateMachine.apply(term, index, entry);
    logVersionChanges(versionBefore);
    reportAlarmChanges(before);
    if (applied.membersChanged()) {
      loadMembers();
    }
    return applied;
  }

  /**
   * Runs {@code initializer} on this store and on each restored one. Must be called before the
   * first entry.
   */
  public void initializeStores(Consumer<MvccStore> initializer) {
    storeInitializer = initializer;
    initializer.accept(store);
  }

  private void loadMembers() {
    try (ReadView view = view()) {
      members = MemberTable.members(view);
    }
  }

  @Override
  public List<Member> members() {
    return members;
  }

  @Override
  public long longKeyBytes() {
    return store.longKeyBytes();
  }

  @Override
  public long batchedCommands() {
    return store.batchedCommands();
  }

  private void logVersionChanges(ClusterVersion before) {
    ClusterVersion after = clusterVersion();
    if (after.level().number() != before.level().number()) {
      LOG.atInfo()
          .addKeyValue("from", before.level().number())
          .addKeyValue("to", after.level().number())
          .addKeyValue("minimum-tidemark-version", after.level().release())
          .log("raised the feature level");
    }
    if (!after.downgrade().equals(before.downgrade())) {
      LOG.atInfo()
          .addKeyValue("enabled", after.downgrade().getEnabled())
          .addKeyValue("target-version", after.downgrade().getTargetVersion())
          .addKeyValue("feature-level", after.level().number())
          .log("updated the downgrade status");
    }
  }

  private void reportAlarmChanges(ActiveAlarms before) {
    ActiveAlarms after = alarms();
    if (after.equals(before)) {
      return;
    }
    Set<AlarmMember> was = new LinkedHashSet<>(before.all());
    Set<AlarmMember> is = new LinkedHashSet<>(after.all());
    Sets.difference(is, was).forEach(alarm -> logAlarm("alarm raised", alarm));
    Sets.difference(was, is).forEach(alarm -> logAlarm("alarm disarmed", alarm));
    if (after.isFenced()) {
      fenceListeners.forEach(Runnable::run);
    }
  }

  private static void logAlarm(String message, AlarmMember alarm) {
    LOG.atWarn()
        .addKeyValue("alarm", alarm.getAlarm())
        .addKeyValue("from", Long.toHexString(alarm.getMemberID()))
        .log(message);
  }

  @Override
  public KvCounters counters() {
    return counters;
  }

  /** Returns the apply latency histograms, keyed by etcd's operation names. */
  public LabeledMetric<BucketHistogram> applyDurations() {
    return applyDurations;
  }

  /**
   * Advances the applied index past an entry without commands. Must be called on the apply thread.
   * Any exception is fatal for the member.
   */
  public void advance(long term, long index) {
    stateMachine.advance(term, index);
    if (members.isEmpty()) {
      loadMembers(); // the first entry stores the initial members
    }
  }

  /**
   * Makes {@code self} the only member, at the given term and index; see {@link
   * EntryApplier#forceNewCluster}. Must be called before Ratis starts.
   */
  public void forceNewCluster(long term, long index, Member self, long bumpRevision) {
    stateMachine.forceNewCluster(term, index, self, bumpRevision);
    loadMembers();
  }

  /**
   * Replaces the store with a copy of a snapshot. Must be called on the apply thread.
   *
   * @throws IllegalStateException if the snapshot has not applied {@code index}
   */
  public void restore(Path snapshot, long index) {
    long startNanos = System.nanoTime();
    metrics.recordInstallStarted();
    MvccStore old = store;
    ActiveAlarms alarmsBefore = alarms();
    ClusterVersion versionBefore = clusterVersion();
    LOG.atInfo()
        .addKeyValue("current-applied-index", old.applied().index())
        .log("applying snapshot");
    long retired = storeDirectory.currentGeneration();
    MvccStore restored = storeDirectory.replaceWith(snapshot);
    stateMachine =
        new EntryApplier(
            restored, initialCluster, authStore, SupportedLevels.OF_PROCESS, counters, reporter);
    storeInitializer.accept(restored);
    store = restored;
    loadMembers();
    old.closeReplaced();
    Futures.logFailure(old.released().thenRun(() -> storeDirectory.deleteGeneration(retired)));
    metrics.recordInstallFinished();
    LOG.atInfo()
        .addKeyValue("incoming-leader-snapshot-index", restored.applied().index())
        .addKeyValue("incoming-leader-snapshot-term", restored.applied().term())
        .addKeyValue("previous-revision", old.revision())
        .addKeyValue("current-revision", restored.revision())
        .addKeyValue("size-bytes", SnapshotStorage.directorySize(snapshot))
        .addKeyValue("took", GoDuration.formatMillis(System.nanoTime() - startNanos))
        .log("applied snapshot");
    reportAlarmChanges(alarmsBefore);
    logVersionChanges(versionBefore);
    if (applied().index() < index) {
      throw new IllegalStateException(
          "rejected snapshot " + snapshot + ": its store has applied only " + applied());
    }
  }

  @Override
  public AuthStore authStore() {
    return authStore;
  }

  /**
   * Returns the results that deduplication has stored for a batch; see {@link
   * ProposalDeduplicator#results}. Blocks on disk I/O.
   */
  public Optional<List<CommandResult>> storedResults(BatchId id) {
    try (ReadView view = view()) {
      return ProposalDeduplicator.results(view, id);
    }
  }

  @Override
  public QuotaTable quotas() {
    return stateMachine.quotas();
  }

  @Override
  public Standby standby() {
    return stateMachine.standby();
  }

  @Override
  public boolean isStandby() {
    return standby() instanceof Standby.Active;
  }

  @Override
  public boolean isFenced() {
    return alarms().isFenced();
  }

  @Override
  public boolean isCopied(Lease lease) {
    return standby() instanceof Standby.Promoted(var _, PromotionRecord promotion)
        && promotion.getGuarded()
        && lease.grantIndex() <= promotion.getIndex();
  }

  @Override
  public void onFenced(Runnable listener) {
    fenceListeners.add(listener);
  }

  @Override
  public ActiveAlarms alarms() {
    return stateMachine.alarms();
  }

  @Override
  public ClusterVersion clusterVersion() {
    return stateMachine.clusterVersion();
  }

  @Override
  public LogPosition checkpoint(Path target) {
    return store.checkpoint(target);
  }

  @Override
  public LogPosition applied() {
    return store.applied();
  }

  @Override
  public ReadView view() {
    return openView(MvccStore::view);
  }

  @Override
  public @Nullable ReadView completeView() {
    while (true) {
      ReadView view = view();
      // The state is read second. A load hides the store one entry before it changes a key.
      Standby standby = standby();
      if (!(standby instanceof Standby.Copy copy)
          || (copy.load() == null && view.applied().index() >= copy.progress().loadedIndex())) {
        return view;
      }
      view.close();
      if (standby.load() != null) {
        return null;
      }
      Thread.yield(); // a load has just ended
    }
  }

  @Override
  public long completeRevision() {
    long revision = revision();
    return standby().load() == null ? revision : 0;
  }

  @Override
  public ReadView view(CompactionHold hold) {
    return openView(current -> current.view(hold));
  }

  private ReadView openView(Function<MvccStore, ReadView> open) {
    while (true) {
      MvccStore current = store;
      try {
        return open.apply(current);
      } catch (IllegalStateException e) {
        if (current == store) {
          throw e;
        }
        // A snapshot replaced and closed the store after it was read. Retry on the new store.
      }
    }
  }

  @Override
  public long revision() {
    return store.revision();
  }

  @Override
  public long compactRevision() {
    return store.compactRevision();
  }

  @Override
  public long logicalBytes() {
    return store.logicalBytes();
  }

  @Override
  public CompactionHold holdCompaction() {
    return store.holdCompaction();
  }

  @Override
  public StorageStats storageStats() {
    return store.storageStats();
  }

  /** Returns the store's off-heap memory usage in bytes. */
  public long memoryBytes() {
    return store.memoryBytes();
  }

  @Override
  public ApplyWatchdog watchdog() {
    return watchdog;
  }

  @Override
  public long openViews() {
    return store.openViews();
  }

  @Override
  public int pinnedViews() {
    return store.pinnedViews();
  }

  @Override
  public long pinnedBytes() {
    return store.pinnedBytes();
  }

  @Override
  public CompletableFuture<Void> physicalCompaction(long revision) {
    return store.physicalCompaction(revision);
  }

  /** Flushes the store, unless a snapshot replaces it meanwhile. Blocks on disk I/O. */
  public void flush() {
    MvccStore current = store;
    try {
      current.flush();
    } catch (RuntimeException e) {
      if (current == store) {
        throw e;
      }
    }
  }

  /** See {@link MvccStore#defragment}. */
  public CompletableFuture<Void> defragment() {
    return store.defragment();
  }

  @Override
  public LeaseTable leases() {
    return stateMachine.leases();
  }

  @Override
  public boolean isExpiryBlocked() {
    return stateMachine.alarms().isActive(AlarmType.CORRUPT);
  }

  /** Returns the current store, which a snapshot may replace at any time. */
  public MvccStore store() {
    return store;
  }

  @Override
  public void close() {
    store.close();
  }

  /** Returns the Raft configuration of a member list. */
  public static ConfState confState(List<Member> members) {
    Map<Boolean, Set<Long>> ids =
        members.stream()
            .collect(
                Collectors.partitioningBy(
                    Member::getIsLearner, Collectors.mapping(Member::getID, Collectors.toSet())));
    return new ConfState(ids.getOrDefault(false, Set.of()), ids.getOrDefault(true, Set.of()));
  }
}
