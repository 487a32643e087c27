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
  private static final long ASK_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final RaftMemberConfig settings;
  private final LocalReplica replica;
  private final AppliedIndexTracker applied;
  private final RatisNode node;
  private final PeerClient channels;
  private final MemberExecutors threads;
  private final ReplicationGroup group;
  private final PeerHealthTracker health;
  private final ConfStateReconciler reconfiguration;
  private final SelfRemovalMonitor departure;
  private final ConfChangeWaiter changes;
  private final MembersFile file;
  private final MembershipLogger log;
  private volatile List<Member> table = List.of();

  /** What the table says of this member; null while it says nothing. Asked for with every call. */
  private volatile @Nullable Boolean learner;

  /**
   * Reads the table as it is at the start.
   *
   * @param leave called once when this member was removed and may stop
   */
  MembershipManager(
      RaftMemberConfig settings,
      LocalReplica replica,
      AppliedIndexTracker applied,
      RatisNode node,
      PeerClient channels,
      MemberExecutors threads,
      Runnable leave)
      throws IOException {
    this.settings = settings;
    this.replica = replica;
    this.applied = applied;
    this.node = node;
    this.channels = channels;
    this.threads = threads;
    this.group = node.group();
    this.health = new PeerHealthTracker(group, settings.electionTimeout(), System::nanoTime);
    this.file = MembersFile.open(settings.dataDirectory().resolve("member"), settings.founders());
    long self = settings.memberId();
    this.reconfiguration =
        new ConfStateReconciler(self, group, () -> table, this::runs, threads.timer);
    this.departure =
        new SelfRemovalMonitor(
            self,
            group,
            new SelfRemovalMonitor.Dependencies(
                this::others, this::word, () -> node.leader() == null, leave),
            2 * settings.electionTimeout().toNanos(),
            threads.timer);
    this.changes =
        new ConfChangeWaiter(
            self, group, reconfiguration::busy, departure::gone, threads.timer, threads.complete);
    this.log = new MembershipLogger(settings.clusterId(), self);
    load();
    log.recovered(table);
    follow();
  }

  void start() {
    threads.every(TICK_MILLIS, this::tick);
  }

  /** Reads the table, once it may have changed, and before anybody hears of that. Thread: apply. */
  void read() {
    List<Member> before = table;
    load();
    log.changed(before, table);
  }

  private void load() {
    try (ReadView view = replica.view()) {
      table = MemberTable.members(view);
    }
    for (Member member : table) {
      if (member.getID() == settings.memberId()) {
        learner = member.getIsLearner();
      }
    }
  }

  /** Acts on what was read, which may end this member. May block on the disk. Thread: apply. */
  void follow() {
    try (ReadView view = replica.view()) {
      if (MemberTable.isRemoved(view, settings.memberId())) {
        departure.removed();
      }
    }
    if (known()) {
      file.keep(
          replica.applied().index(), table.stream().flatMap(MembershipManager::dialable).toList());
    }
    file.members().forEach(m -> node.addresses().put(RatisNode.peerId(m.id()), m.peerUrls()));
    threads.timer.execute(reconfiguration::tick);
  }

  private static Stream<PeerInfo> dialable(Member member) {
    List<URI> urls = PeerAddressBook.usable(member.getPeerURLsList());
    return urls.isEmpty()
        ? Stream.of()
        : Stream.of(new PeerInfo(member.getID(), RatisNode.peerId(member.getID()), urls));
  }

  /** The ids of all that have started at some time, this member's among them. */
  List<Long> started() {
    return table.stream().filter(member -> !member.getName().isEmpty()).map(Member::getID).toList();
  }

  /** The members as they were last applied; empty while this member knows none. */
  List<Member> table() {
    return table;
  }

  /** Whether there is a table. */
  boolean known() {
    return !table.isEmpty();
  }

  /** Whether this member was removed. */
  boolean removed() {
    return departure.isRemoved();
  }

  /** Whether this member has no vote: as the table says, or Ratis before there is one. */
  boolean learner() {
    Boolean told = learner;
    return told == null ? node.isLearner() : told;
  }

  /** The group was closed. Completes with whether that is because this member was removed. */
  CompletableFuture<Boolean> closed() {
    return departure.closed();
  }

  /** Asks the leader, once there is one, whether a change may be proposed. Never exceptional. */
  CompletableFuture<Optional<EtcdError>> ask(MemberChange change) {
    CompletableFuture<Optional<EtcdError>> result = new CompletableFuture<>();
    ask(change, System.nanoTime() + settings.requestTimeout().toNanos() / 2, result);
    return result;
  }

  private void ask(
      MemberChange change, long deadlineNanos, CompletableFuture<Optional<EtcdError>> result) {
    String leader = node.leader();
    CompletableFuture<Optional<EtcdError>> answer;
    if (leader == null) {
      answer = CompletableFuture.failedFuture(new NotLeaderException());
    } else if (leader.equals(node.id())) {
      answer = permit(change, deadlineNanos - System.nanoTime());
    } else {
      answer = channels.permit(leader, encode(change), ASK_NANOS);
    }
    Futures.whenComplete(
        answer,
        (refusal, failure) -> {
          if (failure == null) {
            result.complete(refusal);
          } else if (System.nanoTime() - deadlineNanos > 0) {
            result.complete(
                Optional.of(
                    change instanceof MemberChange.Promote
                        ? EtcdError.TIMEOUT
                        : EtcdError.UNHEALTHY));
          } else {
            threads.later(() -> ask(change, deadlineNanos, result));
          }
        });
  }

  /** As above for a peer that takes this member for the leader, out of {@link #encode}. */
  CompletableFuture<Optional<EtcdError>> permit(byte[] entry) {
    List<Command> commands = EntryCodec.decode(ByteString.copyFrom(entry)).commands();
    return commands.size() == 1 && commands.get(0) instanceof Command.ChangeMembers change
        ? permit(change.change(), ASK_NANOS / 2)
        : CompletableFuture.failedFuture(new IllegalArgumentException("no change of members"));
  }

  /**
   * A follower may have answered for entries that the leader has yet to apply, so these come first.
   * If they take too long the older table must do: members of an overloaded cluster can be changed
   * too, and the log checks the table's rules once more.
   */
  private CompletableFuture<Optional<EtcdError>> permit(MemberChange change, long waitNanos) {
    CompletableFuture<Void> caughtUp = new CompletableFuture<>();
    applied.whenReached(node.committed(), () -> caughtUp.complete(null));
    return caughtUp
        .completeOnTimeout(null, waitNanos, TimeUnit.NANOSECONDS)
        .thenCompose(done -> judge(change));
  }

  private CompletableFuture<Optional<EtcdError>> judge(MemberChange change) {
    return group.leads()
        ? CompletableFuture.completedFuture(
            change.accept(
                new ConfChangeValidator(settings.memberId(), group, health::isStable, table)))
        : CompletableFuture.failedFuture(new NotLeaderException());
  }

  private static byte[] encode(MemberChange change) {
    return EntryCodec.encode(
            new BatchId(0, 0, 0), List.of(new Command.ChangeMembers(change).encode()))
        .toByteArray();
  }

  /** Completes with whether an applied change came into force before the request timeout. */
  CompletableFuture<Boolean> inForce(MemberChange change) {
    return changes.await(change, System.nanoTime() + settings.requestTimeout().toNanos());
  }

  /** What this member says of the cluster now. */
  DescribeClusterResponse describe(long id) {
    try (ReadView view = replica.view()) {
      return new DescribeClusterResponse(
          settings.clusterId(),
          settings.memberId(),
          MemberTable.isRemoved(view, id),
          group.composition().contains(id),
          MemberTable.members(view),
          MemberTable.initialMembers(view));
    }
  }

  /**
   * Whether a member's Raft messages are refused: it was removed, and the configuration is rid of
   * it. Before that a leader that was removed may still have to hand over.
   */
  boolean refuses(long id) {
    if (table.stream().anyMatch(member -> member.getID() == id)
        || group.composition().contains(id)) {
      return false;
    }
    try (ReadView view = replica.view()) {
      return MemberTable.isRemoved(view, id);
    }
  }

  /** Ends all waits. */
  void close() {
    changes.close();
  }

  private void tick() {
    health.sample(others(), node.leader() != null);
    reconfiguration.tick();
    departure.tick();
    changes.tick();
  }

  /** The ids of the other members; before there is a table, of those that were configured. */
  List<Long> others() {
    List<Long> known =
        table.isEmpty()
            ? file.members().stream().map(PeerInfo::id).toList()
            : table.stream().map(Member::getID).toList();
    return known.stream().filter(id -> id != settings.memberId()).toList();
  }

  private CompletableFuture<Boolean> runs(long id) {
    return channels
        .describe(RatisNode.peerId(id), new DescribeClusterRequest(false, 0), ASK_NANOS)
        .handle(
            (answer, failure) ->
                failure == null
                    && answer.memberId() == id
                    && answer.clusterId() == settings.clusterId());
  }

  private CompletableFuture<SelfRemovalMonitor.RemovalStatus> word(long other) {
    return channels
        .describe(
            RatisNode.peerId(other),
            new DescribeClusterRequest(false, settings.memberId()),
            ASK_NANOS)
        .handle(
            (answer, failure) -> {
              if (failure != null
                  || answer.clusterId() != settings.clusterId()
                  || !answer.removed()) {
                return SelfRemovalMonitor.RemovalStatus.STAYS;
              }
              return answer.configured()
                  ? SelfRemovalMonitor.RemovalStatus.LEAVING
                  : SelfRemovalMonitor.RemovalStatus.GONE;
            });
  }
}
