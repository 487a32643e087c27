package io.tidemark.raftcore.ratis.election;

import static io.tidemark.raftcore.fixtures.LocalCluster.await;
import static org.junit.jupiter.api.Assertions.assertIterableEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.common.collect.Iterables;
import com.google.common.collect.Sets;
import com.google.errorprone.annotations.FormatMethod;
import com.google.protobuf.ByteString;
import io.tidemark.common.failpoint.Failpoint;
import io.tidemark.raftcore.ConfState;
import io.tidemark.raftcore.Leadership;
import io.tidemark.raftcore.config.RaftLimits;
import io.tidemark.raftcore.fixtures.FakeRaftPeer;
import io.tidemark.raftcore.peer.SubmitResult;
import io.tidemark.raftcore.ratis.workaround.RatisInternals;
import io.tidemark.raftcore.testing.ToyCluster;
import io.tidemark.raftcore.testing.ToyNetwork;
import io.tidemark.raftcore.testing.ToyStateMachine;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.ToIntFunction;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.raftlog.RaftLogIOException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Draws the origin of a {@link ToyCluster}, and then rounds of faults. In a round, either the
 * membership changes while some members have failed, or a member crashes while it receives a
 * snapshot. Then only a bare majority can communicate, perhaps with slow disks, and must commit an
 * entry. The {@link ConfigurationChecker} runs after every step.
 */
final class ElectionSchedule {
  private static final Logger LOG = LoggerFactory.getLogger(ElectionSchedule.class);

  /** One election is the rule. A split vote, a removed winner or a busy machine adds another. */
  private static final int MAX_ELECTIONS = 6;

  enum Origin {
    BOOTSTRAPPED,
    GROWN_FROM_ONE,
    RESTORED
  }

  private enum Change {
    ADD,
    PROMOTE,
    REMOVE,
    REPLACE
  }

  /** How far a change gets before its leader fails. */
  private enum Progress {
    APPENDED,
    COMMITTED,
    APPLIED
  }

  /** Where the recipient of a snapshot crashes. */
  private enum SnapshotStep {
    BEFORE_LAST_CHUNK(Failpoint.BEFORE_SAVE_SNAPSHOT),
    BEFORE_PURGE(Failpoint.BEFORE_OPEN_SNAPSHOT),
    BEFORE_RESPONSE(Failpoint.AFTER_SAVE_SNAPSHOT),
    BEFORE_LOAD(Failpoint.BEFORE_OPEN_SNAPSHOT),
    BEFORE_FLUSH(Failpoint.BEFORE_APPLY_SNAPSHOT),
    AFTER_FLUSH(Failpoint.AFTER_APPLY_SNAPSHOT);

    @SuppressWarnings("ImmutableEnumChecker")
    final Failpoint failpoint;

    SnapshotStep(Failpoint failpoint) {
      this.failpoint = failpoint;
    }
  }

  private enum Fault {
    CRASH,
    ISOLATE,
    BLOCK_INBOUND,
    BLOCK_OUTBOUND
  }

  private final ToyCluster cluster;
  private final ToyNetwork network;
  private final Random random;
  private final int size;
  private final long timeoutNanos;
  private final Set<Integer> voters = new TreeSet<>();
  private final Set<Integer> learners = new TreeSet<>();
  private final List<String> acknowledged = new ArrayList<>();
  private int lines;

  /** Starts a cluster of {@code size} voters. One that grows has one initial member. */
  ElectionSchedule(ToyCluster cluster, Origin origin, int size, long seed, Duration timeout) {
    this.cluster = cluster;
    this.network = cluster.useNetwork();
    this.random = new Random(seed);
    this.size = size;
    this.timeoutNanos = timeout.toNanos();
    if (origin == Origin.RESTORED) {
      acknowledged.add("line of the backup");
    }
    for (int node = 0; node < cluster.initialMembers().size(); node++) {
      drawLimits(node);
      if (origin == Origin.RESTORED) {
        cluster.restore(node, acknowledged);
      }
    }
    voters.addAll(cluster.startAll().runningNodes());
    while (voters.size() < size) {
      int added = allocateNode();
      voters.add(added);
      cluster.configure(voters, learners);
      cluster.start(added);
      step("grown to %s", voters);
    }
  }

  private int allocateNode() {
    int node = cluster.allocateNode();
    drawLimits(node);
    return node;
  }

  /** The members purge their logs to unequal lengths. */
  private void drawLimits(int node) {
    long snapshotBytes = pick(List.of(32 << 10, 64 << 10, 1 << 20));
    cluster.setLimits(
        node,
        new RaftLimits(16 << 10, 4 << 10, 1, snapshotBytes, snapshotBytes, 0, 0, 1 << 20, 8 << 20));
  }

  void runRound() {
    if (voters.size() > 2 && random.nextInt(3) == 0) {
      crashDuringSnapshot();
    } else {
      changeMembers();
    }
  }

  private void changeMembers() {
    if (random.nextInt(4) == 0) {
      addSlowLearner();
    }
    Change change = drawChange();
    int subject =
        change == Change.ADD || change == Change.PROMOTE
            ? allocateNode()
            : pick(List.of(pick(voters), pick(voters), cluster.awaitLatestLeader()));
    if (change == Change.PROMOTE) {
      cluster.start(subject);
      learners.add(subject);
      cluster.configure(voters, learners);
    }
    Set<Integer> before = new TreeSet<>(voters);
    Set<Integer> after = new TreeSet<>(voters);
    if (!after.remove(subject)) {
      after.add(subject);
    }
    Progress progress =
        change == Change.REPLACE ? Progress.APPLIED : pick(List.of(Progress.values()));
    step("%s %s until %s, voters %s", change, subject, progress, voters);

    // An added member starts only when the others need it. The previous voters commit the change.
    Set<Integer> healthy = drawQuorum(before, change == Change.ADD ? before : after, node -> 0);
    Set<Integer> members = new TreeSet<>(Sets.union(before, after));
    Sets.difference(members, healthy).stream().filter(this::isRunning).forEach(this::injectFault);
    commit(healthy, random.nextInt(4) == 0 ? 40 : 1); // 40 entries purge some logs

    learners.remove(subject);
    int leader = awaitLeaderIn(healthy);
    if (progress == Progress.APPENDED) {
      replicateUnevenly(leader, members, after);
    } else if (progress == Progress.COMMITTED) {
      before = crashAfterCommit(leader, after) ? after : before;
    } else {
      cluster.configure(after, learners);
      step("applied %s", after);
      if (change == Change.REPLACE) {
        after.add(allocateNode());
        cluster.configure(after, learners);
        members.addAll(after);
      }
      before = after;
      replicateUnevenly(leader, members, Set.of());
    }

    // Usually without the leader, and with the members that know least.
    boolean biased = random.nextInt(4) > 0;
    Set<Integer> majority =
        drawQuorum(
            before,
            after,
            node -> !biased ? 0 : node == leader ? 2 : healthy.contains(node) ? 1 : 0);
    requireCommit(majority, members, Sets.difference(members, Sets.union(before, after)));
    recover(members);
  }

  /** Until the end of the round, a learner acknowledges nothing. It must hold up no transfer. */
  private void addSlowLearner() {
    int learner = allocateNode();
    network.block((from, to) -> from == learner);
    cluster.start(learner);
    learners.add(learner);
    cluster.configure(voters, learners);
    step("slow learner %s", learner);
    await(
        "a leadership transfer",
        () -> {
          int leader = cluster.awaitLatestLeader();
          int other = voters.stream().filter(node -> node != leader).findFirst().orElseThrow();
          return cluster.transferLeadership(leader, other);
        });
  }

  /** Returns whether the leader has committed the change, and crashed before it applied it. */
  private boolean crashAfterCommit(int leader, Set<Integer> newVoters) {
    await(
        "the leader to apply its log",
        () ->
            !cluster.leadership(leader).isLeader()
                || cluster.stateMachine(leader).applied().index()
                    == cluster.node(leader).group().lastIndex());
    CrashPoint crash = new CrashPoint(cluster, network, leader, Failpoint.BEFORE_APPLY_ENTRY);
    long index = cluster.beginChange(leader, newVoters, learners).orElse(Long.MAX_VALUE);
    long term = cluster.leadership(leader).term();
    await("the commit", () -> crash.isReached() || !cluster.leadership(leader).isLeader());
    boolean committed = cluster.log(leader).entries().commitIndex() >= index;
    committed &= cluster.leadership(leader).term() == term;
    crash.finish();
    step("CRASH %s", leader);
    return committed;
  }

  private void crashDuringSnapshot() {
    // The first member of a cluster that has grown could take itself for the only voter.
    int victim = random.nextBoolean() ? Collections.min(voters) : pick(voters);
    SnapshotStep step =
        random.nextInt(3) == 0
            ? SnapshotStep.BEFORE_LAST_CHUNK
            : pick(List.of(SnapshotStep.values()));
    commit(voters, 1);
    purgeBeyond(victim, cluster.committedIndex(victim), voters);
    step("snapshot for %s, crash %s, voters %s", victim, step, voters);
    Set<Integer> others = Sets.difference(voters, Set.of(victim));
    long next = cluster.node(victim).group().lastIndex() + 1;
    cluster.abort(victim);
    commit(others, 1);
    Runnable lateMessage = holdBackEntry(awaitLeaderIn(others), next, victim);
    learners.add(allocateNode()); // a change that only the snapshot tells of
    cluster.configure(voters, learners);
    int leader = awaitLeaderIn(others);
    purgeBeyond(leader, cluster.node(leader).group().lastIndex(), others);

    CrashPoint crash = new CrashPoint(cluster, network, victim, step.failpoint);
    if (step == SnapshotStep.BEFORE_PURGE) {
      crash.keepLogOf(Failpoint.BEFORE_SAVE_SNAPSHOT);
    }
    cluster.start(victim);
    // Another leader may still have the entries.
    long purged = cluster.log(leader).entries().commitIndex();
    await(
        "the snapshot",
        () -> {
          ConfigurationChecker.checkNoFatalError(cluster);
          return crash.isReached() || cluster.stateMachine(victim).applied().index() >= purged;
        });
    crash.finish();
    cluster.start(victim);
    step("restarted %s", victim);
    lateMessage.run();
    step("late entry %s", next);

    // Usually without the sender, so that the next leader may have a longer log.
    requireCommit(
        drawQuorum(voters, voters, node -> node == victim ? 0 : node == leader ? 2 : 1),
        Set.copyOf(voters),
        Set.of());
    recover(Set.copyOf(voters));
  }

  /** Returns the delivery of a leader's message with one entry, which the network has delayed. */
  private Runnable holdBackEntry(int leader, long index, int recipient) {
    RaftLog log = RatisInternals.division(cluster.node(leader)).getRaftLog();
    long term = cluster.leadership(leader).readyLeaderTerm();
    try {
      TermIndex previous = log.getTermIndex(index - 1);
      LogEntryProto entry = log.get(index);
      if (previous == null || entry == null || entry.getTerm() > term) {
        return () -> {};
      }
      return () -> {
        try (FakeRaftPeer sender = new FakeRaftPeer(cluster, leader, term, recipient)) {
          var unused = sender.append(previous.getTerm(), entry);
        }
      };
    } catch (RaftLogIOException purged) {
      return () -> {};
    }
  }

  private void purgeBeyond(int node, long index, Set<Integer> quorum) {
    // A leader keeps its log for a while for a member to which it has sent a snapshot.
    for (int i = 0; i < 30 && cluster.gauge(node, "tidemark_raft_log_start_index") <= index; i++) {
      cluster.node(node).snapshotter().triggerAtNextEntry();
      commit(quorum, 1);
    }
  }

  private int awaitLeaderIn(Set<Integer> nodes) {
    int[] leader = {-1};
    await("a leader in " + nodes, () -> nodes.contains(leader[0] = cluster.awaitLatestLeader()));
    return leader[0];
  }

  /** Keeps the number of voters within one of the initial number. */
  private Change drawChange() {
    int excess = voters.size() - size;
    if (excess < 0) {
      return pick(List.of(Change.ADD, Change.PROMOTE, Change.PROMOTE));
    }
    return pick(
        excess > 0
            ? List.of(Change.REMOVE, Change.REMOVE, Change.REPLACE)
            : List.of(Change.values()));
  }

  /** Returns a minimal set with a majority of both configurations. High scores are left out. */
  private Set<Integer> drawQuorum(
      Set<Integer> one, Set<Integer> other, ToIntFunction<Integer> score) {
    Set<Integer> quorum = new TreeSet<>(Sets.union(one, other));
    List<Integer> order = shuffled(quorum);
    order.sort(Comparator.comparingInt(score).reversed());
    for (int node : order) {
      quorum.remove(node);
      if (Sets.intersection(quorum, one).size() <= one.size() / 2
          || Sets.intersection(quorum, other).size() <= other.size() / 2) {
        quorum.add(node);
      }
    }
    return quorum;
  }

  private void injectFault(int node) {
    Fault fault = pick(List.of(Fault.values()));
    switch (fault) {
      case CRASH -> cluster.abort(node);
      case ISOLATE -> network.isolate(node);
      case BLOCK_INBOUND -> network.block((from, to) -> to == node);
      case BLOCK_OUTBOUND -> network.block((from, to) -> from == node);
    }
    step("%s %s", fault, node);
  }

  /**
   * Cuts the leader off from one member after the other, and proposes an entry each time.
   *
   * @param newVoters if not empty, a change to these voters begins, and is not acknowledged
   */
  private void replicateUnevenly(int leader, Set<Integer> members, Set<Integer> newVoters) {
    int changeAt = random.nextInt(members.size() / 2);
    if (!newVoters.isEmpty()) {
      network.block((from, to) -> to == leader);
    }
    List<Integer> order = shuffled(members);
    for (int node : order) {
      if (node == order.get(changeAt) && !newVoters.isEmpty()) {
        var unused = cluster.beginChange(leader, newVoters, learners);
      }
      var unused = propose(leader, "unacknowledged " + lines++);
      LockSupport.parkNanos(timeoutNanos / 20); // the length of a step, and not a wait for anything
      network.block((from, to) -> from == leader && to == node);
      step("leader %s loses %s", leader, node);
    }
  }

  /** Lets only a majority communicate, along with the members that have been removed. */
  private void requireCommit(Set<Integer> majority, Set<Integer> members, Set<Integer> removed) {
    network.connectOnly(Set.of());
    for (int node : members) {
      if (random.nextInt(4) == 0 && isRunning(node)) {
        cluster.abort(node);
        step("CRASH %s", node);
      }
      if (random.nextInt(4) == 0) {
        network.abandonConnections(node);
      }
    }
    majority.stream().filter(node -> !isRunning(node)).forEach(cluster::start);
    if (random.nextInt(3) == 0) {
      requirePreVotes(shuffled(majority));
    }

    if (random.nextInt(4) == 0) {
      for (int node :
          shuffled(majority).subList(random.nextInt(majority.size()), majority.size())) {
        Duration delay = Duration.ofNanos(timeoutNanos * random.nextInt(90) / 100);
        cluster.delayFsyncs(node, delay);
        step("fsyncs of %s take %s", node, delay);
      }
    }

    long term = highestTerm();
    long startNanos = System.nanoTime();
    step("majority %s", majority);
    network.connectOnly(Sets.union(majority, removed));
    commit(majority, 1);
    cluster.stopDelayingFsyncs();
    long elections = highestTerm() - term;
    step(
        "committed after %s elections and %.1f T",
        elections, (System.nanoTime() - startNanos) / (double) timeoutNanos);
    assertTrue(elections <= MAX_ELECTIONS, () -> elections + " elections");
  }

  /** Once an isolated member has lost its leader, no pre-vote may make it reject another. */
  private void requirePreVotes(List<Integer> majority) {
    int voter = majority.get(0);
    try (FakeRaftPeer candidate =
        new FakeRaftPeer(cluster, majority.get(1), highestTerm() + MAX_ELECTIONS, voter)) {
      await("a pre-vote of " + voter, candidate::grantsPreVote);
      for (int i = 0; i < 3; i++) {
        assertTrue(
            candidate.grantsPreVote() || cluster.leadership(voter).isLeader(),
            "a pre-vote counted as leader contact");
      }
    }
  }

  /** Ends all faults, and checks that every member has every acknowledged entry. */
  private void recover(Set<Integer> members) {
    // The commit has settled the change, because its leader had to commit its whole log.
    ConfState conf = cluster.node(mostAdvancedNode()).confState();
    network.heal();
    learners.stream().filter(this::isRunning).forEach(cluster::abort);
    learners.clear();
    voters.clear();
    for (int node : members) {
      if (conf.voters().contains(cluster.id(node))) {
        voters.add(node);
        if (!isRunning(node)) {
          cluster.start(node);
        }
      } else if (isRunning(node)) {
        cluster.abort(node);
      }
    }
    cluster.configure(voters, learners);
    commit(voters, 1);
    for (int node : voters) {
      ToyStateMachine stateMachine = cluster.stateMachine(node);
      await(
          "member " + node + " to apply the last acknowledged entry",
          () -> stateMachine.lines().contains(Iterables.getLast(acknowledged)));
      assertIterableEquals(
          acknowledged,
          stateMachine.lines().stream().filter(line -> line.startsWith("line")).toList(),
          "the entries of member " + node);
    }
    step("recovered, voters %s", voters);
  }

  private int mostAdvancedNode() {
    return Collections.max(
        cluster.runningNodes(),
        Comparator.comparingLong(node -> cluster.stateMachine(node).applied().index()));
  }

  private void commit(Set<Integer> nodes, int count) {
    for (int i = 0; i < count; i++) {
      String line = "line " + lines++ + " ".repeat(4 << 10);
      await(
          "a commit by " + nodes,
          () ->
              nodes.stream()
                  .anyMatch(node ->
                      cluster.stateMachine(node).lines().contains(line)
                          || (cluster.leadership(node).isLeader()
                              && propose(node, line).join() == SubmitResult.APPLIED)));
      acknowledged.add(line);
    }
  }

  private CompletableFuture<SubmitResult> propose(int leader, String line) {
    return cluster
        .node(leader)
        .submit(ByteString.copyFromUtf8(line))
        .completeOnTimeout(SubmitResult.UNKNOWN, timeoutNanos, TimeUnit.NANOSECONDS);
  }

  private long highestTerm() {
    return cluster.runningNodes().stream()
        .map(cluster::leadership)
        .mapToLong(Leadership::term)
        .max()
        .orElseThrow();
  }

  private boolean isRunning(int node) {
    return cluster.runningNodes().contains(node);
  }

  private <T> T pick(Collection<T> choices) {
    return shuffled(choices).get(0);
  }

  private <T> List<T> shuffled(Collection<T> elements) {
    List<T> list = new ArrayList<>(elements);
    Collections.shuffle(list, random);
    return list;
  }

  @FormatMethod
  private void step(String format, Object... arguments) {
    LOG.info("schedule: {}", String.format(format, arguments));
    ConfigurationChecker.check(cluster);
  }
}
