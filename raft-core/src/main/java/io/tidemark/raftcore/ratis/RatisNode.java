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
  private final PeerServer port;
  private final PeerAddressBook addresses;
  private final LogAppenderRegistry appenders;
  private final DivisionLeadership leadership;
  private final ReadIndexCoordinator rounds;
  private final RatisGroup ratisGroup;
  private final DivisionLog log;
  private final TruncationFlushIndexGuard cuts;
  private final LogFlushTracker flush = new LogFlushTracker();
  private final DurableIndexFile durableIndex;
  private final LocalRequestFactory requests;
  private final LeadershipTransferManager transfers;
  private final LeaderCommitTracker leaderCommit;
  private final PeerReconnector voterLines;
  private final ExecutorService snapshotSyncs;
  private final boolean fsync;

  /**
   * Builds a server that isn't started yet. Its peer port is bound by {@link #start}.
   *
   * @param storage Ratis's directory
   * @param building directory for a checkpoint in the making
   * @param transport how members talk; stays the caller's
   * @param traffic counts what they say
   * @throws IOException if the directory can't be used
   */
  public RatisNode(
      RaftMemberConfig settings,
      PeerAddressMapper routes,
      Path storage,
      Path building,
      LocalReplica replica,
      SnapshotStorage snapshots,
      ApplyListener listener,
      RaftEventListener events,
      PeerHandler peers,
      ReverseStreamRegistry reverse,
      PeerTransport transport,
      PeerMetrics traffic)
      throws IOException {
    ExitUtils.disableSystemExit(); // an embedded member never ends the JVM
    this.id = peerId(settings.memberId());
    RaftPeerId peerId = RaftPeerId.valueOf(id);
    UUID group = group(settings.clusterId());
    RaftGroupId groupId = RaftGroupId.valueOf(group);
    Path groupDirectory = storage.resolve(group.toString());
    this.stateMachine =
        new TidemarkStateMachine(
            replica, snapshots, building, listener, events, settings.limits().keptAtStartBytes());
    this.transport = transport;
    this.fsync = settings.wal().fsync();
    this.appenders = new LogAppenderRegistry(traffic);
    this.snapshotSyncs = InlineCallExecutorSupplier.pool("tidemark-" + id + "-snapshot-sync");
    SnapshotReceiver arriving =
        new SnapshotReceiver(
            groupDirectory,
            this::makeWayFor,
            stateMachine::pauses,
            e -> events.fault("bringing in a snapshot", e),
            settings.electionTimeout().dividedBy(2),
            fsync -> snapshotSyncs.execute(() -> traffic.snapshotFsyncSeconds().time(fsync)));
    VoteFsyncInterceptor votes =
        new VoteFsyncInterceptor(
            groupDirectory.resolve(RaftStorageDirectory.CURRENT_DIR_NAME), events);
    stateMachine.beforeEachLeader(votes::sync);
    this.port = new PeerServer(id, settings, arriving, votes, transport, traffic, peers::refuses);
    port.serve(
        PeerService.define(group, peers), PeerService.defineForAll(peers), reverse.service());
    this.addresses = new PeerAddressBook(id, routes);
    for (PeerInfo founder : settings.founders()) {
      addresses.put(peerId(founder.id()), founder.peerUrls());
    }
    Parameters parameters = new Parameters();
    parameters.put(TidemarkRpcFactory.APPENDERS, appenders, LogAppenderRegistry.class);
    parameters.put(TidemarkRpcFactory.DELIVERIES, snapshots.deliveries(), SnapshotPins.class);
    parameters.put(TidemarkRpcFactory.HEARTBEAT, settings.heartbeatInterval(), Duration.class);
    GrpcConfigKeys.Server.setServicesCustomizer(parameters, port);
    GrpcTlsConfig tls = transport.ratis();
    if (tls != null) {
      GrpcConfigKeys.TLS.setConf(parameters, tls);
    }
    RaftServer.Builder builder =
        RaftServer.newBuilder()
            .setServerId(peerId)
            .setGroup(RaftGroup.valueOf(groupId, InitialRaftGroup.peers(settings, addresses)))
            .setStateMachine(stateMachine)
            .setProperties(
                RatisProperties.of(settings, storage, InitialRaftGroup.alone(settings, replica)))
            .setParameters(parameters)
            .setOption(RaftStorage.StartupOption.RECOVER);
    this.server = built(builder);
    this.division = division(groupId);
    this.durableIndex =
        new DurableIndexFile(groupDirectory.resolve(RaftStorageDirectory.CURRENT_DIR_NAME));
    this.cuts = new TruncationFlushIndexGuard(division, events, durableIndex, flush);
    stateMachine.beforeEachCut(cuts::onQueued);
    this.leadership = new DivisionLeadership(division, appenders);
    port.following(leadership::follows);
    this.requests = new LocalRequestFactory(peerId, groupId);
    this.transfers =
        new LeadershipTransferManager(
            server,
            division,
            requests,
            leadership,
            appenders,
            settings.heartbeatInterval(),
            settings.electionTimeout());
    this.leaderCommit = new LeaderCommitTracker(division, leadership);
    this.voterLines = new PeerReconnector(server, leadership);
    this.rounds = new ReadIndexCoordinator(leadership);
    this.ratisGroup = new RatisGroup(this, division, appenders, settings.electionTimeout());
    appenders.attach(rounds);
    this.log = new DivisionLog(division, snapshots, groupDirectory);
  }

  private RaftServer built(RaftServer.Builder builder) throws IOException {
    try {
      return builder.build();
    } catch (IOException | RuntimeException e) {
      port.close();
      throw e;
    }
  }

  private RaftServer.Division division(RaftGroupId groupId) throws IOException {
    try {
      return server.getDivision(groupId);
    } catch (IOException | RuntimeException e) {
      stateMachine.expectClose();
      server.close();
      port.close();
      throw e;
    }
  }

  private void makeWayFor(TermIndex snapshot) throws IOException {
    cuts.makeWayFor(snapshot);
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
    return transport.open(addresses.target(peerId));
  }

  /** Binds the peer port, opens the log and joins the group. */
  public void start() throws IOException {
    addresses.open();
    AppendReplyExecutor.arrange(division, port.loop());
    log.open(server::start);
    cuts.guard();
    port.started(division);
    ApplySignalFix.mend(division);
    Runnable insertChannel =
        SegmentFileChannel.insertion(division.getRaftLog(), fsync, log::written);
    stateMachine.beforeEachFlush(
        () -> {
          insertChannel.run();
          flush.started();
        });
  }

  /** Completes on the log worker when the log's flush in progress ends; at once without one. */
  public CompletableFuture<Void> logFlushed() {
    return flush.completion();
  }

  /** The configuration. */
  public ReplicationGroup group() {
    return ratisGroup;
  }

  /** Where this member finds the others. */
  public PeerAddressBook addresses() {
    return addresses;
  }

  /** The bound peer port; -1 for a Unix socket. */
  public int peerPort() {
    return port.isUnix() ? -1 : server.getServerRpc().getInetSocketAddress().getPort();
  }

  /** This member's peer id. */
  public String id() {
    return id;
  }

  /** The index rounds of this member's leadership. */
  public ReadIndexCoordinator rounds() {
    return rounds;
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
  public boolean leads() {
    return leadership.leads();
  }

  /** Whether this member is a candidate or pre-candidate. */
  public boolean campaigns() {
    return division.getInfo().isCandidate();
  }

  /** Whether Ratis has started and is not closing. */
  public boolean isRunning() {
    return division.getInfo().getLifeCycleState() == LifeCycle.State.RUNNING;
  }

  /** The leader's match index for each follower, by peer id; empty on other members. */
  public Map<String, Long> matchIndexes() {
    return leads() ? appenders.matchIndexes() : Map.of();
  }

  /** The current term. */
  public long term() {
    return division.getInfo().getCurrentTerm();
  }

  /** The highest index that this member knows to be committed. */
  public long committed() {
    return division.getRaftLog().getLastCommittedIndex();
  }

  /** Whether this member doesn't vote. */
  public boolean isLearner() {
    return division.getInfo().isListener();
  }

  /** What was heard of the leader's commit index. */
  public LeaderCommitTracker leaderCommit() {
    return leaderCommit;
  }

  /** Giving leadership away. */
  public LeadershipTransferManager transfers() {
    return transfers;
  }

  /** Called now and then: while nobody leads, connects to voters that may be back. */
  public void lookForVoters() {
    if (leader() == null) {
      voterLines.connect();
    }
  }

  @Override
  public long leadingTerm() {
    long before = term();
    return leadership.ready() && term() == before ? before : -1;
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
    AppendAttempt submission = stateMachine.announce(callId);
    RaftClientRequest request = requests.write(callId, entry);
    try {
      // On the division: the server's own method would hop to a pool and wait there.
      return ((RaftClientAsynchronousProtocol) division)
          .submitClientRequestAsync(request)
          .handle((reply, failure) -> conclude(callId, submission, reply, failure));
    } catch (IOException | RuntimeException e) {
      return CompletableFuture.completedFuture(conclude(callId, submission, null, e));
    }
  }

  private SubmitResult conclude(
      long callId,
      AppendAttempt submission,
      @Nullable RaftClientReply reply,
      @Nullable Throwable failure) {
    stateMachine.forget(callId);
    if (reply != null && failure == null && reply.isSuccess()) {
      return SubmitResult.DONE;
    }
    return submission.appended() ? SubmitResult.UNKNOWN : SubmitResult.REFUSED;
  }

  /**
   * Lets the log up to an index go, whoever may still lack it. Whole closed segments go.
   *
   * @param index must be inside the latest snapshot; negative = nothing
   */
  public void purge(long index) {
    if (index >= 0) {
      LogPurger.upTo(division, index);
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
    boolean quiet =
        new RatisServerCloser(division, server, stateMachine::logWorker, port::close).run();
    addresses.close();
    snapshotSyncs.shutdown();
    durableIndex.close();
    return quiet;
  }

  /** Changes the configuration. May stay open when the majority is lost. */
  CompletableFuture<RaftClientReply> configure(SetConfigurationRequest.Arguments arguments) {
    try {
      return server.setConfigurationAsync(requests.configure(arguments));
    } catch (IOException e) {
      return CompletableFuture.failedFuture(e);
    }
  }
}
