package io.tidemark.raftcore.node;

import com.codahale.metrics.MetricRegistry;
import com.google.protobuf.ByteString;
import io.grpc.ManagedChannel;
import io.grpc.ServerServiceDefinition;
import io.tidemark.api.peerpb.ForwardRequest;
import io.tidemark.api.peerpb.ForwardResponse;
import io.tidemark.api.peerpb.ReadIndexRequest;
import io.tidemark.api.peerpb.ReadIndexResponse;
import io.tidemark.common.concurrent.OnDemandTimer;
import io.tidemark.raftcore.CheckpointSource;
import io.tidemark.raftcore.Leadership;
import io.tidemark.raftcore.LogLayout;
import io.tidemark.raftcore.LogReader;
import io.tidemark.raftcore.PeerIds;
import io.tidemark.raftcore.RaftEventListener;
import io.tidemark.raftcore.ReplicatedStateMachine;
import io.tidemark.raftcore.ReplicationGroup;
import io.tidemark.raftcore.config.RaftNodeConfig;
import io.tidemark.raftcore.metrics.PeerMetrics;
import io.tidemark.raftcore.metrics.SnapshotMetrics;
import io.tidemark.raftcore.metrics.TidemarkMetricRegistries;
import io.tidemark.raftcore.peer.PeerClient;
import io.tidemark.raftcore.peer.PeerHandler;
import io.tidemark.raftcore.peer.PeerRpcMethods;
import io.tidemark.raftcore.peer.PeerServices;
import io.tidemark.raftcore.peer.ReverseStreamDialer;
import io.tidemark.raftcore.peer.ReverseStreamRegistry;
import io.tidemark.raftcore.peer.SubmitResult;
import io.tidemark.raftcore.ratis.RatisNode;
import io.tidemark.raftcore.ratis.workaround.RatisVersion;
import io.tidemark.raftcore.readindex.AppliedIndexTracker;
import io.tidemark.raftcore.readindex.NotLeaderException;
import io.tidemark.raftcore.transport.PeerAddressBook;
import io.tidemark.raftcore.transport.PeerTransport;
import java.io.IOException;
import java.net.URI;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;

/**
 * One member's end of the replicated log, like the {@code Node} of etcd's Raft library. It routes
 * proposals and ReadIndex requests to the leader, and passes committed entries to a {@link
 * ReplicatedStateMachine}.
 *
 * <p>It is the only way into a running log. {@link #leadership} tells who leads, {@link #group} who
 * follows and how closely, and {@link #entries} what the log holds.
 *
 * <p>The application drives its clock: it calls {@link #tick} and {@link #maintainConnections} on
 * the timer thread. Thread-safe otherwise; only {@link #start}, {@link #stop}, {@link #close} and
 * {@link #checkClassPath} block.
 */
public final class ReplicatedLog implements AutoCloseable {
  /**
   * The threads of the application that the log uses.
   *
   * @param timer a single thread, which must not block
   * @param background takes the snapshots
   */
  public record Threads(ScheduledExecutorService timer, Executor background) {}

  private final String self;
  private final RaftNodeConfig config;
  private final PeerAddressBook addressBook;
  private final PeerTransport transport;
  private final PeerRpcMethods methods;
  private final PeerMetrics peerMetrics;
  private final RatisNode node;
  private final ReverseStreamRegistry reverseStreams;
  private final PeerClient peers;
  private final ReverseStreamDialer reverseDialer;
  private final OnDemandTimer readIndexTimer;
  private volatile Predicate<String> isRemoved = peerId -> false;
  private volatile UnaryOperator<ByteString> beforeAppend = UnaryOperator.identity();

  /**
   * Builds the log without opening it or binding the peer port.
   *
   * @param transport remains the caller's to close
   * @throws IOException if the directory is unusable
   */
  public ReplicatedLog(
      RaftNodeConfig config,
      PeerAddressBook addressBook,
      PeerTransport transport,
      CheckpointSource store,
      Threads threads,
      MetricRegistry registry,
      SnapshotMetrics snapshotMetrics)
      throws IOException {
    this.self = PeerIds.of(config.memberId());
    this.config = config;
    this.addressBook = addressBook;
    this.transport = transport;
    this.methods = new PeerRpcMethods(LogLayout.groupId(config.clusterId()));
    this.peerMetrics = new PeerMetrics(registry, self);
    TidemarkMetricRegistries.register(self, registry);
    try {
      this.node =
          new RatisNode(
              config,
              addressBook,
              transport,
              store,
              threads.background(),
              peerMetrics,
              snapshotMetrics);
    } catch (IOException | RuntimeException e) {
      TidemarkMetricRegistries.unregister(self);
      throw e;
    }
    this.reverseStreams =
        new ReverseStreamRegistry(methods, self, addressBook::contains, config.electionTimeout());
    this.peers =
        new PeerClient(
            methods, peer -> transport.openChannel(addressBook, peer), reverseStreams, peerMetrics);
    this.reverseDialer = new ReverseStreamDialer(methods, self, peers);
    this.readIndexTimer =
        new OnDemandTimer(
            threads.timer(),
            RaftNodeConfig.tickInterval(config.electionTimeout()),
            this::tickReadIndex);
  }

  /**
   * Checks that the class path has exactly the Raft library that this module was built for. Call it
   * before anything opens a log, running or stopped. Blocks on reading the jars.
   *
   * @throws IllegalStateException if it has another version, or a second copy
   */
  public static void checkClassPath() throws IOException {
    RatisVersion.check();
  }

  /**
   * Opens the log, binds the peer port and joins the group. The entries after the store's applied
   * position are then applied again.
   *
   * @param appliedIndex advanced by the state machine; a follower reads no entries far beyond it
   */
  public void start(
      ReplicatedStateMachine stateMachine,
      AppliedIndexTracker appliedIndex,
      RaftEventListener events,
      PeerServices services)
      throws IOException {
    isRemoved = id -> PeerIds.isWellFormed(id) && services.isRemoved().test(PeerIds.memberId(id));
    beforeAppend = stateMachine::beforeAppend;
    List<PeerHandler<?, ?>> leaderMethods = new ArrayList<>();
    leaderMethods.add(
        new PeerHandler<>(methods.forward, request -> onForward(stateMachine, request)));
    leaderMethods.add(new PeerHandler<>(methods.readIndex, this::onReadIndex));
    leaderMethods.addAll(services.leaderMethods());
    reverseDialer.serve(leaderMethods);

    ServerServiceDefinition.Builder unary = ServerServiceDefinition.builder(methods.service);
    unary.addMethod(new PeerHandler<>(methods.ping, CompletableFuture::completedFuture).unary());
    leaderMethods.forEach(method -> unary.addMethod(method.unary()));
    services.otherMethods().forEach(method -> unary.addMethod(method.unary()));
    node.start(
        stateMachine,
        appliedIndex,
        events,
        services,
        List.of(unary.build(), reverseStreams.service(leaderMethods)));
  }

  /** Returns this member's {@linkplain PeerIds peer ID}. */
  public String peerId() {
    return self;
  }

  public Leadership leadership() {
    return node.leadership();
  }

  public ReplicationGroup group() {
    return node.group();
  }

  public LogReader entries() {
    return node.entries();
  }

  /** Returns the names of the members, and the peer URLs that this member dials. */
  public PeerAddressBook addressBook() {
    return addressBook;
  }

  /** Returns the bound peer port, or -1 for a Unix socket. */
  public int peerPort() {
    return node.peerPort();
  }

  /** Opens a channel to whichever process a peer URL now leads to. The caller shuts it down. */
  public ManagedChannel openChannel(URI peerUrl) {
    return transport.openChannel(peerUrl, addressBook.addressMapper());
  }

  /** Returns the client for the methods of the {@link PeerServices}. */
  public PeerClient peers() {
    return peers;
  }

  public PeerMetrics peerMetrics() {
    return peerMetrics;
  }

  /**
   * Tries once to append an entry to the log of a leader, which may be this member. The future
   * never completes exceptionally. Compare etcd's {@code MsgProp}.
   */
  public CompletableFuture<SubmitResult> propose(
      String leader, ByteString entry, long timeoutNanos) {
    return leader.equals(self)
        ? node.submit(beforeAppend.apply(entry))
        : peers.forward(leader, entry, timeoutNanos);
  }

  /**
   * Like {@link #propose}, for an entry that the leader itself has made. It is appended unchanged,
   * and rejected unless this member is the leader.
   */
  public CompletableFuture<SubmitResult> proposeAsLeader(ByteString entry) {
    return node.submit(entry);
  }

  /**
   * Asks the leader for an index that covers every entry committed before this call. The future
   * fails if there is no leader or the request does not reach it.
   */
  public CompletableFuture<Long> readIndex(long timeoutNanos) {
    String leader = leadership().leader();
    if (leader == null) {
      return CompletableFuture.failedFuture(new NotLeaderException());
    }
    return leader.equals(self)
        ? readIndexAsLeader()
        : peers.readIndex(
            leader,
            ReadIndexRequest.newBuilder().setPeerId(self).setTerm(leadership().term()).build(),
            timeoutNanos);
  }

  /** Like {@link #readIndex}, but fails unless this member is the leader. */
  public CompletableFuture<Long> readIndexAsLeader() {
    return retryingHeartbeats(node.readIndexCoordinator().readIndex());
  }

  /**
   * Takes a snapshot if a new member would have to apply many entries after the latest one. Must be
   * called on the apply thread.
   */
  public void onMembersChanged() {
    node.snapshotter().onMembersChanged();
  }

  /** Replaces the latest snapshot in the background, to free files that the store has deleted. */
  public void replaceSnapshot() {
    node.snapshotter().replaceLatest();
  }

  /**
   * Checks for a lost leader, silent followers and a stalled log. Must be called at least once per
   * heartbeat interval.
   */
  public void tick() {
    node.tick();
  }

  /** Must be called on the timer thread after {@link RaftEventListener#onLeadershipChanged}. */
  public void onLeadershipChanged() {
    node.onLeadershipChanged();
  }

  /**
   * Keeps the connections to the other members open, so that an election needs no handshake, and
   * drops what was kept for removed ones. Must be called twice per election timeout.
   */
  public void maintainConnections(Collection<Long> otherMembers) {
    for (ManagedChannel channel : node.channelsToVoters()) {
      peers.connect(channel, config.electionTimeout().toNanos() / 2);
    }
    peers.tick();
    reverseDialer.maintain(
        otherMembers.stream().map(PeerIds::of).toList(), leadership().isLeader());
    forgetRemovedPeers();
  }

  /** This is repeated, because a call that was in flight can create a channel or a series again. */
  private void forgetRemovedPeers() {
    node.removePeers(isRemoved);
    peers.removePeers(isRemoved);
    if (addressBook.removePeers(isRemoved) || peerMetrics.peerIds().stream().anyMatch(isRemoved)) {
      peerMetrics.removePeers(isRemoved);
    }
  }

  /** Announces {@link #stop}, so that the end of the log is no longer reported as a fatal error. */
  public void expectStop() {
    node.expectClose();
  }

  /**
   * Closes the log and the peer port. Idempotent.
   *
   * @return false if the apply thread may still be using the store
   */
  public boolean stop() {
    return node.close();
  }

  /** Stops the log, and closes the channels to the peers. */
  @Override
  public void close() {
    stop();
    peers.close();
    TidemarkMetricRegistries.unregister(self);
  }

  /** Lets this module's tests reach Ratis. */
  RatisNode node() {
    return node;
  }

  private CompletableFuture<ForwardResponse> onForward(
      ReplicatedStateMachine stateMachine, ForwardRequest request) {
    return stateMachine.accepts(request.getEntry())
        ? node.submit(beforeAppend.apply(request.getEntry())).thenApply(SubmitResult::toProto)
        : CompletableFuture.completedFuture(SubmitResult.REJECTED.toProto());
  }

  private CompletableFuture<ReadIndexResponse> onReadIndex(ReadIndexRequest request) {
    return retryingHeartbeats(
            node.readIndexCoordinator().readIndex(request.getPeerId(), request.getTerm()))
        .thenApply(index -> ReadIndexResponse.newBuilder().setIndex(index).build())
        .exceptionally(failure -> ReadIndexResponse.getDefaultInstance());
  }

  private CompletableFuture<Long> retryingHeartbeats(CompletableFuture<Long> round) {
    if (!round.isDone()) {
      readIndexTimer.arm();
    }
    return round;
  }

  private void tickReadIndex() {
    if (node.readIndexCoordinator().tick()) {
      readIndexTimer.arm();
    }
  }
}
