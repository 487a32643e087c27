package io.tidemark.raftcore.ratis;

import com.google.protobuf.ByteString;
import io.tidemark.raftcore.apply.ApplyListener;
import io.tidemark.raftcore.apply.LocalReplica;
import io.tidemark.raftcore.config.PeerAddressMapper;
import io.tidemark.raftcore.config.PeerInfo;
import io.tidemark.raftcore.config.RaftMemberConfig;
import io.tidemark.raftcore.lease.LeaderLog;
import io.tidemark.raftcore.membership.ReplicationGroup;
import io.tidemark.raftcore.metrics.PeerMetrics;
import io.tidemark.raftcore.metrics.SnapshotMetrics;
import io.tidemark.raftcore.peer.PeerHandler;
import io.tidemark.raftcore.peer.PeerService;
import io.tidemark.raftcore.peer.ReverseStreamRegistry;
import io.tidemark.raftcore.peer.SubmitResult;
import io.tidemark.raftcore.ratis.config.RatisProperties;
import io.tidemark.raftcore.ratis.config.TidemarkRpcFactory;
import io.tidemark.raftcore.ratis.election.LeadershipTransferManager;
import io.tidemark.raftcore.ratis.election.VoteFsyncInterceptor;
import io.tidemark.raftcore.ratis.log.DivisionLog;
import io.tidemark.raftcore.ratis.log.DurableIndexFile;
import io.tidemark.raftcore.ratis.log.LogFlushTracker;
import io.tidemark.raftcore.ratis.log.LogPurger;
import io.tidemark.raftcore.ratis.log.RaftEventListener;
import io.tidemark.raftcore.ratis.replication.DivisionLeadership;
import io.tidemark.raftcore.ratis.replication.LeaderCommitTracker;
import io.tidemark.raftcore.ratis.replication.LogAppenderRegistry;
import io.tidemark.raftcore.ratis.replication.PeerReconnector;
import io.tidemark.raftcore.ratis.rpc.LocalRequestFactory;
import io.tidemark.raftcore.ratis.rpc.ShadedByteStrings;
import io.tidemark.raftcore.ratis.snapshot.SnapshotReceiver;
import io.tidemark.raftcore.ratis.transport.InlineCallExecutorSupplier;
import io.tidemark.raftcore.ratis.transport.PeerAddressBook;
import io.tidemark.raftcore.ratis.transport.PeerTransport;
import io.tidemark.raftcore.ratis.workaround.AppendReplyExecutor;
import io.tidemark.raftcore.ratis.workaround.ApplySignalFix;
import io.tidemark.raftcore.ratis.workaround.RatisServerCloser;
import io.tidemark.raftcore.ratis.workaround.SegmentFileChannel;
import io.tidemark.raftcore.ratis.workaround.TruncationFlushIndexGuard;
import io.tidemark.raftcore.readindex.ReadIndexCoordinator;
import io.tidemark.raftcore.snapshot.SnapshotPins;
import io.tidemark.raftcore.snapshot.SnapshotStorage;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import org.apache.ratis.conf.Parameters;
import org.apache.ratis.grpc.GrpcConfigKeys;
import org.apache.ratis.grpc.GrpcTlsConfig;
import org.apache.ratis.protocol.RaftClientAsynchronousProtocol;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftClientRequest;
import org.apache.ratis.protocol.RaftGroup;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.protocol.SetConfigurationRequest;
import org.apache.ratis.server.DivisionInfo;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.server.storage.RaftStorageDirectory;
import org.apache.ratis.thirdparty.io.grpc.ManagedChannel;
import org.apache.ratis.util.ExitUtils;
import org.apache.ratis.util.LifeCycle;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One member's Ratis server: submitting, who leads, purging the log.
 *
 * <p>Thread-safe. Nothing blocks but {@link #start}, {@link #purge} and {@link #close}.
 */
public final class RatisNode implements LeaderLog {
  private static final Logger LOG = LoggerFactory.getLogger(RatisNode.class);

  private final String id;
  private final RaftServer server;
  private final RaftServer.Division division;
  private final TidemarkStateMachine stateMachine;
  private final PeerTransport transport;
  private final PeerServer peerServer;
  private final PeerAddressBook addressBook;
  private final LogAppenderRegistry appenders;
  private final DivisionLeadership leadership;
  private final ReadIndexCoordinator readIndexCoordinator;
  private final RatisGroup ratisGroup;
  private final DivisionLog log;
  private final TruncationFlushIndexGuard truncationGuard;
  private final LogFlushTracker flushTracker = new LogFlushTracker();
  private final DurableIndexFile durableIndexFile;
  private final LocalRequestFactory requests;
  private final LeadershipTransferManager leadershipTransfers;
  private final LeaderCommitTracker leaderCommitTracker;
  private final PeerReconnector reconnector;
  private final ExecutorService snapshotFsyncExecutor;
  private final boolean fsync;

  /**
   * Builds a server that isn't started yet. Its peer port is bound by {@link #start}.
   *
   * @param storageDir Ratis's directory
   * @param stagingDir directory for a checkpoint in the making
   * @param transport how members talk; stays the caller's
   * @param peerMetrics counts what they say
   * @throws IOException if the directory can't be used
   */
  public RatisNode(
      RaftMemberConfig config,
      PeerAddressMapper addressMapper,
      Path storageDir,
      Path stagingDir,
      LocalReplica replica,
      SnapshotStorage snapshots,
      ApplyListener listener,
      RaftEventListener events,
      PeerHandler peerHandler,
      ReverseStreamRegistry reverseStreams,
      PeerTransport transport,
      PeerMetrics peerMetrics)
      throws IOException {
    ExitUtils.disableSystemExit(); // an embedded member never ends the JVM
    this.id = peerId(config.memberId());
    RaftPeerId peerId = RaftPeerId.valueOf(id);
    UUID groupUuid = group(config.clusterId());
    RaftGroupId groupId = RaftGroupId.valueOf(groupUuid);
    Path groupDirectory = storageDir.resolve(groupUuid.toString());
    this.stateMachine =
        new TidemarkStateMachine(
            replica,
            snapshots,
            stagingDir,
            listener,
            events,
            config.limits().retainedLogBytesAtStart());
    this.transport = transport;
    this.fsync = config.wal().fsync();
    this.appenders = new LogAppenderRegistry(peerMetrics);
    this.snapshotFsyncExecutor =
        InlineCallExecutorSupplier.newCachedPool("tidemark-" + id + "-snapshot-sync");
    SnapshotReceiver snapshotReceiver =
        new SnapshotReceiver(
            groupDirectory,
            this::truncateConflicting,
            stateMachine::pauseCount,
            e -> events.onFatalError("bringing in a snapshot", e),
            config.electionTimeout().dividedBy(2),
            fsync ->
                snapshotFsyncExecutor.execute(
                    () -> peerMetrics.snapshotFsyncSeconds().time(fsync)));
    VoteFsyncInterceptor voteFsync =
        new VoteFsyncInterceptor(
            groupDirectory.resolve(RaftStorageDirectory.CURRENT_DIR_NAME), events);
    stateMachine.beforeEachLeaderChange(voteFsync::fsync);
    this.addressBook = new PeerAddressBook(id, addressMapper);
    this.peerServer =
        new PeerServer(
            id,
            config,
            snapshotReceiver,
            voteFsync,
            transport,
            addressBook,
            peerMetrics,
            peerHandler::rejectsMessagesFrom);
    peerServer.setServices(
        PeerService.define(groupUuid, peerHandler),
        PeerService.defineClusterService(peerHandler),
        reverseStreams.service());
    for (PeerInfo initialMember : config.initialMembers()) {
      addressBook.put(peerId(initialMember.id()), initialMember.peerUrls());
    }
    Parameters parameters = new Parameters();
    parameters.put(TidemarkRpcFactory.APPENDERS_KEY, appenders, LogAppenderRegistry.class);
    parameters.put(TidemarkRpcFactory.SNAPSHOT_PINS_KEY, snapshots.pins(), SnapshotPins.class);
    parameters.put(
        TidemarkRpcFactory.HEARTBEAT_INTERVAL_KEY, config.heartbeatInterval(), Duration.class);
    GrpcConfigKeys.Server.setServicesCustomizer(parameters, peerServer);
    GrpcTlsConfig tls = transport.ratisTlsConfig();
    if (tls != null) {
      GrpcConfigKeys.TLS.setConf(parameters, tls);
    }
    RaftServer.Builder builder =
        RaftServer.newBuilder()
            .setServerId(peerId)
            .setGroup(RaftGroup.valueOf(groupId, InitialRaftGroup.peers(config, addressBook)))
            .setStateMachine(stateMachine)
            .setProperties(
                RatisProperties.of(
                    config, storageDir, InitialRaftGroup.isSoleVoter(config, replica)))
            .setParameters(parameters)
            .setOption(RaftStorage.StartupOption.RECOVER);
    this.server = buildServer(builder);
    this.division = division(groupId);
    this.durableIndexFile =
        new DurableIndexFile(groupDirectory.resolve(RaftStorageDirectory.CURRENT_DIR_NAME));
    this.truncationGuard =
        new TruncationFlushIndexGuard(division, events, durableIndexFile, flushTracker);
    stateMachine.beforeEachTruncate(truncationGuard::onTruncateQueued);
    this.leadership = new DivisionLeadership(division, appenders);
    peerServer.setFollowerCheck(leadership::isFollowerInTerm);
    this.requests = new LocalRequestFactory(peerId, groupId);
    this.leadershipTransfers =
        new LeadershipTransferManager(
            server,
            division,
            requests,
            leadership,
            appenders,
            config.heartbeatInterval(),
            config.electionTimeout());
    this.leaderCommitTracker = new LeaderCommitTracker(division, leadership);
    this.reconnector = new PeerReconnector(server, leadership);
    this.readIndexCoordinator = new ReadIndexCoordinator(leadership);
    this.ratisGroup = new RatisGroup(this, division, appenders, config.electionTimeout());
    appenders.attach(readIndexCoordinator);
    this.log = new DivisionLog(division, snapshots, groupDirectory);
  }

  private RaftServer buildServer(RaftServer.Builder builder) throws IOException {
    try {
      return builder.build();
    } catch (IOException | RuntimeException e) {
      peerServer.close();
      throw e;
    }
  }

  private RaftServer.Division division(RaftGroupId groupId) throws IOException {
    try {
      return server.getDivision(groupId);
    } catch (IOException | RuntimeException e) {
      stateMachine.expectClose();
      server.close();
      peerServer.close();
      throw e;
    }
  }

  private void truncateConflicting(TermIndex snapshot) throws IOException {
    truncationGuard.truncateConflicting(snapshot);
  }

  /** A member's id as Ratis knows it. */
  public static String peerId(long memberId) {
    return Long.toHexString(memberId);
  }

  /** A member's id out of its Ratis id. */
  public static long memberId(String peerId) {
    return Long.parseUnsignedLong(peerId, 16);
  }

  /** A cluster's group. */
  public static UUID group(long clusterId) {
    return new UUID(0x7469_6465_6d61_4000L, 0x8000_0000_0000_0000L ^ clusterId);
  }

  /** Opens a channel to a member's peer port. */
  public ManagedChannel openChannel(String peerId) {
    return transport.openChannel(addressBook.target(peerId));
  }

  /** Binds the peer port, opens the log and joins the group. */
  public void start() throws IOException {
    addressBook.register();
    AppendReplyExecutor.install(division, peerServer.eventLoop());
    log.open(server::start);
    truncationGuard.install();
    peerServer.onDivisionStarted(division);
    ApplySignalFix.install(division);
    Runnable insertChannel =
        SegmentFileChannel.installer(division.getRaftLog(), fsync, log::recordWrite);
    stateMachine.beforeEachFlush(
        () -> {
          insertChannel.run();
          flushTracker.onFlushStarted();
        });
  }

  /** Completes on the log worker when the log's flush in progress ends; at once without one. */
  public CompletableFuture<Void> logFlushed() {
    return flushTracker.completion();
  }

  /** The configuration. */
  public ReplicationGroup group() {
    return ratisGroup;
  }

  /** Where this member finds the others. */
  public PeerAddressBook addressBook() {
    return addressBook;
  }

  /** The bound peer port; -1 for a Unix socket. */
  public int peerPort() {
    return peerServer.isUnix() ? -1 : server.getServerRpc().getInetSocketAddress().getPort();
  }

  /** This member's peer id. */
  public String id() {
    return id;
  }

  /** The index rounds of this member's leadership. */
  public ReadIndexCoordinator readIndexCoordinator() {
    return readIndexCoordinator;
  }

  /** The leader this member knows of. */
  public @Nullable String leader() {
    DivisionInfo info = division.getInfo();
    if (!info.isAlive()) {
      return null;
    }
    RaftPeerId leader = info.getLeaderId();
    return leader == null ? null : leader.toString();
  }

  /** Whether this member leads, ready or not. */
  public boolean isLeader() {
    return leadership.isLeader();
  }

  /** Whether this member is a candidate or pre-candidate. */
  public boolean isCandidate() {
    return division.getInfo().isCandidate();
  }

  /** Whether Ratis has started and is not closing. */
  public boolean isRunning() {
    return division.getInfo().getLifeCycleState() == LifeCycle.State.RUNNING;
  }

  /** The leader's match index for each follower, by peer id; empty on other members. */
  public Map<String, Long> matchIndexes() {
    return isLeader() ? appenders.matchIndexes() : Map.of();
  }

  /** The current term. */
  public long term() {
    return division.getInfo().getCurrentTerm();
  }

  /** The highest index that this member knows to be committed. */
  public long commitIndex() {
    return division.getRaftLog().getLastCommittedIndex();
  }

  /** Whether this member doesn't vote. */
  public boolean isLearner() {
    return division.getInfo().isListener();
  }

  /** What was heard of the leader's commit index. */
  public LeaderCommitTracker leaderCommitTracker() {
    return leaderCommitTracker;
  }

  /** Giving leadership away. */
  public LeadershipTransferManager leadershipTransfers() {
    return leadershipTransfers;
  }

  /** Called now and then: while nobody leads, connects to voters that may be back. */
  public void reconnectIfLeaderless() {
    if (leader() == null) {
      reconnector.reconnect();
    }
  }

  @Override
  public long readyLeaderTerm() {
    long termBefore = term();
    return leadership.isLeaderReady() && term() == termBefore ? termBefore : -1;
  }

  /** Tries once to append an entry here. Never completes exceptionally. */
  @Override
  public CompletableFuture<SubmitResult> submit(ByteString entry) {
    return submit(ShadedByteStrings.toRatis(entry));
  }

  /** As the other, for bytes that are never written again. */
  public CompletableFuture<SubmitResult> submit(byte[] entry) {
    return submit(ShadedByteStrings.toRatis(entry));
  }

  private CompletableFuture<SubmitResult> submit(
      org.apache.ratis.thirdparty.com.google.protobuf.ByteString entry) {
    long callId = requests.nextCallId();
    AppendAttempt attempt = stateMachine.registerAttempt(callId);
    RaftClientRequest request = requests.newWriteRequest(callId, entry);
    try {
      // On the division: the server's own method would hop to a pool and wait there.
      return ((RaftClientAsynchronousProtocol) division)
          .submitClientRequestAsync(request)
          .handle((reply, failure) -> toSubmitResult(callId, attempt, reply, failure));
    } catch (IOException | RuntimeException e) {
      return CompletableFuture.completedFuture(toSubmitResult(callId, attempt, null, e));
    }
  }

  private SubmitResult toSubmitResult(
      long callId,
      AppendAttempt attempt,
      @Nullable RaftClientReply reply,
      @Nullable Throwable failure) {
    stateMachine.unregisterAttempt(callId);
    if (reply != null && failure == null && reply.isSuccess()) {
      return SubmitResult.APPLIED;
    }
    return attempt.isAppended() ? SubmitResult.UNKNOWN : SubmitResult.REJECTED;
  }

  /**
   * Lets the log up to an index go, whoever may still lack it. Whole closed segments go.
   *
   * @param index must be inside the latest snapshot; negative = nothing
   */
  public void purge(long index) {
    if (index >= 0) {
      LogPurger.purgeUpTo(division, index);
    }
  }

  /** What the log looks like. */
  public SnapshotMetrics.LogStats log() {
    return log;
  }

  /** From now on Ratis's closing is no fault. */
  public void expectClose() {
    stateMachine.expectClose();
  }

  /**
   * Closes the log and the peer port. What Ratis only tidies up goes on for a while.
   *
   * @return whether the log is closed, so that nothing will be applied any more
   */
  public boolean close() {
    expectClose();
    boolean logClosed =
        new RatisServerCloser(division, server, stateMachine::logWorker, peerServer::close).run();
    addressBook.close();
    snapshotFsyncExecutor.shutdown();
    durableIndexFile.close();
    return logClosed;
  }

  /** Changes the configuration. May stay open when the majority is lost. */
  CompletableFuture<RaftClientReply> setConfiguration(SetConfigurationRequest.Arguments arguments) {
    try {
      return server.setConfigurationAsync(requests.newSetConfigurationRequest(arguments));
    } catch (IOException e) {
      return CompletableFuture.failedFuture(e);
    }
  }
}
