package io.tidemark.raftcore;

import com.codahale.metrics.MetricRegistry;
import io.grpc.ManagedChannel;
import io.tidemark.api.etcdserverpb.Member;
import io.tidemark.common.concurrent.DaemonThreads;
import io.tidemark.common.concurrent.Futures;
import io.tidemark.common.concurrent.OnDemandTimer;
import io.tidemark.common.io.DurableFiles;
import io.tidemark.common.io.ResourceCloser;
import io.tidemark.raftcore.apply.AppliedEntryDumper;
import io.tidemark.raftcore.apply.ApplyLatencyRecorder;
import io.tidemark.raftcore.apply.LocalReplica;
import io.tidemark.raftcore.apply.LocalStore;
import io.tidemark.raftcore.config.MemberEnvironment;
import io.tidemark.raftcore.config.RaftLimits;
import io.tidemark.raftcore.config.RaftMemberConfig;
import io.tidemark.raftcore.datadir.IncarnationFile;
import io.tidemark.raftcore.datadir.InstanceFile;
import io.tidemark.raftcore.datadir.MemberIdentityFile;
import io.tidemark.raftcore.datadir.StorageOpener;
import io.tidemark.raftcore.datadir.TimelineFile;
import io.tidemark.raftcore.datadir.WalDirectory;
import io.tidemark.raftcore.lease.KeepAliveBatcher;
import io.tidemark.raftcore.lease.LeaseClock;
import io.tidemark.raftcore.lease.LeaseMetrics;
import io.tidemark.raftcore.lease.Lessor;
import io.tidemark.raftcore.metrics.CompactionMetrics;
import io.tidemark.raftcore.metrics.PeerMetrics;
import io.tidemark.raftcore.metrics.SnapshotMetrics;
import io.tidemark.raftcore.metrics.TidemarkMetricRegistries;
import io.tidemark.raftcore.metrics.WriteMetrics;
import io.tidemark.raftcore.monitor.DiskSpaceMonitor;
import io.tidemark.raftcore.monitor.ElectionLogger;
import io.tidemark.raftcore.monitor.LeaderContactMonitor;
import io.tidemark.raftcore.monitor.PeerProber;
import io.tidemark.raftcore.peer.PeerClient;
import io.tidemark.raftcore.peer.ReverseStreamDialer;
import io.tidemark.raftcore.peer.ReverseStreamRegistry;
import io.tidemark.raftcore.propose.ProposalResult;
import io.tidemark.raftcore.propose.Proposals;
import io.tidemark.raftcore.propose.Proposer;
import io.tidemark.raftcore.propose.ProposerStats;
import io.tidemark.raftcore.ratis.LogReader;
import io.tidemark.raftcore.ratis.RatisNode;
import io.tidemark.raftcore.ratis.log.RaftEventListener;
import io.tidemark.raftcore.ratis.transport.PeerAddressBook;
import io.tidemark.raftcore.ratis.transport.PeerTransport;
import io.tidemark.raftcore.readindex.AppliedIndexTracker;
import io.tidemark.raftcore.readindex.LinearizableReads;
import io.tidemark.raftcore.readindex.ReadIndexBatcher;
import io.tidemark.raftcore.snapshot.SnapshotStorage;
import io.tidemark.raftcore.snapshot.Snapshotter;
import io.tidemark.raftcore.snapshot.StoreDirectory;
import io.tidemark.raftcore.timeline.TimelineMonitor;
import io.tidemark.statemachine.command.BatchId;
import io.tidemark.statemachine.command.Command;
import io.tidemark.watch.WatchableStore;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.FileSystemException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One member of a Raft cluster, without the client API layer. The server uses it through {@link
 * Proposals}, {@link LinearizableReads} and {@link ClusterAdmin}, and reads its state from {@link
 * LocalStore} and {@link StatusReporter}. Comparable to etcd's {@code EtcdServer}.
 *
 * <p>Thread-safe. Several members may run in one JVM. Only {@link #start}, {@link #awaitReady} and
 * {@link #stop} block. A disk error or corruption is reported once to the {@link
 * FatalErrorHandler}; the member then rejects all requests until it is stopped.
 *
 * <p>All components are constructed before Ratis starts, so they are visible to its threads. This
 * class exceeds the usual size so that the order of construction, start and shutdown can be read in
 * one place.
 */
public final class RaftMember implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(RaftMember.class);

  private static final Duration STOP_TIMEOUT = Duration.ofSeconds(2);

  /**
   * Deferred work starts after this delay even if the member is not serving yet, because a long
   * catch-up needs RocksDB compaction.
   */
  private static final Duration DEFERRED_WORK_DELAY = Duration.ofSeconds(15);

  private final RaftMemberConfig config;
  private final MemberExecutors executors;
  private final OnDemandTimer requestTimer;
  private final OnDemandTimer leaseTimer;
  private final LocalReplica replica;
  private final WatchableStore watchableStore;
  private final AppliedIndexTracker appliedIndex;
  private final RatisNode node;
  private final PeerClient peerClient;
  private final Proposer proposer;
  private final ReadIndexBatcher readIndexBatcher;
  private final MembershipManager membership;
  private final BackgroundTasks backgroundTasks;
  private final LeaseClock leaseClock;
  private final Lessor lessor;
  private final KeepAliveBatcher keepAliveBatcher;
  private final TimelineMonitor timelineMonitor;
  private final PeerProber prober;
  private final PeerMetrics peerMetrics;
  private final ElectionLogger electionLogger;
  private final StatusReporter statusReporter;
  private final PeerTransport transport;
  private final @Nullable WalDirectory wal;
  private final ReverseStreamDialer reverseDialer;
  private final FatalErrorHandler errorHandler;
  private final SnapshotStorage snapshots = new SnapshotStorage();
  private final LeaderContactMonitor leaderContact;
  private final DiskSpaceMonitor diskSpace;
  private final CompactionMetrics compactionMetrics;
  private final ApplyLatencyRecorder applyLatency;
  private final AtomicBoolean groupClosed = new AtomicBoolean();
  private final AtomicBoolean terminated = new AtomicBoolean();
  private final AtomicBoolean deferredWorkStarted = new AtomicBoolean();
  private final CountDownLatch published = new CountDownLatch(1);
  private final AtomicBoolean stopped = new AtomicBoolean();

  private RaftMember(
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
    this.transport =
        resources.add("peer transport", new PeerTransport(config.name(), config.peerTls()));
    this.wal = WalDirectory.lock(config);
    if (wal != null) {
      resources.add("WAL directory", wal);
    }
    DurableFiles.createDirectories(raft);
    MemberIdentityFile.verifyOrCreate(member, config);
    TimelineFile timelineFile = TimelineFile.open(member, config.clusterId());
    Path snapshotDir = raft.resolve(RatisNode.group(config.clusterId()).toString()).resolve("sm");
    this.executors =
        resources.add(
            "executors",
            new MemberExecutors(config.name(), e -> onFatalError("running a background task", e)));
    this.requestTimer =
        new OnDemandTimer(
            executors.timer, Duration.ofMillis(tickMillis(config)), this::tickRequests);
    this.leaseTimer =
        new OnDemandTimer(executors.lease, Duration.ofMillis(Lessor.TICK_MILLIS), this::tickLessor);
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
            new PeerAddressBook(timelineFile::timeline, environment.addressMapper()),
            raft,
            stagingDir,
            replica,
            snapshots,
            AppliedEntryDumper.wrapIfEnabled(applyDispatcher, config.name()),
            appliedIndex,
            new RaftEvents(),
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
            leaseTimer::arm,
            leaseMetrics);
    LeaderClient leaderClient = new LeaderClient(node, peerClient, lessor, config.requestTimeout());
    this.keepAliveBatcher =
        new KeepAliveBatcher(
            leaderClient,
            () -> node.leader() != null,
            config.requestTimeout(),
            requestTimer::arm,
            executors.completion);
    this.leaderContact =
        new LeaderContactMonitor(config.name(), config.electionTimeout().multipliedBy(3));
    this.proposer =
        new Proposer(
            config.name(),
            incarnationId,
            config.limits(),
            RaftLimits.MAX_ENTRY_BYTES,
            () -> replica.clusterVersion().level(),
            () -> replica.store().compactionPressure(),
            config.requestTimeout(),
            leaderClient,
            requestTimer::arm,
            executors.completion,
            writeMetrics,
            e -> onFatalError("proposing", e));
    this.diskSpace =
        new DiskSpaceMonitor(
            config, replica, proposer, snapshotter::triggerAtNextEntry, node::isReadReplica);
    this.readIndexBatcher =
        new ReadIndexBatcher(
            leaderClient,
            appliedIndex,
            config.requestTimeout(),
            requestTimer::arm,
            executors.completion);
    this.membership =
        new MembershipManager(
            config,
            replica,
            appliedIndex,
            node,
            peerClient,
            executors,
            timelineFile,
            this::terminateAfterRemoval);
    BooleanSupplier hasLeader = () -> node.leader() != null;
    this.timelineMonitor =
        new TimelineMonitor(
            config,
            timelineFile,
            new TimelineMonitor.Dependencies(
                membership::voters,
                node::term,
                hasLeader,
                e -> onFatalError("joining the cluster", e),
                this::terminateAfterRemoval));
    this.prober =
        new PeerProber(
            config,
            membership::peers,
            hasLeader,
            timelineMonitor,
            peerClient,
            peerMetrics,
            executors.timer);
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
    this.backgroundTasks =
        new BackgroundTasks(
            config,
            node,
            replica,
            membership,
            proposer,
            peerClient,
            statusReporter,
            prober,
            executors,
            e -> onFatalError("hashing the store", e));
    applyDispatcher.bind(
        new ApplyDispatcher.Targets(
            membership,
            lessor,
            proposer,
            snapshotter,
            backgroundTasks,
            new OnDemandTimer(executors.disk, DiskSpaceMonitor.WRITE_DELAY, diskSpace::tick)));
    peerHandler.bind(
        new PeerRpcHandler.Targets(
            node,
            lessor,
            membership,
            readIndexBatcher,
            backgroundTasks,
            statusReporter,
            prober,
            requestTimer,
            executors.completion));
  }

  /**
   * Opens the store and the Raft log and joins the cluster. Returns without waiting for a leader.
   *
   * @param environment the lease clock and the peer address mapping
   * @param errorHandler notified once if the member fails
   * @param metrics the registry for the metrics of this member and its Ratis server
   * @throws UncheckedIOException if the data directory or the peer port cannot be used
   */
  public static RaftMember start(
      RaftMemberConfig config,
      MemberEnvironment environment,
      FatalErrorHandler errorHandler,
      MetricRegistry metrics) {
    String peerId = RatisNode.peerId(config.memberId());
    TidemarkMetricRegistries.register(peerId, metrics);
    RaftMember member = null;
    try {
      member = open(config, environment, errorHandler, metrics);
      member.startComponents();
    } catch (IOException | RuntimeException e) {
      if (member != null) {
        member.closeComponents(LocalReplica::close);
      }
      TidemarkMetricRegistries.unregister(peerId);
      throw e instanceof IOException io
          ? new UncheckedIOException(describe(io), io)
          : (RuntimeException) e;
    }

    member.publish();
    return member;
  }

  /** Constructs a member. On failure, closes everything opened so far. */
  private static RaftMember open(
      RaftMemberConfig config,
      MemberEnvironment environment,
      FatalErrorHandler errorHandler,
      MetricRegistry registry)
      throws IOException {
    ResourceCloser resources = new ResourceCloser();
    try {
      return new RaftMember(config, environment, errorHandler, registry, resources);
    } catch (IOException | RuntimeException | Error e) {
      resources.closeAll();
      throw e;
    }
  }

  /**
   * Describes an I/O error. The message of a {@link FileSystemException} is often only a path, so
   * the class name is included.
   */
  private static String describe(IOException e) {
    String message = e.getMessage();
    return e instanceof FileSystemException || message == null ? e.toString() : message;
  }

  public Proposals proposals() {
    return proposer;
  }

  public LinearizableReads reads() {
    return readIndexBatcher;
  }

  public ClusterAdmin admin() {
    return membership;
  }

  public LocalStore store() {
    return replica;
  }

  public StatusReporter statusReporter() {
    return statusReporter;
  }

  /** Returns the ID of this member's timeline, or an empty string until it has one. */
  public String timeline() {
    return node.addressBook().timeline();
  }

  public LogReader logReader() {
    return node.logReader();
  }

  /** Returns the term in which this member is a leader that has committed an entry, or -1. */
  public long readyLeaderTerm() {
    return node.readyLeaderTerm();
  }

  public BackgroundTasks backgroundTasks() {
    return backgroundTasks;
  }

  public KeepAliveBatcher keepAlives() {
    return keepAliveBatcher;
  }

  /** Returns this member's estimate of the cluster's {@link LeaseClock}, in milliseconds. */
  public long leaseClock() {
    return leaseClock.now();
  }

  /** Returns statistics on the proposals that this member has accepted and not yet completed. */
  public ProposerStats proposerStats() {
    return proposer.stats();
  }

  /** Returns whether a file system of this member has less free space than its reserve. */
  public boolean isDiskSpaceLow() {
    return diskSpace.isLow();
  }

  /** Returns whether the last probe found another voter that serves clients. */
  public boolean isAnotherMemberServing() {
    return membership.voters().stream().anyMatch(voter -> prober.servingMillis(voter.id()) > 0);
  }

  public PeerMetrics peerMetrics() {
    return peerMetrics;
  }

  /** Returns the number of leader changes that this member has seen since it started. */
  public long leaderChanges() {
    return electionLogger.leaderChanges();
  }

  public ReadIndexBatcher readIndexBatcher() {
    return readIndexBatcher;
  }

  public WatchableStore watchableStore() {
    return watchableStore;
  }

  /** Lets tests append an entry without the proposer. */
  RatisNode node() {
    return node;
  }

  /** Lets tests inspect the timers. */
  MemberExecutors executors() {
    return executors;
  }

  /** Returns the bound peer port, or -1 for a Unix domain socket. */
  public int peerPort() {
    return node.peerPort();
  }

  /** Returns this member's local Raft and store status. */
  public RaftStatus status() {
    return statusReporter.status();
  }

  /**
   * Blocks until this member has published its name and client URLs to the cluster and has applied
   * that entry. A leader has then also tried to raise the feature level.
   *
   * @return false if the timeout elapsed first
   */
  public boolean awaitReady(Duration timeout) throws InterruptedException {
    return published.await(timeout.toNanos(), TimeUnit.NANOSECONDS);
  }

  /**
   * Stops the member: rejects new proposals, transfers leadership if it is the leader and has
   * peers, and closes all components.
   *
   * @param timeout limits the leadership transfer only, not the time needed to close
   */
  public void stop(Duration timeout) {
    if (!stopped.compareAndSet(false, true)) {
      return;
    }
    node.expectClose();
    proposer.close();
    node.leadershipTransfers()
        .transferBeforeShutdown(
            timeout.compareTo(STOP_TIMEOUT) < 0 ? timeout : STOP_TIMEOUT.dividedBy(2),
            peer -> prober.servingMillis(RatisNode.memberId(peer)));
    closeComponents(LocalReplica::close);
    TidemarkMetricRegistries.unregister(node.id());
  }

  @Override
  public void close() {
    stop(STOP_TIMEOUT);
  }

  /**
   * Simulates a crash without exiting the process. Leadership is not transferred and the store is
   * not flushed, so the next start replays the log. Unlike in a real crash, log writes in progress
   * are completed.
   */
  public void abort() {
    if (!stopped.compareAndSet(false, true)) {
      return;
    }
    node.expectClose();
    closeComponents(LocalReplica::closeWithoutFlush);
    TidemarkMetricRegistries.unregister(node.id());
  }

  /**
   * Cancels the store's background work so that it does not delay the exit of a process in which
   * this member is still closing. The store accepts no writes afterwards.
   */
  public void cancelBackgroundWork() {
    replica.store().cancelBackgroundWork();
  }

  private void publish() {
    Member member =
        Member.newBuilder()
            .setID(config.memberId())
            .setName(config.name())
            .addAllClientURLs(config.clientUrls())
            .build();
    Command command = new Command.PublishMember(member);
    Futures.logFailure(proposer.propose(command).thenAccept(this::onPublished));
  }

  private void onPublished(ProposalResult result) {
    if (result instanceof ProposalResult.Applied) {
      LOG.atInfo()
          .addKeyValue("local-member-id", node.id())
          .addKeyValue("name", config.name())
          .addKeyValue("client-urls", config.clientUrls())
          .addKeyValue("cluster-id", Long.toHexString(config.clusterId()))
          .addKeyValue("feature-level", replica.clusterVersion().level().number())
          .log("published local member to cluster through raft");
      applyLatency.enableLogging();
      executors.background.execute(this::recordInstance);
      // The first clients of a new cluster should already get the highest feature level.
      Futures.logFailure(
          backgroundTasks
              .checkFeatureLevel()
              .whenComplete((checked, failure) -> published.countDown()));
      startDeferredWork();
    } else {
      executors.retryLater(this::publish);
    }
  }

  private void startComponents() throws IOException {
    if (replica.store().resumedCompaction()) {
      compactionMetrics.onScheduled(replica.store(), replica.compactRevision());
    }
    if (config.isInitialMember() && config.initialMembers().size() == 1) {
      timelineMonitor.check(Map.of()); // it needs no agreement, and campaigns at once
    }
    watchableStore.start();
    proposer.start();
    StorageOpener.openLog(config, node);
    executors.schedulePeriodic(
        Math.min(tickMillis(config), config.heartbeatInterval().toMillis()),
        this::sampleLeadership);
    backgroundTasks.start();
    executors.timer.execute(this::probeAtStart);
    executors.schedulePeriodic(PeerProber.INTERVAL.toMillis(), prober::tick);
    executors.schedulePeriodic(config.electionTimeout().toMillis() / 2, this::maintainConnections);
    executors.schedulePeriodicDiskTask(DiskSpaceMonitor.INTERVAL.toMillis(), diskSpace::tick);
    executors.schedule(DEFERRED_WORK_DELAY, this::startDeferredWork);
  }

  /**
   * Starts the work that was deferred because it would compete with startup for disk and CPU:
   * RocksDB auto-compaction and pruning of old snapshots. Called once the member serves.
   * Thread-safe; does not block.
   */
  private void startDeferredWork() {
    if (deferredWorkStarted.compareAndSet(false, true)) {
      executors.background.execute(() -> replica.store().enableAutoCompaction());
      executors.background.execute(snapshots::prune);
    }
  }

  /** Called on the timer thread. */
  private void terminateAfterRemoval() {
    terminate("removed", () -> errorHandler.onRemoved(config.name()));
  }

  private void onFatalError(String operation, Throwable cause) {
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

  /** Closes all components, Ratis first. */
  private void closeComponents(Consumer<LocalReplica> closeStore) {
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

  private static long tickMillis(RaftMemberConfig config) {
    return Math.max(20, Math.min(100, config.electionTimeout().toMillis() / 10));
  }

  /** Polls what Ratis has no events for: a lost leader, silent followers and a stalled log. */
  private void sampleLeadership() {
    node.failureDetector().tick();
    node.leadershipTransfers().checkQuorum();
    node.leadershipTransfers().checkLogStall();
    electionLogger.sample(node);
    leaderContact.check(
        node.leaderCommitTracker().observe().age(), appliedIndex.get(), replica.revision());
    membership.sample();
  }

  /** Times out and retries requests. Each component arms the timer again while it has any. */
  private void tickRequests() {
    if (node.readIndexCoordinator().tick()) {
      requestTimer.arm();
    }
    peerClient.tick();
    proposer.tick();
    readIndexBatcher.tick();
    keepAliveBatcher.tick();
  }

  private void tickLessor() {
    lessor.tick();
  }

  /**
   * Probes the peers now, and again after each heartbeat interval until the bootstrap has ended.
   */
  private void probeAtStart() {
    prober.tick();
    if (timelineMonitor.isBootstrapping()) {
      executors.schedule(config.heartbeatInterval(), this::probeAtStart);
    }
  }

  private void recordInstance() {
    try {
      InstanceFile.update(config);
    } catch (IOException e) {
      onFatalError("writing the instance ID", e);
    }
  }

  private boolean isKnownMember(String peerId) {
    return node.addressBook().contains(peerId);
  }

  private void maintainConnections() {
    // Connect ahead of an election, so that it needs no handshake.
    for (ManagedChannel channel : node.channelsToVoters()) {
      peerClient.connect(channel, config.electionTimeout().toNanos() / 2);
    }
    peerClient.tick();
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
    backgroundTasks.onLeaderEvent();
    membership.reconcile();
  }

  private final class RaftEvents implements RaftEventListener {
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

    /** Called with the Ratis lock held, so the work is passed to the timer thread. */
    @Override
    public void onLeadershipChanged() {
      executors.timer.execute(RaftMember.this::onLeaderEvent);
    }

    @Override
    public void onFatalError(String operation, Throwable cause) {
      RaftMember.this.onFatalError(operation, cause);
    }
  }
}
