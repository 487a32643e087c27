package io.tidemark.member;

import com.codahale.metrics.MetricRegistry;
import io.tidemark.api.etcdserverpb.Member;
import io.tidemark.clusterconfig.tls.TlsStats;
import io.tidemark.common.concurrent.DaemonThreads;
import io.tidemark.common.concurrent.Futures;
import io.tidemark.common.concurrent.OnDemandTimer;
import io.tidemark.common.io.ResourceCloser;
import io.tidemark.common.log.LogPosition;
import io.tidemark.member.apply.ApplyLatencyRecorder;
import io.tidemark.member.apply.ApplyListener;
import io.tidemark.member.apply.MemberStateMachine;
import io.tidemark.member.apply.WatchedHistory;
import io.tidemark.member.bootstrap.TimelineMonitor;
import io.tidemark.member.concurrent.MemberExecutors;
import io.tidemark.member.config.MemberEnvironment;
import io.tidemark.member.config.RaftMemberConfig;
import io.tidemark.member.context.MemberContext;
import io.tidemark.member.datadir.MemberStorage;
import io.tidemark.member.datadir.StorageOpener;
import io.tidemark.member.lease.LeaseManager;
import io.tidemark.member.maintenance.BackgroundTasks;
import io.tidemark.member.membership.ClusterAdmin;
import io.tidemark.member.membership.MemberChangeHandler;
import io.tidemark.member.membership.MemberChangeTransport;
import io.tidemark.member.membership.MembershipManager;
import io.tidemark.member.monitor.ArchiveMemory;
import io.tidemark.member.monitor.LeaderContactMonitor;
import io.tidemark.member.monitor.PeerProber;
import io.tidemark.member.monitor.StatusReporter;
import io.tidemark.member.peer.MemberRpc;
import io.tidemark.member.propose.ProposalResult;
import io.tidemark.member.propose.ProposalTransport;
import io.tidemark.member.propose.Proposals;
import io.tidemark.member.propose.ProposerDriver;
import io.tidemark.member.propose.ProposerStats;
import io.tidemark.member.propose.WriteMetrics;
import io.tidemark.member.read.ReadIndexBatcher;
import io.tidemark.member.store.LightLoadFlusher;
import io.tidemark.member.store.LocalReplica;
import io.tidemark.member.store.LocalStore;
import io.tidemark.raftcore.LogReader;
import io.tidemark.raftcore.RaftEventListener;
import io.tidemark.raftcore.config.RaftNodeConfig;
import io.tidemark.raftcore.metrics.SnapshotMetrics;
import io.tidemark.raftcore.node.ReplicatedLog;
import io.tidemark.raftcore.readindex.AppliedIndexTracker;
import io.tidemark.raftcore.transport.PeerAddressBook;
import io.tidemark.raftcore.transport.PeerTransport;
import io.tidemark.raftcore.transport.TimelineHeader;
import io.tidemark.statemachine.command.BatchId;
import io.tidemark.statemachine.command.Command;
import io.tidemark.watch.WatchableStore;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.FileSystemException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.ServiceLoader;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One member of a Raft cluster, without the client API layer. It starts and stops its components,
 * and hands them to the code that assembles a server, which gives each service only the interface
 * or component that it needs. Comparable to etcd's {@code EtcdServer}.
 *
 * <p>Thread-safe. Several members may run in one JVM. Only {@link #start}, {@link #awaitReady} and
 * {@link #stop} block. A thread that meets a disk error or corruption cuts the member off from its
 * peers and clients before it goes on. The error is then reported once to the {@link
 * FatalErrorHandler}.
 *
 * <p>Each component is built from those before it, and they are closed in reverse order. The log
 * starts last, so its threads see them all.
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
  private final FatalErrorHandler errorHandler;
  private final Runnable disconnectClients;
  private final ResourceCloser resources;
  private final PeerTransport transport;
  private final MemberStorage storage;
  private final LocalReplica replica;
  private final MemberExecutors executors;
  private final WatchedHistory watched;
  private final WatchableStore watchableStore;
  private final AppliedIndexTracker appliedIndex;
  private final ReplicatedLog log;
  private final MemberRpc rpc;
  private final MemberContext context;
  private final LeaseManager leases;
  private final ReadIndexBatcher readIndexBatcher;
  private final MembershipManager membership;
  private final MemberChangeHandler memberChanges;
  private final Proposers proposers;
  private final TimelineMonitor timelineMonitor;
  private final PeerProber prober;
  private final StatusReporter statusReporter;
  private final BackgroundTasks backgroundTasks;
  private final LeaderContactMonitor leaderContact;
  private final CompactionMetrics compactionMetrics;
  private final ApplyLatencyRecorder applyLatency;
  private final AtomicBoolean terminated = new AtomicBoolean();
  private final AtomicBoolean deferredWorkStarted = new AtomicBoolean();
  private final CountDownLatch published = new CountDownLatch(1);
  private final AtomicBoolean stopped = new AtomicBoolean();

  private RaftMember(
      RaftMemberConfig config,
      MemberEnvironment environment,
      FatalErrorHandler errorHandler,
      Runnable disconnectClients,
      MetricRegistry registry,
      ResourceCloser resources)
      throws IOException {
    this.config = config;
    this.errorHandler = errorHandler;
    this.disconnectClients = disconnectClients;
    this.resources = resources;
    // Run the steps that a wrong flag can fail before writing the metadata record, which all later
    // starts must match.
    StorageOpener.probePeerPort(config);
    this.transport =
        resources.add("peer transport", new PeerTransport(config.name(), config.peerTls()));

    SnapshotMetrics snapshotMetrics = new SnapshotMetrics(registry);
    this.storage = resources.add("storage", new MemberStorage(config, snapshotMetrics));
    this.replica = storage.replica();
    registry.register("etcd_server_apply_duration_seconds", replica.applyDurations());
    this.executors =
        resources.add(
            "executors", new MemberExecutors(config.name(), fatal("running a background task")));
    this.watched = resources.add("watched history", new WatchedHistory(replica));
    this.watchableStore =
        resources.add(
            "watchable store",
            new WatchableStore(
                config.name(),
                watched,
                config.watchLimits(),
                config.memory().heap().threads().clientEventLoops(),
                fatal("serving watchers")));
    replica.authStore().setChangeListener(watchableStore::permissionsChanged);
    this.appliedIndex = new AppliedIndexTracker(replica.applied().index(), executors.completion);

    TimelineHeader timelineHeader = new TimelineHeader(() -> storage.metadata().get().timeline());
    this.log =
        resources.add(
            "replicated log",
            new ReplicatedLog(
                config.nodeConfig(),
                new PeerAddressBook(timelineHeader, environment.addressMapper()),
                transport,
                replica,
                new ReplicatedLog.Threads(executors.timer, executors.background),
                registry,
                snapshotMetrics));
    this.rpc = new MemberRpc(log.peers());
    this.context = new MemberContext(config, replica, appliedIndex, log, rpc, executors);

    OnDemandTimer requestTimer =
        new OnDemandTimer(executors.timer, tickInterval(), this::tickRequests);
    BatchId incarnationId =
        new BatchId(config.memberId(), storage.metadata().get().fields().getIncarnation(), 0);
    WriteMetrics writeMetrics = new WriteMetrics(registry);
    this.leases =
        resources.add(
            "leases",
            new LeaseManager(
                config,
                environment.leaseNanoClock(),
                incarnationId,
                replica,
                new LeaseManager.Dependencies(
                    log, appliedIndex, rpc, executors, requestTimer::arm, registry)));
    this.readIndexBatcher =
        new ReadIndexBatcher(
            () -> log.readIndex(config.requestTimeout().toNanos()),
            appliedIndex,
            config.requestTimeout(),
            config.memory().heap(),
            requestTimer::arm,
            executors.completion);
    resources.add("reads", readIndexBatcher::close);

    this.membership =
        new MembershipManager(
            config, replica, log, rpc, executors, storage.metadata(), this::terminateAfterRemoval);
    this.memberChanges = new MemberChangeHandler(context, membership);
    this.proposers =
        new Proposers(
            context,
            incarnationId,
            ProposalTransport.of(log),
            new MemberChangeTransport(context, membership, memberChanges),
            new ProposerDriver.Dependencies(
                executors.proposer,
                executors.completion,
                requestTimer::arm,
                writeMetrics,
                fatal("proposing")));
    resources.add("proposers", () -> proposers.forEach(ProposerDriver::stop));
    this.timelineMonitor =
        new TimelineMonitor(
            config,
            storage.metadata(),
            new TimelineMonitor.Dependencies(
                membership::voters,
                membership::hasRemoved,
                log.leadership()::term,
                () -> log.leadership().leader() != null,
                fatal("joining the cluster"),
                this::terminateAfterFence));
    this.prober =
        new PeerProber(
            config, membership, log, timelineMonitor, rpc, log.peerMetrics(), executors.prober);
    this.statusReporter = new StatusReporter(context, watchableStore, membership, prober);
    this.backgroundTasks =
        resources.add(
            "background tasks",
            new BackgroundTasks(
                context,
                membership,
                proposers,
                statusReporter,
                prober,
                fatal("hashing the store")));

    this.leaderContact =
        new LeaderContactMonitor(config.name(), config.electionTimeout().multipliedBy(3));
    this.compactionMetrics = new CompactionMetrics(registry);
    this.applyLatency = new ApplyLatencyRecorder(writeMetrics, config.slowApplyThreshold());
  }

  /**
   * Opens the store and the Raft log and joins the cluster. Returns without waiting for a leader.
   *
   * @param environment the clock for leases and the peer address mapping
   * @param errorHandler notified once if the member fails
   * @param disconnectClients run by each thread that meets a fatal error. It must not block, and no
   *     response may reach a client after it returns.
   * @param metrics the registry for the metrics of this member and its Ratis server
   * @throws UncheckedIOException if the data directory or the peer port cannot be used
   */
  public static RaftMember start(
      RaftMemberConfig config,
      MemberEnvironment environment,
      FatalErrorHandler errorHandler,
      Runnable disconnectClients,
      MetricRegistry metrics) {
    ResourceCloser resources = new ResourceCloser();
    try {
      RaftMember member =
          new RaftMember(config, environment, errorHandler, disconnectClients, metrics, resources);
      member.startComponents();
      member.publish();
      return member;
    } catch (IOException e) {
      resources.closeAll();
      throw new UncheckedIOException(describe(e), e);
    } catch (RuntimeException | Error e) {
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
    return proposers;
  }

  public ProposerStats proposerStats() {
    return proposers.writes.stats();
  }

  public ReadIndexBatcher reads() {
    return readIndexBatcher;
  }

  public ClusterAdmin admin() {
    return membership;
  }

  public LocalStore store() {
    return replica;
  }

  public AppliedIndexTracker appliedIndex() {
    return appliedIndex;
  }

  public StatusReporter statusReporter() {
    return statusReporter;
  }

  public LogReader logReader() {
    return log.entries();
  }

  public BackgroundTasks backgroundTasks() {
    return backgroundTasks;
  }

  public LeaseManager leases() {
    return leases;
  }

  public PeerProber prober() {
    return prober;
  }

  /** Returns what the member knows of the archive at a {@code --backup-url}. */
  public ArchiveMemory archiveMemory(String url) {
    return new ArchiveMemory(storage.metadata(), prober, url);
  }

  public ReplicatedLog log() {
    return log;
  }

  /** Returns the last entry of the Raft log, which may be neither committed nor applied. */
  public LogPosition lastLogEntry() {
    return log.entries().lastEntry();
  }

  public WatchableStore watchableStore() {
    return watchableStore;
  }

  /** Lets tests inspect the timers. */
  MemberExecutors executors() {
    return executors;
  }

  public TlsStats peerTlsStats() {
    return transport.tlsStats();
  }

  /** Returns the bound peer port, or -1 for a Unix domain socket. */
  public int peerPort() {
    return log.peerPort();
  }

  /**
   * Blocks until this member has published its name and client URLs to the cluster and has applied
   * that entry. No peer that responds has then fenced this member.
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
    log.expectStop();
    proposers.forEach(ProposerDriver::close);
    log.leadership()
        .transferBeforeShutdown(
            timeout.compareTo(STOP_TIMEOUT) < 0 ? timeout : STOP_TIMEOUT.dividedBy(2),
            prober::servingMillis);
    resources.closeAll();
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
    log.expectStop();
    proposers.forEach(ProposerDriver::close);
    storage.skipFlush();
    resources.closeAll();
  }

  private void publish() {
    Member member =
        Member.newBuilder()
            .setID(config.memberId())
            .setName(config.name())
            .addAllClientURLs(config.clientUrls())
            .build();
    Command command = Command.of(m -> m.setPublishMember(member));
    Futures.logFailure(proposers.propose(command).thenAccept(this::onPublished));
  }

  private void onPublished(ProposalResult result) {
    if (result instanceof ProposalResult.Applied) {
      LOG.atInfo()
          .addKeyValue("local-member-id", log.peerId())
          .addKeyValue("name", config.name())
          .addKeyValue("client-urls", config.clientUrls())
          .addKeyValue("cluster-id", Long.toHexString(config.clusterId()))
          .addKeyValue("feature-level", replica.clusterVersion().level().number())
          .log("published local member to cluster through raft");
      applyLatency.enableLogging();
      executors.background.execute(this::recordInstance);
      executors.prober.execute(() -> prober.whenNotFenced(published::countDown));
      startDeferredWork();
    } else {
      executors.retryLater(this::publish);
    }
  }

  private void startComponents() throws IOException {
    replica.initializeStores(store -> {
      store.setCompactionHandler((uncompacted, revision) -> {
        if (watched.mayRetain(uncompacted)) {
          watchableStore.onCompaction(uncompacted, revision);
        }
      });
      store.setPrevKvWatched(watchableStore::isPrevKvWatched);
      store.setReclaimHandler(log::replaceSnapshot);
      store.onFailure(fatal("flushing or compacting the store"));
    });
    if (replica.store().resumedCompaction()) {
      compactionMetrics.onScheduled(replica.store(), replica.compactRevision());
    }
    if (config.isInitialMember() && config.initialMembers().size() == 1) {
      timelineMonitor.check(Map.of(), true, false); // it needs no agreement, and campaigns at once
    }
    watchableStore.start();
    resources.add("Raft server", this::stopLog);
    StorageOpener.openLog(config, storage.metadata(), this::startLog);
    executors.schedulePeriodic(
        Math.min(tickInterval().toMillis(), config.heartbeatInterval().toMillis()),
        this::sampleLeadership);
    backgroundTasks.start();
    executors.prober.execute(this::probeAtStart);
    var unused =
        executors.prober.schedule(
            prober::stopAwaitingSilentPeers,
            config.electionTimeout().toNanos(),
            TimeUnit.NANOSECONDS);
    MemberExecutors.schedulePeriodic(
        executors.prober,
        RaftMemberConfig.PROBE_INTERVAL.toMillis(),
        () -> {
          prober.tick();
          backgroundTasks.leaderPlacement().tick();
        });
    executors.schedulePeriodic(
        config.electionTimeout().toMillis() / 2,
        () -> log.maintainConnections(membership.peerIds()));
    executors.schedule(DEFERRED_WORK_DELAY, this::startDeferredWork);
  }

  private void startLog() throws IOException {
    ApplyDispatcher dispatcher =
        new ApplyDispatcher(
            context,
            membership,
            leases,
            proposers.writes,
            backgroundTasks,
            applyLatency,
            compactionMetrics,
            new LightLoadFlusher(
                () -> executors.background.execute(this::flushStore), System.nanoTime()));
    PeerRpcHandler peerHandler =
        new PeerRpcHandler(
            leases.lessor(),
            membership,
            memberChanges,
            backgroundTasks,
            statusReporter,
            new DescribeClusterHandler(
                membership,
                readIndexBatcher,
                statusReporter,
                prober,
                backgroundTasks.leaderPlacement(),
                executors.completion));
    List<ApplyListener> listeners = new ArrayList<>();
    ServiceLoader.load(ApplyListener.Provider.class, RaftMember.class.getClassLoader())
        .forEach(provider -> provider.forMember(config.name()).ifPresent(listeners::add));
    listeners.add(dispatcher);
    // A crash can empty the store, but the flags must not count again after the first entry.
    List<Member> initialMembers =
        config.isInitialMember() && !storage.metadata().get().hasAppliedEntries()
            ? config.initialCluster().initialMembers()
            : List.of();
    log.start(
        new MemberStateMachine(replica, initialMembers, watched, watchableStore, listeners),
        appliedIndex,
        new RaftEvents(),
        peerHandler.services(rpc));
  }

  private void flushStore() {
    try {
      replica.flush();
    } catch (RuntimeException e) {
      if (!stopped.get()) {
        onFatalError("flushing or compacting the store", e);
      }
    }
  }

  private void stopLog() {
    if (!log.stop()) {
      storage.leaveOpen();
    }
  }

  /**
   * Starts RocksDB's auto-compaction, which would compete with startup for disk and CPU. Called
   * once the member serves. Thread-safe; does not block.
   */
  private void startDeferredWork() {
    if (deferredWorkStarted.compareAndSet(false, true)) {
      executors.background.execute(() -> replica.store().enableAutoCompaction());
    }
  }

  /** Called on the timer thread. */
  private void terminateAfterRemoval() {
    terminate("removed", () -> errorHandler.onRemoved(config.name()));
  }

  /** Disconnects first, because recording the fence waits for the disk. */
  private void terminateAfterFence(String operation, IOException error) {
    disconnect();
    terminate(
        "fenced",
        () -> {
          storage.metadata().recordFence(error);
          errorHandler.onFatalError(config.name(), operation, error);
        });
  }

  private <T extends Throwable> Consumer<T> fatal(String operation) {
    return cause -> onFatalError(operation, cause);
  }

  private void onFatalError(String operation, Throwable cause) {
    disconnect();
    terminate("fault", () -> errorHandler.onFatalError(config.name(), operation, cause));
  }

  /**
   * Ensures that the member acknowledges nothing more. Its components go on until it is stopped,
   * and what they say may depend on the write that has failed.
   */
  private void disconnect() {
    transport.sockets().close();
    disconnectClients.run();
  }

  private void terminate(String role, Runnable notification) {
    if (!terminated.compareAndSet(false, true)) {
      return;
    }
    log.expectStop();
    proposers.forEach(ProposerDriver::close);
    readIndexBatcher.close();
    leases.close();
    // Use a dedicated thread: the handler may exit the process, and shutdown must not wait for the
    // calling thread.
    DaemonThreads.create("tidemark-" + config.name() + "-" + role, notification).start();
  }

  private Duration tickInterval() {
    return RaftNodeConfig.tickInterval(config.electionTimeout());
  }

  private void sampleLeadership() {
    log.tick();
    leaderContact.check(
        log.leadership().observeLeaderCommit().age(), appliedIndex.get(), replica.revision());
    membership.sample();
  }

  /** Times out and retries requests. Each component arms the timer again while it has any. */
  private void tickRequests() {
    log.peers().tick();
    proposers.forEach(ProposerDriver::tick);
    readIndexBatcher.tick();
    leases.tickRequests();
  }

  /**
   * Probes the peers now, and again after each heartbeat interval until the bootstrap has ended.
   */
  private void probeAtStart() {
    prober.tick();
    if (timelineMonitor.isBootstrapping()) {
      var unused =
          executors.prober.schedule(
              this::probeAtStart, config.heartbeatInterval().toNanos(), TimeUnit.NANOSECONDS);
    }
  }

  private void recordInstance() {
    try {
      storage.metadata().update(stored -> stored.withInstanceId(config.instanceId()));
    } catch (IOException e) {
      onFatalError("writing the instance ID", e);
    }
  }

  private void onLeaderEvent() {
    log.onLeadershipChanged();
    proposers.forEach(ProposerDriver::onLeaderEvent);
    readIndexBatcher.onLeaderEvent();
    leases.onLeaderEvent();
    backgroundTasks.onLeaderEvent();
  }

  private final class RaftEvents implements RaftEventListener {
    /** Called on a Ratis thread that holds the Ratis lock. */
    @Override
    public void onGroupClosed() {
      onFatalError(
          "replicating",
          new IllegalStateException(
              "Ratis closed the Raft group of this member; the log has the cause"));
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
