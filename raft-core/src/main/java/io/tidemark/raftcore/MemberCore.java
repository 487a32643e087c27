package io.tidemark.raftcore;

import com.codahale.metrics.MetricRegistry;
import io.tidemark.api.concurrent.DaemonThreads;
import io.tidemark.raftcore.apply.AppliedEntryDumper;
import io.tidemark.raftcore.apply.ApplyLatencyRecorder;
import io.tidemark.raftcore.apply.LocalReplica;
import io.tidemark.raftcore.concurrent.Futures;
import io.tidemark.raftcore.config.MemberEnvironment;
import io.tidemark.raftcore.config.RaftLimits;
import io.tidemark.raftcore.config.RaftMemberConfig;
import io.tidemark.raftcore.datadir.IncarnationFile;
import io.tidemark.raftcore.datadir.MemberIdentityFile;
import io.tidemark.raftcore.datadir.StorageOpener;
import io.tidemark.raftcore.datadir.WalDirectory;
import io.tidemark.raftcore.lease.KeepAliveBatcher;
import io.tidemark.raftcore.lease.LeaseClock;
import io.tidemark.raftcore.lease.LeaseMetrics;
import io.tidemark.raftcore.lease.Lessor;
import io.tidemark.raftcore.metrics.CompactionMetrics;
import io.tidemark.raftcore.metrics.PeerMetrics;
import io.tidemark.raftcore.metrics.SnapshotMetrics;
import io.tidemark.raftcore.metrics.WriteMetrics;
import io.tidemark.raftcore.monitor.ElectionLogger;
import io.tidemark.raftcore.monitor.LeaderContactMonitor;
import io.tidemark.raftcore.monitor.PeerProber;
import io.tidemark.raftcore.peer.PeerClient;
import io.tidemark.raftcore.peer.ReverseStreamDialer;
import io.tidemark.raftcore.peer.ReverseStreamRegistry;
import io.tidemark.raftcore.propose.Proposer;
import io.tidemark.raftcore.ratis.RatisNode;
import io.tidemark.raftcore.ratis.log.RaftEventListener;
import io.tidemark.raftcore.ratis.transport.PeerTransport;
import io.tidemark.raftcore.readindex.AppliedIndexTracker;
import io.tidemark.raftcore.readindex.ReadIndexBatcher;
import io.tidemark.raftcore.snapshot.SnapshotStorage;
import io.tidemark.raftcore.snapshot.Snapshotter;
import io.tidemark.raftcore.snapshot.StoreDirectory;
import io.tidemark.statemachine.command.BatchId;
import io.tidemark.watch.WatchableStore;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Constructs the components of a member and wires them together.
 *
 * <p>Fully constructed before Ratis starts, so that all fields are visible to Ratis threads.
 */
final class MemberCore implements RaftEventListener {

  /**
   * Deferred work starts after this delay even if the member is not serving yet, because a long
   * catch-up needs RocksDB compaction.
   */
  private static final Duration DEFERRED_WORK_DELAY = Duration.ofSeconds(15);

  final RaftMemberConfig config;
  final MemberExecutors executors;
  final LocalReplica replica;
  final WatchableStore watchableStore;
  final AppliedIndexTracker appliedIndex;
  final RatisNode node;
  final PeerClient peerClient;
  final Proposer proposer;
  final ReadIndexBatcher readIndexBatcher;
  final MembershipManager membership;
  final BackgroundTasks backgroundTasks;
  final LeaseClock leaseClock;
  final Lessor lessor;
  final KeepAliveBatcher keepAliveBatcher;
  final PeerMetrics peerMetrics;
  final ElectionLogger electionLogger;
  final StatusReporter statusReporter;

  private final PeerTransport transport;
  private final @Nullable WalDirectory wal;
  private final ReverseStreamDialer reverseDialer;
  private final FatalErrorHandler errorHandler;
  private final SnapshotStorage snapshots = new SnapshotStorage();

  private final LeaderContactMonitor leaderContact;
  private final CompactionMetrics compactionMetrics;
  final ApplyLatencyRecorder applyLatency;
  private final AtomicBoolean groupClosed = new AtomicBoolean();
  private final AtomicBoolean terminated = new AtomicBoolean();
  private final AtomicBoolean deferredWorkStarted = new AtomicBoolean();

  /**
   * Constructs a member, which the caller then starts with {@link #start}. On failure, closes
   * everything opened so far.
   */
  static MemberCore open(
      RaftMemberConfig config,
      MemberEnvironment environment,
      FatalErrorHandler errorHandler,
      MetricRegistry registry)
      throws IOException {
    ResourceCloser resources = new ResourceCloser();
    try {
      return new MemberCore(config, environment, errorHandler, registry, resources);
    } catch (IOException | RuntimeException | Error e) {
      resources.closeAll();
      throw e;
    }
  }

  private MemberCore(
      RaftMemberConfig config,
      MemberEnvironment environment,
      FatalErrorHandler errorHandler,
      MetricRegistry registry,
      ResourceCloser resources)
      throws IOException {
    this.config = config;
    this.errorHandler = errorHandler;
    this.electionLogger = new ElectionLogger(RatisNode.peerId(config.memberId()));
    this.compactionMetrics = new CompactionMetrics(registry);
    SnapshotMetrics metrics = new SnapshotMetrics(registry);
    Path member = config.dataDirectory().resolve("member");
    Path raft = member.resolve("raft");
    Path stagingDir = member.resolve("checkpoint");
    // Run the steps that a wrong flag can fail before writing the identity file, which all later
    // starts must match.
    StorageOpener.probePeerPort(config);
    this.transport = resources.add("peer transport", new PeerTransport(config));
    this.wal = WalDirectory.lock(config);
    if (wal != null) {
      resources.add("WAL directory", wal);
    }
    Files.createDirectories(raft);
    MemberIdentityFile.verifyOrCreate(member, config);
    Path snapshotDir = raft.resolve(RatisNode.group(config.clusterId()).toString()).resolve("sm");
    this.executors =
        resources.add(
            "executors",
            new MemberExecutors(config.name(), e -> onFatalError("running a background task", e)));
    this.replica =
        resources.add(
            "store",
            StorageOpener.openReplica(
                member.resolve("kv"),
                new StoreDirectory(
                    member.resolve("kv"), snapshotDir, config.mvccLimits(), config.name()),
                config.initialCluster(),
                metrics));
    if (wal != null) {
      // Link only now: holding the store's lock proves that no other member runs in this directory.
      wal.link();
    }
    this.watchableStore =
        resources.add(
            "watchable store",
            new WatchableStore(
                config.name(),
                replica,
                config.watchLimits(),
                e -> onFatalError("serving watchers", e)));
    replica.authStore().setChangeListener(watchableStore::permissionsChanged);
    this.appliedIndex = new AppliedIndexTracker(replica.applied().index(), executors.completion);
    UUID group = RatisNode.group(config.clusterId());
    String self = RatisNode.peerId(config.memberId());
    this.leaseClock = new LeaseClock(environment.leaseNanoClock(), replica.leases().clock());
    LeaseMetrics leaseMetrics = new LeaseMetrics(registry);
    this.peerMetrics = new PeerMetrics(registry, self);
    registry.register("etcd_server_apply_duration_seconds", replica.applyDurations());
    WriteMetrics writeMetrics = new WriteMetrics(registry);
    this.applyLatency = new ApplyLatencyRecorder(writeMetrics, config.slowApplyThreshold());
    ApplyDispatcher applyDispatcher =
        new ApplyDispatcher(
            replica,
            watchableStore,
            appliedIndex,
            leaseClock,
            applyLatency,
            compactionMetrics,
            leaseMetrics);
    PeerRpcHandler peerHandler = new PeerRpcHandler();
    ReverseStreamRegistry reverseStreams =
        new ReverseStreamRegistry(group, self, this::isKnownMember, config.electionTimeout());
    this.node =
        new RatisNode(
            config,
            environment.addressMapper(),
            raft,
            stagingDir,
            replica,
            snapshots,
            AppliedEntryDumper.wrapIfEnabled(applyDispatcher, config.name()),
            this,
            peerHandler,
            reverseStreams,
            transport,
            peerMetrics);
    resources.add("Ratis server", node::close);
    metrics.registerLogGauges(node.log());
    metrics.registerStoreGauges(replica::memoryBytes);
    this.peerClient = new PeerClient(group, node::openChannel, reverseStreams, peerMetrics);
    this.reverseDialer = new ReverseStreamDialer(group, self, peerClient, peerHandler);
    Snapshotter snapshotter =
        new Snapshotter(
            replica,
            snapshots,
            stagingDir,
            config.limits(),
            executors.background,
            node::purge,
            metrics);
    BatchId incarnationId = new BatchId(config.memberId(), IncarnationFile.increment(member), 0);
    this.lessor =
        new Lessor(
            node,
            replica,
            leaseClock,
            config.electionTimeout(),
            incarnationId,
            executors.leaseExecutor(),
            leaseMetrics);
    LeaderClient leaderClient = new LeaderClient(node, peerClient, lessor, config.requestTimeout());
    this.keepAliveBatcher =
        new KeepAliveBatcher(
            leaderClient,
            () -> node.leader() != null,
            config.requestTimeout(),
            executors.completion);
    this.leaderContact =
        new LeaderContactMonitor(config.name(), config.electionTimeout().multipliedBy(3));
    this.proposer =
        new Proposer(
            config.name(),
            incarnationId,
            config.limits(),
            RaftLimits.MAX_ENTRY_BYTES,
            config.requestTimeout(),
            leaderClient,
            executors.completion,
            writeMetrics,
            e -> onFatalError("proposing", e));
    this.readIndexBatcher =
        new ReadIndexBatcher(
            leaderClient, appliedIndex, config.requestTimeout(), executors.completion);
    this.membership =
        new MembershipManager(
            config,
            replica,
            appliedIndex,
            node,
            peerClient,
            executors,
            this::terminateAfterRemoval);
    this.backgroundTasks =
        new BackgroundTasks(
            config,
            node,
            replica,
            membership,
            proposer,
            peerClient,
            executors,
            e -> onFatalError("hashing the store", e));
    this.statusReporter =
        new StatusReporter(
            config,
            node,
            replica,
            appliedIndex,
            watchableStore,
            membership,
            peerClient,
            executors.completion);
    applyDispatcher.bind(new ApplyDispatcher.Targets(membership, lessor, proposer, snapshotter));
    peerHandler.bind(
        new PeerRpcHandler.Targets(
            node,
            lessor,
            membership,
            readIndexBatcher,
            backgroundTasks,
            statusReporter,
            executors.completion));
  }

  void start() throws IOException {
    if (replica.store().resumedCompaction()) {
      compactionMetrics.onScheduled(replica.store(), replica.compactRevision());
    }
    watchableStore.start();
    proposer.start();
    StorageOpener.openLog(config, node);
    long tick = Math.max(20, Math.min(100, config.electionTimeout().toMillis() / 10));
    executors.schedulePeriodic(tick, this::tick);
    membership.start();
    backgroundTasks.start();
    executors.schedulePeriodicLeaseTask(Lessor.TICK_MILLIS, lessor::tick);
    executors.schedulePeriodic(
        config.heartbeatInterval().toMillis(), node.leadershipTransfers()::checkQuorum);
    executors.schedulePeriodic(
        config.heartbeatInterval().toMillis(), node.leadershipTransfers()::checkLogStall);
    executors.schedulePeriodic(
        config.electionTimeout().toMillis() / 2, node::reconnectIfLeaderless);
    PeerProber prober =
        new PeerProber(config, membership::peerIds, peerClient, peerMetrics, executors.timer);
    executors.schedulePeriodic(PeerProber.INTERVAL.toMillis(), prober::tick);
    executors.schedulePeriodic(
        config.electionTimeout().toMillis() / 2, this::maintainReverseStreams);
    executors.schedule(DEFERRED_WORK_DELAY, this::startDeferredWork);
  }

  /**
   * Starts the work that was deferred because it would compete with startup for disk and CPU:
   * RocksDB auto-compaction and pruning of old snapshots. Called once the member serves.
   * Thread-safe; does not block.
   */
  void startDeferredWork() {
    if (deferredWorkStarted.compareAndSet(false, true)) {
      executors.background.execute(() -> replica.store().enableAutoCompaction());
      executors.background.execute(snapshots::prune);
    }
  }

  /** Called on a Ratis thread that holds the Ratis lock. */
  @Override
  public void onGroupClosed() {
    if (groupClosed.compareAndSet(false, true)) {
      executors.timer.execute(
          () -> {
            Futures.logFailure(membership.onGroupClosed().thenAccept(this::onGroupClosed));
          });
    }
  }

  private void onGroupClosed(boolean removed) {
    if (!removed) {
      onFatalError(
          "replicating", new IllegalStateException("Ratis closed the Raft group of this member"));
    }
  }

  /** Called on the timer thread. */
  private void terminateAfterRemoval() {
    terminate("removed", () -> errorHandler.onRemoved(config.name()));
  }

  /** Called with the Ratis lock held, so the work is passed to the timer thread. */
  @Override
  public void onLeadershipChanged() {
    executors.timer.execute(this::onLeaderEvent);
  }

  @Override
  public void onFatalError(String operation, Throwable cause) {
    terminate("fault", () -> errorHandler.onFatalError(config.name(), operation, cause));
  }

  private void terminate(String role, Runnable notification) {
    if (!terminated.compareAndSet(false, true)) {
      return;
    }
    node.expectClose();
    proposer.close();
    readIndexBatcher.close();
    keepAliveBatcher.close();
    // Use a dedicated thread: the handler may exit the process, and shutdown must not wait for the
    // calling thread.
    DaemonThreads.create("tidemark-" + config.name() + "-" + role, notification).start();
  }

  /** Closes all components, Ratis first, and flushes the store. */
  void close() {
    close(LocalReplica::close);
  }

  /** Like {@link #close()}, but discards the writes that the store has not flushed. */
  void closeWithoutFlush() {
    close(LocalReplica::closeWithoutFlush);
  }

  private void close(Consumer<LocalReplica> closeStore) {
    proposer.close();
    boolean applyStopped = node.close();
    readIndexBatcher.close();
    keepAliveBatcher.close();
    membership.close();
    lessor.close();
    backgroundTasks.close();
    proposer.stop();
    peerClient.close();
    transport.close();
    watchableStore.close();
    executors.close();
    if (applyStopped) {
      closeStore.accept(replica);
      if (wal != null) {
        wal.close();
      }
    } // Otherwise leave the store open: the apply thread may still be using its files.
  }

  private void tick() {
    electionLogger.sample(node);
    leaderContact.check(
        node.leaderCommitTracker().observe().age(), appliedIndex.get(), replica.revision());
    node.readIndexCoordinator().tick();
    peerClient.tick();
    proposer.tick();
    readIndexBatcher.tick();
    keepAliveBatcher.tick();
  }

  private boolean isKnownMember(String peerId) {
    return node.addressBook().contains(peerId);
  }

  private void maintainReverseStreams() {
    reverseDialer.maintain(
        membership.peerIds().stream().map(RatisNode::peerId).toList(), node.isLeader());
  }

  private void onLeaderEvent() {
    electionLogger.sample(node);
    if (!node.isLeader()) {
      node.readIndexCoordinator().onLeadershipLost();
    }
    proposer.onLeaderEvent();
    readIndexBatcher.onLeaderEvent();
    lessor.wakeUp();
    keepAliveBatcher.onLeaderEvent();
  }
}
