package io.tidemark.raftcore;

import com.google.protobuf.ByteString;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.Member;
import io.tidemark.mvcc.ReadView;
import io.tidemark.raftcore.apply.LocalReplica;
import io.tidemark.raftcore.concurrent.Futures;
import io.tidemark.raftcore.config.PeerInfo;
import io.tidemark.raftcore.config.RaftMemberConfig;
import io.tidemark.raftcore.datadir.MembersFile;
import io.tidemark.raftcore.membership.ConfChangeValidator;
import io.tidemark.raftcore.membership.ConfChangeWaiter;
import io.tidemark.raftcore.membership.ConfStateReconciler;
import io.tidemark.raftcore.membership.MembershipLogger;
import io.tidemark.raftcore.membership.PeerHealthTracker;
import io.tidemark.raftcore.membership.ReplicationGroup;
import io.tidemark.raftcore.membership.SelfRemovalMonitor;
import io.tidemark.raftcore.peer.DescribeClusterRequest;
import io.tidemark.raftcore.peer.DescribeClusterResponse;
import io.tidemark.raftcore.peer.PeerClient;
import io.tidemark.raftcore.ratis.RatisNode;
import io.tidemark.raftcore.ratis.transport.PeerAddressBook;
import io.tidemark.raftcore.readindex.AppliedIndexTracker;
import io.tidemark.raftcore.readindex.NotLeaderException;
import io.tidemark.statemachine.command.BatchId;
import io.tidemark.statemachine.command.Command;
import io.tidemark.statemachine.command.EntryCodec;
import io.tidemark.statemachine.member.MemberChange;
import io.tidemark.statemachine.member.MemberTable;
import java.io.IOException;
import java.net.URI;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The member table as it was last applied, and what follows it: addresses, Ratis's configuration,
 * this member's departure.
 *
 * <p>The table is read on the apply thread; everything else may be called from any.
 */
final class MembershipManager {
  private static final long TICK_MILLIS = 100;
  private static final long RPC_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final RaftMemberConfig config;
  private final LocalReplica replica;
  private final AppliedIndexTracker appliedIndex;
  private final RatisNode node;
  private final PeerClient peerClient;
  private final MemberExecutors executors;
  private final ReplicationGroup group;
  private final PeerHealthTracker health;
  private final ConfStateReconciler reconciler;
  private final SelfRemovalMonitor removalMonitor;
  private final ConfChangeWaiter confChangeWaiter;
  private final MembersFile file;
  private final MembershipLogger log;
  private volatile List<Member> members = List.of();

  /** What the table says of this member; null while it says nothing. Asked for with every call. */
  private volatile @Nullable Boolean learner;

  /**
   * Reads the table as it is at the start.
   *
   * @param onRemoved called once when this member was removed and may stop
   */
  MembershipManager(
      RaftMemberConfig config,
      LocalReplica replica,
      AppliedIndexTracker appliedIndex,
      RatisNode node,
      PeerClient peerClient,
      MemberExecutors executors,
      Runnable onRemoved)
      throws IOException {
    this.config = config;
    this.replica = replica;
    this.appliedIndex = appliedIndex;
    this.node = node;
    this.peerClient = peerClient;
    this.executors = executors;
    this.group = node.group();
    this.health = new PeerHealthTracker(group, config.electionTimeout(), System::nanoTime);
    this.file = MembersFile.open(config.dataDirectory().resolve("member"), config.initialMembers());
    long self = config.memberId();
    this.reconciler =
        new ConfStateReconciler(self, group, () -> members, this::isRunning, executors.timer);
    this.removalMonitor =
        new SelfRemovalMonitor(
            self,
            group,
            new SelfRemovalMonitor.Dependencies(
                this::peerIds, this::fetchRemovalStatus, () -> node.leader() == null, onRemoved),
            2 * config.electionTimeout().toNanos(),
            executors.timer);
    this.confChangeWaiter =
        new ConfChangeWaiter(
            self,
            group,
            reconciler::isChangeInProgress,
            removalMonitor::isOutOfConfiguration,
            executors.timer,
            executors.completion);
    this.log = new MembershipLogger(config.clusterId(), self);
    load();
    log.logRecovered(members);
    propagate();
  }

  void start() {
    executors.schedulePeriodic(TICK_MILLIS, this::tick);
  }

  /** Reads the table, once it may have changed, and before anybody hears of that. Thread: apply. */
  void reload() {
    List<Member> before = members;
    load();
    log.logChanges(before, members);
  }

  private void load() {
    try (ReadView view = replica.view()) {
      members = MemberTable.members(view);
    }
    for (Member member : members) {
      if (member.getID() == config.memberId()) {
        learner = member.getIsLearner();
      }
    }
  }

  /** Acts on what was read, which may end this member. May block on the disk. Thread: apply. */
  void propagate() {
    try (ReadView view = replica.view()) {
      if (MemberTable.isRemoved(view, config.memberId())) {
        removalMonitor.markRemoved();
      }
    }
    if (isLoaded()) {
      file.update(
          replica.applied().index(),
          members.stream().flatMap(MembershipManager::toPeerInfo).toList());
    }
    file.members().forEach(m -> node.addressBook().put(RatisNode.peerId(m.id()), m.peerUrls()));
    executors.timer.execute(reconciler::tick);
  }

  private static Stream<PeerInfo> toPeerInfo(Member member) {
    List<URI> urls = PeerAddressBook.dialableUrls(member.getPeerURLsList());
    return urls.isEmpty()
        ? Stream.of()
        : Stream.of(new PeerInfo(member.getID(), RatisNode.peerId(member.getID()), urls));
  }

  /** The ids of all that have started at some time, this member's among them. */
  List<Long> startedMemberIds() {
    return members.stream()
        .filter(member -> !member.getName().isEmpty())
        .map(Member::getID)
        .toList();
  }

  /** The members as they were last applied; empty while this member knows none. */
  List<Member> members() {
    return members;
  }

  /** Whether there is a table. */
  boolean isLoaded() {
    return !members.isEmpty();
  }

  /** Whether this member was removed. */
  boolean isRemoved() {
    return removalMonitor.isRemoved();
  }

  /** Whether this member has no vote: as the table says, or Ratis before there is one. */
  boolean isLearner() {
    Boolean fromTable = learner;
    return fromTable == null ? node.isLearner() : fromTable;
  }

  /** The group was closed. Completes with whether that is because this member was removed. */
  CompletableFuture<Boolean> onGroupClosed() {
    return removalMonitor.onGroupClosed();
  }

  /** Asks the leader, once there is one, whether a change may be proposed. Never exceptional. */
  CompletableFuture<Optional<EtcdError>> validateViaLeader(MemberChange change) {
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
      response = peerClient.validateMemberChange(leader, encode(change), RPC_TIMEOUT_NANOS);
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

  /** As above for a peer that takes this member for the leader, out of {@link #encode}. */
  CompletableFuture<Optional<EtcdError>> validateAsLeader(byte[] entry) {
    List<Command> commands = EntryCodec.decode(ByteString.copyFrom(entry)).commands();
    return commands.size() == 1 && commands.get(0) instanceof Command.ChangeMembers change
        ? validateAsLeader(change.change(), RPC_TIMEOUT_NANOS / 2)
        : CompletableFuture.failedFuture(new IllegalArgumentException("no change of members"));
  }

  /**
   * A follower may have answered for entries that the leader has yet to apply, so these come first.
   * If they take too long the older table must do: members of an overloaded cluster can be changed
   * too, and the log checks the table's rules once more.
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
    return group.isLeaderReady()
        ? CompletableFuture.completedFuture(
            change.accept(
                new ConfChangeValidator(config.memberId(), group, health::isStable, members)))
        : CompletableFuture.failedFuture(new NotLeaderException());
  }

  private static byte[] encode(MemberChange change) {
    return EntryCodec.encode(
            new BatchId(0, 0, 0), List.of(new Command.ChangeMembers(change).encode()))
        .toByteArray();
  }

  /** Completes with whether an applied change came into force before the request timeout. */
  CompletableFuture<Boolean> awaitCommitted(MemberChange change) {
    return confChangeWaiter.await(change, System.nanoTime() + config.requestTimeout().toNanos());
  }

  /** What this member says of the cluster now. */
  DescribeClusterResponse describe(long id) {
    try (ReadView view = replica.view()) {
      return new DescribeClusterResponse(
          config.clusterId(),
          config.memberId(),
          MemberTable.isRemoved(view, id),
          group.confState().contains(id),
          MemberTable.members(view),
          MemberTable.initialMembers(view));
    }
  }

  /**
   * Whether a member's Raft messages are refused: it was removed, and the configuration is rid of
   * it. Before that a leader that was removed may still have to hand over.
   */
  boolean rejectsMessagesFrom(long id) {
    if (members.stream().anyMatch(member -> member.getID() == id)
        || group.confState().contains(id)) {
      return false;
    }
    try (ReadView view = replica.view()) {
      return MemberTable.isRemoved(view, id);
    }
  }

  /** Ends all waits. */
  void close() {
    confChangeWaiter.close();
  }

  private void tick() {
    health.sample(peerIds(), node.leader() != null);
    reconciler.tick();
    removalMonitor.tick();
    confChangeWaiter.tick();
  }

  /** The ids of the other members; before there is a table, of those that were configured. */
  List<Long> peerIds() {
    List<Long> ids =
        members.isEmpty()
            ? file.members().stream().map(PeerInfo::id).toList()
            : members.stream().map(Member::getID).toList();
    return ids.stream().filter(id -> id != config.memberId()).toList();
  }

  private CompletableFuture<Boolean> isRunning(long id) {
    return peerClient
        .describe(RatisNode.peerId(id), new DescribeClusterRequest(false, 0), RPC_TIMEOUT_NANOS)
        .handle(
            (response, failure) ->
                failure == null
                    && response.memberId() == id
                    && response.clusterId() == config.clusterId());
  }

  private CompletableFuture<SelfRemovalMonitor.RemovalStatus> fetchRemovalStatus(long peerId) {
    return peerClient
        .describe(
            RatisNode.peerId(peerId),
            new DescribeClusterRequest(false, config.memberId()),
            RPC_TIMEOUT_NANOS)
        .handle(
            (response, failure) -> {
              if (failure != null
                  || response.clusterId() != config.clusterId()
                  || !response.removed()) {
                return SelfRemovalMonitor.RemovalStatus.MEMBER;
              }
              return response.inConfiguration()
                  ? SelfRemovalMonitor.RemovalStatus.REMOVAL_PENDING
                  : SelfRemovalMonitor.RemovalStatus.REMOVED;
            });
  }
}
