package io.tidemark.member.membership;

import com.google.protobuf.ByteString;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.Member;
import io.tidemark.api.peerpb.DescribeClusterRequest;
import io.tidemark.api.peerpb.DescribeClusterResponse;
import io.tidemark.common.concurrent.Futures;
import io.tidemark.common.concurrent.OnDemandTimer;
import io.tidemark.member.concurrent.MemberExecutors;
import io.tidemark.member.config.RaftMemberConfig;
import io.tidemark.member.datadir.MetadataFile;
import io.tidemark.member.peer.MemberRpc;
import io.tidemark.member.store.LocalReplica;
import io.tidemark.mvcc.ReadView;
import io.tidemark.raftcore.ReplicationGroup;
import io.tidemark.raftcore.config.PeerInfo;
import io.tidemark.raftcore.ratis.RatisNode;
import io.tidemark.raftcore.ratis.election.LeadershipTransferResult;
import io.tidemark.raftcore.readindex.AppliedIndexTracker;
import io.tidemark.raftcore.readindex.NotLeaderException;
import io.tidemark.statemachine.cluster.MemberChange;
import io.tidemark.statemachine.cluster.MemberTable;
import io.tidemark.statemachine.command.BatchId;
import io.tidemark.statemachine.command.Command;
import io.tidemark.statemachine.command.EntryCodec;
import io.tidemark.statemachine.feature.FeatureLevel;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Holds the last applied member table and keeps dependent state in sync with it: peer addresses,
 * the Ratis configuration, and the shutdown of this member after its removal.
 *
 * <p>The table is loaded on the apply thread. All other methods may be called from any thread.
 */
public final class MembershipManager implements ClusterAdmin, AutoCloseable {
  private static final Duration TICK = Duration.ofMillis(100);
  private static final long RPC_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final RaftMemberConfig config;
  private final LocalReplica replica;
  private final AppliedIndexTracker appliedIndex;
  private final RatisNode node;
  private final MemberRpc rpc;
  private final MemberExecutors executors;
  private final OnDemandTimer timer;
  private final ReplicationGroup group;
  private final PeerHealthTracker health;
  private final ConfStateReconciler reconciler;
  private final SelfRemovalMonitor removalMonitor;
  private final ConfChangeWaiter confChangeWaiter;
  private final MetadataFile metadata;
  private final MembershipLogger log;
  private final Set<Long> slowVoters = ConcurrentHashMap.newKeySet();
  private volatile List<Member> members = List.of();
  private volatile List<PeerInfo> peers;
  private volatile List<Long> peerIds = List.of();
  private volatile Set<Long> readReplicas = Set.of();
  private volatile Set<Long> removedIds = Set.of();

  /**
   * This member's learner flag from the table, or null until the table lists this member. Cached
   * because every RPC checks it.
   */
  private volatile @Nullable Boolean learner;

  /**
   * Creates the manager and loads the member table.
   *
   * @param probePeers has the peers probed now; does not block
   * @param onRemoved called once when this member has been removed and may stop
   */
  public MembershipManager(
      RaftMemberConfig config,
      LocalReplica replica,
      AppliedIndexTracker appliedIndex,
      RatisNode node,
      MemberRpc rpc,
      MemberExecutors executors,
      MetadataFile metadata,
      Runnable probePeers,
      Runnable onRemoved) {
    this.config = config;
    this.replica = replica;
    this.appliedIndex = appliedIndex;
    this.node = node;
    this.rpc = rpc;
    this.executors = executors;
    this.timer = new OnDemandTimer(executors.timer, TICK, this::tick);
    this.metadata = metadata;
    this.group = node.group();
    this.health = new PeerHealthTracker(group, config.electionTimeout(), System::nanoTime);
    this.peers = metadata.get().members();
    long self = config.memberId();
    this.reconciler =
        new ConfStateReconciler(self, group, () -> members, this::isRunning, executors.timer);
    this.removalMonitor = new SelfRemovalMonitor(self, group, probePeers, onRemoved);
    this.confChangeWaiter =
        new ConfChangeWaiter(
            self,
            group,
            reconciler::isChangeInProgress,
            removalMonitor::isOutOfConfiguration,
            timer::arm,
            executors.timer,
            executors.completion);
    this.log = new MembershipLogger(config.clusterId(), self);
    load();
    log.logRecovered(members);
    propagate();
  }

  /**
   * Reloads the member table. Called on the apply thread after a possible change, before any waiter
   * is notified of it.
   */
  public void reload() {
    List<Member> before = members;
    load();
    log.logChanges(before, members);
  }

  private void load() {
    try (ReadView view = replica.view()) {
      // Set first, so that no thread takes a new read replica for an ordinary learner.
      readReplicas = MemberTable.readReplicas(view);
      node.setReadReplicas(readReplicas);
      members = MemberTable.members(view);
      removedIds = MemberTable.removedIds(view);
    }
    Stream<Long> ids =
        members.isEmpty() ? peers.stream().map(PeerInfo::id) : members.stream().map(Member::getID);
    peerIds = ids.filter(id -> id != config.memberId()).toList();
    for (Member member : members) {
      if (member.getID() == config.memberId()) {
        learner = member.getIsLearner();
      }
    }
  }

  /**
   * Propagates the loaded table to the metadata record, the address book and the Ratis
   * configuration, records the feature level, and starts the shutdown if this member was removed.
   * Called on the apply thread; may block on disk I/O.
   */
  public void propagate() {
    if (removedIds.contains(config.memberId())) {
      removalMonitor.markRemoved(/* inConfiguration= */ true);
    }
    FeatureLevel level = replica.clusterVersion().level();
    long index = replica.applied().index();
    try {
      metadata.update(stored -> stored.withLevel(level).withMembers(index, members));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    List<PeerInfo> recorded = metadata.get().members();
    recorded.forEach(m -> node.addressBook().put(RatisNode.peerId(m.id()), m.peerUrls()));
    peers = recorded;
    executors.timer.execute(this::reconcile);
  }

  /** Returns the IDs of the members that have started at least once, including this one. */
  public List<Long> startedMemberIds() {
    return members.stream()
        .filter(member -> !member.getName().isEmpty())
        .map(Member::getID)
        .toList();
  }

  @Override
  public List<Member> members() {
    return members;
  }

  public Set<Long> readReplicas() {
    return readReplicas;
  }

  public List<Member> membersExceptReadReplicas() {
    return members.stream().filter(member -> !readReplicas.contains(member.getID())).toList();
  }

  public boolean isLoaded() {
    return !members.isEmpty();
  }

  public boolean isRemoved() {
    return removalMonitor.isRemoved();
  }

  /**
   * Returns whether this member is a learner according to the member table, or according to Ratis
   * until the table lists it.
   */
  @Override
  public boolean isLearner() {
    Boolean fromTable = learner;
    return fromTable == null ? node.isLearner() : fromTable;
  }

  /** Handles Ratis closing the Raft group. Returns whether the cause is this member's removal. */
  public boolean onGroupClosed() {
    return removalMonitor.onGroupClosed();
  }

  /**
   * Handles the response of a peer on the same timeline that has removed this member.
   *
   * @param inConfiguration whether this member is still in that peer's Raft configuration
   */
  public void onRemovalReported(boolean inConfiguration) {
    removalMonitor.markRemoved(inConfiguration);
  }

  @Override
  public CompletableFuture<Optional<EtcdError>> validateMemberChange(MemberChange change) {
    CompletableFuture<Optional<EtcdError>> result = new CompletableFuture<>();
    validateViaLeader(change, System.nanoTime() + config.requestTimeout().toNanos() / 2, result);
    return result;
  }

  private void validateViaLeader(
      MemberChange change, long deadlineNanos, CompletableFuture<Optional<EtcdError>> result) {
    String leader = node.leader();
    CompletableFuture<Optional<EtcdError>> response;
    if (leader == null) {
      response = CompletableFuture.failedFuture(new NotLeaderException());
    } else if (leader.equals(node.id())) {
      response = validateAsLeader(change, deadlineNanos - System.nanoTime());
    } else {
      // A reverse stream times out its requests promptly only while reads or writes are pending.
      response =
          rpc.validateMemberChange(leader, encode(change), RPC_TIMEOUT_NANOS)
              .orTimeout(RPC_TIMEOUT_NANOS, TimeUnit.NANOSECONDS);
    }
    Futures.whenComplete(
        response,
        (rejection, failure) -> {
          if (failure == null) {
            result.complete(rejection);
          } else if (System.nanoTime() - deadlineNanos > 0) {
            result.complete(
                Optional.of(
                    change instanceof MemberChange.Promote
                        ? EtcdError.TIMEOUT
                        : EtcdError.UNHEALTHY));
          } else {
            executors.retryLater(() -> validateViaLeader(change, deadlineNanos, result));
          }
        });
  }

  /**
   * Validates a membership change for a peer that considers this member the leader.
   *
   * @param entry the change as produced by {@link #encode}
   */
  public CompletableFuture<Optional<EtcdError>> validateAsLeader(ByteString entry) {
    List<Command> commands = EntryCodec.decode(entry).commands();
    return commands.size() == 1 && commands.get(0) instanceof Command.ChangeMembers change
        ? validateAsLeader(change.change(), RPC_TIMEOUT_NANOS / 2)
        : CompletableFuture.failedFuture(
            new IllegalArgumentException("entry is not a single membership change"));
  }

  /**
   * Validates a change after this member has applied all committed entries, because a follower may
   * already have responded to a client for an entry that the leader has not applied. After {@code
   * waitNanos} the stale table is used, so that an overloaded cluster can still be reconfigured;
   * the table's rules are checked again at apply time.
   */
  private CompletableFuture<Optional<EtcdError>> validateAsLeader(
      MemberChange change, long waitNanos) {
    CompletableFuture<Void> caughtUp = new CompletableFuture<>();
    appliedIndex.whenReached(node.commitIndex(), () -> caughtUp.complete(null));
    return caughtUp
        .completeOnTimeout(null, waitNanos, TimeUnit.NANOSECONDS)
        .thenCompose(done -> validate(change));
  }

  private CompletableFuture<Optional<EtcdError>> validate(MemberChange change) {
    if (change instanceof MemberChange.Promote promote && readReplicas.contains(promote.id())) {
      return CompletableFuture.completedFuture(Optional.of(EtcdError.READ_REPLICA_NOT_PROMOTABLE));
    }
    return group.isLeaderReady()
        ? CompletableFuture.completedFuture(
            change.accept(
                new ConfChangeValidator(config.memberId(), group, health::isStable, members)))
        : CompletableFuture.failedFuture(new NotLeaderException());
  }

  private static ByteString encode(MemberChange change) {
    return EntryCodec.encode(
        new BatchId(0, 0, 0), List.of(new Command.ChangeMembers(change).encode()));
  }

  @Override
  public CompletableFuture<Boolean> awaitMemberChange(MemberChange change) {
    return confChangeWaiter.await(change, System.nanoTime() + config.requestTimeout().toNanos());
  }

  @Override
  public CompletableFuture<Void> awaitOtherVoters() {
    DescribeClusterRequest barrier =
        DescribeClusterRequest.newBuilder().setLinearizable(true).build();
    List<CompletableFuture<?>> awaited = new ArrayList<>();
    for (PeerInfo voter : voters()) {
      long id = voter.id();
      if (id != config.memberId()) {
        CompletableFuture<?> passed =
            rpc.describe(RatisNode.peerId(id), barrier, config.electionTimeout().toNanos() / 4)
                .handle(
                    (response, failure) ->
                        failure == null ? slowVoters.remove(id) : slowVoters.add(id));
        if (!slowVoters.contains(id)) {
          awaited.add(passed);
        }
      }
    }
    return CompletableFuture.allOf(awaited.toArray(CompletableFuture<?>[]::new));
  }

  @Override
  public CompletableFuture<LeadershipTransferResult> transferLeadership(long targetId) {
    return transferLeadership(targetId, config.requestTimeout());
  }

  @Override
  public CompletableFuture<LeadershipTransferResult> transferLeadership(
      long targetId, Duration timeout) {
    return node.leadershipTransfers().transferLeadership(RatisNode.peerId(targetId), timeout);
  }

  /**
   * Returns this member's current view of the cluster, including the removal status of member
   * {@code id}.
   *
   * @param active whether that member has recently exchanged a probe with this one
   */
  public DescribeClusterResponse describe(long id, boolean active) {
    FeatureLevel level = replica.clusterVersion().level();
    try (ReadView view = replica.view()) {
      return DescribeClusterResponse.newBuilder()
          .setClusterId(config.clusterId())
          .setMemberId(config.memberId())
          .setDirectory(metadata.get().fields().getDirectory())
          .addAllPeerUrls(
              peers().stream()
                  .filter(peer -> peer.id() == config.memberId())
                  .flatMap(peer -> peer.urlStrings().stream())
                  .toList())
          .setMemberActive(active)
          .setHasLeader(node.leader() != null)
          .setRemoved(MemberTable.isRemoved(view, id))
          .setInConfiguration(group.confState().contains(id))
          .addAllMembers(MemberTable.members(view))
          .addAllInitialMembers(MemberTable.initialMembers(view))
          .setFeatureLevel(level.number())
          .setFeatureLevelRelease(level.release())
          .build();
    }
  }

  /**
   * Returns whether Raft messages from a member are rejected, which is the case once it has been
   * removed from both the member table and the Raft configuration. Until then a removed leader may
   * still need to transfer leadership. Does not block.
   */
  public boolean rejectsMessagesFrom(long id) {
    return removedIds.contains(id)
        && members.stream().noneMatch(member -> member.getID() == id)
        && !group.confState().contains(id);
  }

  /** Returns whether a member has been removed from the member table. */
  public boolean hasRemoved(long id) {
    return removedIds.contains(id);
  }

  /** Completes all pending waits for membership changes. */
  @Override
  public void close() {
    confChangeWaiter.close();
  }

  /** Records outages, for which Ratis has no events. Called on the timer thread. */
  public void sample() {
    health.sample(peerIds, node.leader() != null);
    if (removalMonitor.isRemoved()) {
      timer.arm();
    }
  }

  /**
   * On the leader, changes the Raft configuration until it matches the member table. Called on the
   * timer thread when the table or the leader changes.
   */
  public void reconcile() {
    reconciler.tick();
    if (!reconciler.isSettled()) {
      timer.arm();
    }
  }

  private void tick() {
    reconcile();
    removalMonitor.tick();
    confChangeWaiter.tick();
  }

  /**
   * Returns the IDs of the other members, from the metadata record until the member table has been
   * loaded.
   */
  public List<Long> peerIds() {
    return peerIds;
  }

  /** Returns the members with their peer URLs, including this one. */
  public List<PeerInfo> peers() {
    return peers;
  }

  /** Returns those of the {@link #peers} that are not known to be learners. */
  public List<PeerInfo> voters() {
    List<Long> learners = members.stream().filter(Member::getIsLearner).map(Member::getID).toList();
    return peers().stream().filter(peer -> !learners.contains(peer.id())).toList();
  }

  /** Returns whether this member votes, according to both the member table and Ratis. */
  public boolean isVoter() {
    Boolean fromTable = learner;
    return (fromTable == null ? config.isInitialMember() : !fromTable)
        && group.confState().voters().contains(config.memberId());
  }

  /** Another cluster with the same flags has the same member IDs, but for other directories. */
  private boolean isOnSameTimeline(DescribeClusterResponse response) {
    return response.getDirectory().getTimeline().equals(metadata.get().timeline());
  }

  private CompletableFuture<Boolean> isRunning(long id) {
    return rpc.describe(
            RatisNode.peerId(id), DescribeClusterRequest.getDefaultInstance(), RPC_TIMEOUT_NANOS)
        .handle(
            (response, failure) ->
                failure == null && response.getMemberId() == id && isOnSameTimeline(response));
  }
}
