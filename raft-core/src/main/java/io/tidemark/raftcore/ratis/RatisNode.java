package io.tidemark.raftcore.ratis;

import com.google.common.base.Suppliers;
import com.google.protobuf.ByteString;
import io.grpc.ManagedChannel;
import io.grpc.ServerInterceptors;
import io.grpc.ServerServiceDefinition;
import io.tidemark.common.concurrent.DaemonThreads;
import io.tidemark.common.failpoint.Failpoint;
import io.tidemark.common.io.DurableFiles;
import io.tidemark.common.io.Volumes;
import io.tidemark.common.log.LogPosition;
import io.tidemark.raftcore.CheckpointSource;
import io.tidemark.raftcore.ConfState;
import io.tidemark.raftcore.Leadership;
import io.tidemark.raftcore.LogLayout;
import io.tidemark.raftcore.LogReader;
import io.tidemark.raftcore.PeerIds;
import io.tidemark.raftcore.RaftEventListener;
import io.tidemark.raftcore.ReplicatedStateMachine;
import io.tidemark.raftcore.ReplicationGroup;
import io.tidemark.raftcore.WrongClusterException;
import io.tidemark.raftcore.config.RaftNodeConfig;
import io.tidemark.raftcore.election.Election;
import io.tidemark.raftcore.metrics.PeerMetrics;
import io.tidemark.raftcore.metrics.SnapshotMetrics;
import io.tidemark.raftcore.peer.PeerServices;
import io.tidemark.raftcore.peer.SubmitResult;
import io.tidemark.raftcore.ratis.configuration.ConfigurationEntries;
import io.tidemark.raftcore.ratis.election.ElectionDriver;
import io.tidemark.raftcore.ratis.election.ElectionLogger;
import io.tidemark.raftcore.ratis.election.LeadershipTransferManager;
import io.tidemark.raftcore.ratis.election.VoteClient;
import io.tidemark.raftcore.ratis.handler.AppendEntriesHandler;
import io.tidemark.raftcore.ratis.handler.ApplyBacklog;
import io.tidemark.raftcore.ratis.handler.RaftRequestValidator;
import io.tidemark.raftcore.ratis.handler.RaftService;
import io.tidemark.raftcore.ratis.handler.SnapshotHandler;
import io.tidemark.raftcore.ratis.handler.VoteHandler;
import io.tidemark.raftcore.ratis.log.ConflictingLogTruncator;
import io.tidemark.raftcore.ratis.log.DivisionLog;
import io.tidemark.raftcore.ratis.log.DurableIndexFile;
import io.tidemark.raftcore.ratis.log.LogFlushTracker;
import io.tidemark.raftcore.ratis.log.LogPurger;
import io.tidemark.raftcore.ratis.log.LogSyncer;
import io.tidemark.raftcore.ratis.replication.AppliedPositionFile;
import io.tidemark.raftcore.ratis.replication.DivergenceDetector;
import io.tidemark.raftcore.ratis.replication.DivisionLeadership;
import io.tidemark.raftcore.ratis.replication.LeaderHistory;
import io.tidemark.raftcore.ratis.replication.LogAppenderRegistry;
import io.tidemark.raftcore.ratis.rpc.LocalRequestFactory;
import io.tidemark.raftcore.ratis.rpc.RaftTransport;
import io.tidemark.raftcore.ratis.rpc.TermFence;
import io.tidemark.raftcore.ratis.workaround.CacheEvictionFix;
import io.tidemark.raftcore.ratis.workaround.ConfigurationPurger;
import io.tidemark.raftcore.ratis.workaround.ElectionControl;
import io.tidemark.raftcore.ratis.workaround.FlushIndexGuard;
import io.tidemark.raftcore.ratis.workaround.HardStateWriter;
import io.tidemark.raftcore.ratis.workaround.LogWorkerDrain;
import io.tidemark.raftcore.ratis.workaround.RatisServerCloser;
import io.tidemark.raftcore.ratis.workaround.SegmentChannel;
import io.tidemark.raftcore.ratis.workaround.StateMachineUpdaterFix;
import io.tidemark.raftcore.ratis.workaround.TransferTimerFix;
import io.tidemark.raftcore.readindex.AppliedIndexTracker;
import io.tidemark.raftcore.readindex.ReadIndexCoordinator;
import io.tidemark.raftcore.snapshot.SnapshotPolicy;
import io.tidemark.raftcore.snapshot.SnapshotReceiver;
import io.tidemark.raftcore.snapshot.SnapshotStorage;
import io.tidemark.raftcore.snapshot.Snapshotter;
import io.tidemark.raftcore.transport.PeerAddressBook;
import io.tidemark.raftcore.transport.PeerTransport;
import io.tidemark.raftcore.transport.TimelineHeader;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.ratis.conf.Parameters;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.protocol.RaftClientAsynchronousProtocol;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftClientRequest;
import org.apache.ratis.protocol.RaftGroup;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.server.storage.RaftStorageDirectory;
import org.apache.ratis.util.LifeCycle;
import org.jspecify.annotations.Nullable;

/**
 * Assembles, starts and closes the Ratis server of one member, and submits entries to it.
 * Comparable to etcd's {@code raftNode}. Other modules reach it only through {@code ReplicatedLog}.
 *
 * <p>Thread-safe. Only {@link #start}, {@link #confState} and {@link #close} block.
 */
public final class RatisNode {
  private final RaftNodeConfig config;
  private final String id;
  private final UUID group;
  private final Path groupDirectory;
  private final CheckpointSource store;
  private final PeerTransport transport;
  private final PeerAddressBook addressBook;
  private final PeerMetrics peerMetrics;
  private final SnapshotStorage snapshots = new SnapshotStorage();
  private final Snapshotter snapshotter;
  private final RatisStateMachineAdapter stateMachine;
  private final LeaderHistory leaderHistory;
  private final AppliedPositionFile appliedPositionFile;
  private final LogAppenderRegistry appenders;
  private final PeerServer peerServer;
  private final RatisThreadGroup threads;
  private final RaftServer server;
  private final RaftServer.Division division;
  private final DivisionLog log;
  private final DurableIndexFile durableIndexFile;
  private final LogFlushTracker flushTracker = new LogFlushTracker();
  private final DivisionLeadership local;
  private final LocalRequestFactory requests;
  private final LeadershipTransferManager leadershipTransfers;
  private final ElectionControl control;
  private final TermFence fence = new TermFence();
  private final ElectionDriver elections;
  private final ReadIndexCoordinator readIndexCoordinator;
  private final RatisGroup ratisGroup;
  private final RatisLeadership leadership;
  private final LogReader entries;
  private final ExecutorService snapshotFsyncExecutor;
  private final Supplier<Boolean> closeOnce = Suppliers.memoize(this::closeServer);

  private volatile Runnable closeSnapshotReceiver = () -> {};

  /** The last term that this process has made durable. Guarded by Ratis's server lock. */
  private long durableTerm = -1;

  /**
   * Builds the Ratis server without starting it or binding the peer port.
   *
   * @param transport the peer transport; the caller remains responsible for closing it
   * @param background takes the snapshots
   * @throws IOException if the storage directory is unusable
   */
  public RatisNode(
      RaftNodeConfig config,
      PeerAddressBook addressBook,
      PeerTransport transport,
      CheckpointSource store,
      Executor background,
      PeerMetrics peerMetrics,
      SnapshotMetrics snapshotMetrics)
      throws IOException {
    this.config = config;
    this.id = PeerIds.of(config.memberId());
    this.group = LogLayout.groupId(config.clusterId());
    this.groupDirectory = LogLayout.groupDirectory(config.directory(), config.clusterId());
    this.store = store;
    this.transport = transport;
    this.addressBook = addressBook;
    this.peerMetrics = peerMetrics;

    Path stagingDir = config.directory().resolve("checkpoint");
    this.snapshotter =
        new Snapshotter(
            store,
            snapshots,
            stagingDir,
            new SnapshotPolicy(config.limits(), Volumes.sizeBytes(logDirectory())),
            background,
            new SnapshottedLog(),
            snapshotMetrics);
    this.snapshotFsyncExecutor = DaemonThreads.cachedPool("tidemark-" + id + "-snapshot-sync");
    this.stateMachine =
        new RatisStateMachineAdapter(
            store, snapshots, stagingDir, snapshotter, config.limits().retainedLogBytesAtStart());
    this.leaderHistory = new LeaderHistory(config.directory());
    this.appliedPositionFile = new AppliedPositionFile(config.directory());
    this.appenders =
        new LogAppenderRegistry(
            peerMetrics, leaderHistory, config.heap().replicationBytes(), addressBook::name);
    this.peerServer = new PeerServer(id, config, transport, peerMetrics.connectionQuota());
    this.threads = new RatisThreadGroup(id);
    this.server = threads.call(this::buildServer);
    this.division = division(RaftGroupId.valueOf(group));

    this.log = new DivisionLog(division, snapshots, groupDirectory);
    log.registerGauges(snapshotMetrics);
    this.durableIndexFile = new DurableIndexFile(logDirectory());
    this.local = new DivisionLeadership(division, appenders);
    this.requests = new LocalRequestFactory(RaftPeerId.valueOf(id), RaftGroupId.valueOf(group));
    this.leadershipTransfers =
        new LeadershipTransferManager(
            server,
            division,
            requests,
            local,
            appenders,
            config.heartbeatInterval(),
            config.electionTimeout());
    this.control =
        new ElectionControl(
            division, stateMachine::appliedConfState, appenders::stop, this::fsyncVote);
    ElectionLogger electionLog =
        new ElectionLogger(id, () -> leadership().leader(), addressBook::name);
    this.elections =
        new ElectionDriver(
            config,
            control,
            fence,
            new VoteClient(
                server, RaftGroupId.valueOf(group), this::openChannel, config.electionTimeout()),
            electionLog,
            e -> stateMachine.events().onFatalError("electing a leader", e));
    this.readIndexCoordinator = new ReadIndexCoordinator(local);
    this.ratisGroup = new RatisGroup(local, elections, appenders, config.electionTimeout());
    this.leadership =
        new RatisLeadership(
            local,
            elections,
            electionLog,
            leadershipTransfers,
            ratisGroup::isReadReplica,
            config.electionTimeout());
    this.entries = new RatisLogReader(division, log, control, flushTracker);
    appenders.attach(readIndexCoordinator);
  }

  /**
   * Opens the log, binds the peer port and joins the group.
   *
   * @param groupServices the services that only members on this member's timeline may call
   */
  public void start(
      ReplicatedStateMachine application,
      AppliedIndexTracker appliedIndex,
      RaftEventListener events,
      PeerServices services,
      List<ServerServiceDefinition> groupServices)
      throws IOException {
    FlushIndexGuard flushIndexGuard =
        new FlushIndexGuard(new LogSyncer(logDirectory(), durableIndexFile, events), flushTracker);
    stateMachine.register(application, events);
    stateMachine.beforeEachLeaderChange(this::fsyncNewTerm);
    stateMachine.beforeEachConfiguration(this::onConfigurationCommitted);
    stateMachine.beforeEachTruncate(flushIndexGuard::onTruncateQueued);

    TimelineHeader timeline = addressBook.timelineHeader();
    RaftRequestValidator validator =
        new RaftRequestValidator(
            group,
            id,
            addressBook::contains,
            sender -> services.isRemoved().test(PeerIds.memberId(sender)),
            timeline,
            peerMetrics);
    LogWorkerDrain drain = new LogWorkerDrain(division);
    SnapshotReceiver snapshotReceiver = newSnapshotReceiver(flushIndexGuard, events);
    closeSnapshotReceiver = snapshotReceiver::close;
    AppendEntriesHandler appendEntries =
        new AppendEntriesHandler(
            validator,
            fence,
            drain,
            new DivergenceDetector(
                leaderHistory,
                store::applied,
                appliedPositionFile.atStart(),
                error -> events.onFatalError("replicating", new WrongClusterException(error))),
            local,
            new ApplyBacklog(appliedIndex, config.heap().applyBacklogBytes()),
            elections,
            leadership::onLeaderContact);
    VoteHandler votes = new VoteHandler(validator, fence, elections);
    SnapshotHandler snapshotChunks =
        new SnapshotHandler(validator, fence, drain, snapshotReceiver, elections::onLeaderContact);
    List<ServerServiceDefinition> others = new ArrayList<>(services.publicServices());
    groupServices.forEach(service -> others.add(ServerInterceptors.intercept(service, timeline)));
    RaftService service =
        new RaftService(appendEntries, votes, snapshotChunks, peerServer.blockingExecutor());
    peerServer.setServices(service, others);

    // Ratis's copy of the last configuration is never used, but must not contradict the log.
    Files.deleteIfExists(logDirectory().resolve("raft-meta.conf"));
    HardStateWriter.initialize(logDirectory());
    log.open(() -> threads.start(server));
    leadership.attach(
        HardStateWriter.install(
            division, e -> events.onFatalError("persisting the term and vote", e)));
    flushIndexGuard.install(division.getRaftLog());
    StateMachineUpdaterFix updater = StateMachineUpdaterFix.install(division);
    stateMachine.beforeUnexpectedClose(() ->
        updater.repeatConfigurationWrite(
            e -> events.onFatalError("saving the Raft configuration", e)));
    TransferTimerFix.install(division);
    var unused = threads.call(() -> CacheEvictionFix.install(division));
    Runnable insertChannel =
        SegmentChannel.installer(division.getRaftLog(), config.fsync(), log::recordWrite);
    stateMachine.beforeEachFlush(() -> {
      insertChannel.run();
      flushTracker.onFlushStarted();
      appliedPositionFile.advance(store.applied());
    });
    control.restoreTermOfLastEntry();
    peerServer.start();
    elections.start();
  }

  private void onConfigurationCommitted(LogEntryProto entry) {
    if (ConfigurationEntries.command(entry).isEmpty()) {
      leaderHistory.recordFirstEntry(entry.getTerm(), entry.getIndex());
      snapshotter.onTermStarted();
    }
    elections.onCommitted(
        new LogPosition(entry.getTerm(), entry.getIndex()), ConfigurationEntries.confState(entry));
  }

  private SnapshotReceiver newSnapshotReceiver(
      FlushIndexGuard flushIndexGuard, RaftEventListener events) {
    return new SnapshotReceiver(
        groupDirectory,
        new ConflictingLogTruncator(division, flushIndexGuard::firstStaleIndex, events),
        stateMachine::pauseCount,
        e -> events.onFatalError("installing a snapshot", e),
        config.electionTimeout().dividedBy(2),
        fsync ->
            snapshotFsyncExecutor.execute(() -> peerMetrics.snapshotFsyncSeconds().time(fsync)));
  }

  private Path logDirectory() {
    return groupDirectory.resolve(RaftStorageDirectory.CURRENT_DIR_NAME);
  }

  /**
   * Makes the term and vote durable; etcd persists them as the {@code HardState}. Ratis renames
   * their file without an fsync of its directory, so after a power failure the old file may
   * reappear, and the member could vote twice in a term.
   */
  private void fsyncVote() {
    Failpoint.BEFORE_SYNC_HARD_STATE.hit(id);
    try {
      DurableFiles.fsyncDirectory(logDirectory());
    } catch (IOException e) {
      stateMachine.events().onFatalError("persisting the term and vote", e);
      throw new UncheckedIOException(e);
    }
    durableTerm = local.term();
  }

  /** A member that has voted in the term must not keep its leader waiting for another fsync. */
  private void fsyncNewTerm() {
    if (local.term() != durableTerm) {
      fsyncVote();
    }
  }

  private RaftServer buildServer() throws IOException {
    Parameters parameters = new Parameters();
    parameters.put(
        TidemarkRpcFactory.KEY,
        new TidemarkRpcFactory(
            peerServer, this::openChannel, appenders, snapshots.pins(), config.heartbeatInterval()),
        TidemarkRpcFactory.class);
    try {
      return RaftServer.newBuilder()
          .setServerId(RaftPeerId.valueOf(id))
          .setGroup(RaftGroup.valueOf(RaftGroupId.valueOf(group)))
          .setStateMachine(stateMachine)
          .setProperties(RatisProperties.of(config, LogLayout.storageDirectory(config.directory())))
          .setParameters(parameters)
          .setThreadGroup(threads)
          .setOption(RaftStorage.StartupOption.RECOVER)
          .build();
    } catch (IOException | RuntimeException e) {
      peerServer.close();
      throw e;
    }
  }

  private RaftServer.Division division(RaftGroupId groupId) throws IOException {
    try {
      return server.getDivision(groupId);
    } catch (IOException | RuntimeException e) {
      server.close();
      peerServer.close();
      throw e;
    }
  }

  private ManagedChannel openChannel(String peerId) {
    return transport.openChannel(addressBook, peerId);
  }

  public Leadership leadership() {
    return leadership;
  }

  public ReplicationGroup group() {
    return ratisGroup;
  }

  public LogReader entries() {
    return entries;
  }

  /** Returns the bound peer port, or -1 for a Unix socket. */
  public int peerPort() {
    return peerServer.isUnix() ? -1 : peerServer.port();
  }

  /** Returns the coordinator of the ReadIndex rounds that this member runs as the leader. */
  public ReadIndexCoordinator readIndexCoordinator() {
    return readIndexCoordinator;
  }

  /** Polls what Ratis has no events for: a lost leader, silent followers and a stalled log. */
  public void tick() {
    leadershipTransfers.checkQuorum();
    leadershipTransfers.checkLogStall();
    elections.logChanges();
  }

  /** Logs the change, and fails the ReadIndex rounds of a leadership that has ended. */
  public void onLeadershipChanged() {
    elections.logChanges();
    if (!local.isLeader()) {
      readIndexCoordinator.onLeadershipLost();
    }
  }

  /** Returns whether Ratis has started and is not closing. */
  public boolean isRunning() {
    return division.getInfo().getLifeCycleState() == LifeCycle.State.RUNNING;
  }

  /** Returns the configuration by which this member campaigns. May block on disk I/O. */
  public ConfState confState() {
    return Election.configuration(control.state());
  }

  /** Returns the channels that this member needs as a candidate and as the leader. */
  public List<ManagedChannel> channelsToVoters() {
    return stateMachine.appliedConfState().voters().stream()
        .filter(voter -> voter != config.memberId())
        .map(voter -> RaftTransport.channels(server, RaftPeerId.valueOf(PeerIds.of(voter))))
        .flatMap(channels -> Stream.of(channels.entries(), channels.heartbeats()))
        .toList();
  }

  /** Drops the channels and the progress of the peers whose IDs match, and past configurations. */
  public void removePeers(Predicate<String> ids) {
    appenders.removePeers(ids);
    snapshots.pins().removePeers(ids);
    RaftTransport.removePeers(server, ids);
    ConfigurationPurger.purge(division, ids);
  }

  /**
   * Tries once to append an entry to this member's log. The future never completes exceptionally.
   */
  public CompletableFuture<SubmitResult> submit(ByteString entry) {
    long callId = requests.nextCallId();
    AtomicBoolean appended = stateMachine.registerAttempt(callId);
    RaftClientRequest request = requests.newWriteRequest(callId, entry);
    try {
      // Call the group's server (Ratis's "division") directly: RaftServer's method would switch to
      // a thread pool and block there.
      return ((RaftClientAsynchronousProtocol) division)
          .submitClientRequestAsync(request)
          .handle((reply, failure) -> toSubmitResult(callId, appended, reply, failure));
    } catch (IOException | RuntimeException e) {
      return CompletableFuture.completedFuture(toSubmitResult(callId, appended, null, e));
    }
  }

  private SubmitResult toSubmitResult(
      long callId,
      AtomicBoolean appended,
      @Nullable RaftClientReply reply,
      @Nullable Throwable failure) {
    stateMachine.unregisterAttempt(callId);
    if (reply != null && failure == null && reply.isSuccess()) {
      return SubmitResult.APPLIED;
    }
    return appended.get() ? SubmitResult.UNKNOWN : SubmitResult.REJECTED;
  }

  private final class SnapshottedLog implements Snapshotter.Log {
    /** Deletes the closed segments up to an index, even if a follower still needs them. */
    @Override
    public void purge(long index) throws IOException {
      if (index >= 0) {
        LogPurger.purgeUpTo(division, index);
      }
    }

    @Override
    public void onFatalError(Throwable cause) {
      stateMachine.failUnlessStopping("saving a snapshot", cause);
    }
  }

  public Snapshotter snapshotter() {
    return snapshotter;
  }

  /**
   * Marks the shutdown as intended, so that Ratis closing is no longer reported as a fatal error.
   */
  public void expectClose() {
    stateMachine.expectClose();
  }

  /**
   * Closes the log and the peer port. The rest of Ratis's cleanup continues in the background.
   *
   * @return whether the log was closed, after which no more entries are applied
   */
  public boolean close() {
    return closeOnce.get();
  }

  private boolean closeServer() {
    expectClose();
    elections.stop();
    boolean logClosed =
        new RatisServerCloser(division, server, closeSnapshotReceiver, peerServer::close).run();

    snapshotFsyncExecutor.shutdown();
    durableIndexFile.close();
    appliedPositionFile.close();
    return logClosed;
  }

  /** Lets tests see why a leader steps down. */
  LeadershipTransferManager leadershipTransfers() {
    return leadershipTransfers;
  }

  /** Lets tests send requests to Ratis itself. */
  RaftServer server() {
    return server;
  }
}
