package io.tidemark.raftcore.ratis.election;

import static io.tidemark.raftcore.fixtures.LocalCluster.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.common.collect.Sets;
import com.google.errorprone.annotations.FormatMethod;
import com.google.protobuf.ByteString;
import io.tidemark.raftcore.ConfState;
import io.tidemark.raftcore.fixtures.FakeRaftPeer;
import io.tidemark.raftcore.peer.SubmitResult;
import io.tidemark.raftcore.ratis.RatisNode;
import io.tidemark.raftcore.testing.ToyCluster;
import io.tidemark.raftcore.testing.ToyNetwork;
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

/**
 * Draws rounds of faults for a {@link ToyCluster}. In a round, some members fail, the membership
 * changes without them, and the leader's last entries reach only some of the others. Then only a
 * bare majority can communicate, and must commit an entry.
 */
final class ElectionSchedule {
  /** One election is the rule. A split vote, a removed winner or a busy machine adds another. */
  private static final int MAX_ELECTIONS = 6;

  private enum Change {
    ADD,
    PROMOTE,
    REMOVE,
    REPLACE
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
  private final long timeoutNanos;
  private final Set<Integer> voters = new TreeSet<>();
  private final Set<Integer> learners = new TreeSet<>();
  private final List<String> acknowledged = new ArrayList<>();
  private int lines;

  ElectionSchedule(ToyCluster cluster, long seed, Duration electionTimeout) {
    this.cluster = cluster;
    this.network = cluster.useNetwork();
    this.random = new Random(seed);
    this.timeoutNanos = electionTimeout.toNanos();
    voters.addAll(cluster.startAll().runningNodes());
  }

  void runRound() {
    Change change = drawChange();
    int subject =
        change == Change.ADD || change == Change.PROMOTE
            ? cluster.startNewNode()
            : pick(List.of(pick(voters), pick(voters), cluster.awaitLatestLeader()));
    if (change == Change.PROMOTE) {
      learners.add(subject);
      cluster.configure(voters, learners);
    }
    Set<Integer> before = new TreeSet<>(voters);
    Set<Integer> after = new TreeSet<>(voters);
    if (!after.remove(subject)) {
      after.add(subject);
    }
    boolean interrupted =
        (change == Change.PROMOTE || change == Change.REMOVE) && random.nextBoolean();
    trace("%s %s, interrupted %s, voters %s", change, subject, interrupted, voters);

    Set<Integer> healthy =
        drawQuorum(
            before,
            after,
            node -> change == Change.PROMOTE && node == subject && !interrupted ? 1 : 0);
    if (change == Change.ADD) {
      healthy.add(subject); // a member must catch up before it is added
    }
    Set<Integer> members = new TreeSet<>(Sets.union(before, after));
    Sets.difference(members, healthy).forEach(this::injectFault);
    commit(healthy, random.nextInt(4) == 0 ? 40 : 1); // 40 entries purge the log

    learners.remove(subject);
    if (!interrupted) {
      cluster.configure(after, learners);
      if (change == Change.REPLACE) {
        after.add(cluster.startNewNode());
        cluster.configure(after, learners);
        members.addAll(after);
      }
      before = after;
    }
    int leader = cluster.awaitLatestLeader();
    replicateUnevenly(leader, members, interrupted ? after : Set.of());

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

  /** Keeps the number of voters within one of the initial number. */
  private Change drawChange() {
    int excess = voters.size() - cluster.initialMembers().size();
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
    trace("%s %s", fault, node);
    switch (fault) {
      case CRASH -> cluster.abort(node);
      case ISOLATE -> network.isolate(node);
      case BLOCK_INBOUND -> network.block((from, to) -> to == node);
      case BLOCK_OUTBOUND -> network.block((from, to) -> from == node);
    }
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
    trace("leader %s loses %s", leader, order);
    for (int node : order) {
      if (node == order.get(changeAt) && newVoters.contains(leader)) {
        var unused =
            cluster
                .node(leader)
                .group()
                .setConfiguration(cluster.ids(newVoters), cluster.ids(learners));
      }
      var unused = propose(leader, "unacknowledged " + lines++);
      LockSupport.parkNanos(timeoutNanos / 20); // the length of a step, and not a wait for anything
      network.block((from, to) -> from == leader && to == node);
    }
  }

  /** Lets only a majority communicate, along with the members that have been removed. */
  private void requireCommit(Set<Integer> majority, Set<Integer> members, Set<Integer> removed) {
    network.connectOnly(Set.of());
    for (int node : members) {
      if (random.nextInt(4) == 0 && isRunning(node)) {
        trace("CRASH %s", node);
        cluster.abort(node);
      }
      if (random.nextInt(4) == 0) {
        network.abandonConnections(node);
      }
    }
    majority.stream().filter(node -> !isRunning(node)).forEach(cluster::start);
    if (random.nextInt(3) == 0) {
      requirePreVotes(shuffled(majority));
    }

    long term = highestTerm();
    long startNanos = System.nanoTime();
    trace("majority %s", majority);
    network.connectOnly(Sets.union(majority, removed));
    commit(majority, 1);
    long elections = highestTerm() - term;
    trace(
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
            candidate.grantsPreVote() || cluster.node(voter).isLeader(),
            "a pre-vote counted as leader contact");
      }
    }
  }

  /** Ends all faults, and checks that every member has every acknowledged entry. */
  private void recover(Set<Integer> members) {
    await("a stable configuration", () -> confState().isStable());
    network.heal();
    ConfState conf = confState();
    voters.clear();
    for (int node : members) {
      if (conf.voters().contains(cluster.id(node))) {
        voters.add(node);
        if (!isRunning(node)) {
          cluster.start(node);
        }
      } else if (isRunning(node)) {
        cluster.abort(node);
        // Ratis closes a leader that has committed its own removal.
        cluster.fatalErrors.removeIf((cluster.peerId(node) + ": Ratis closed the group")::equals);
      }
    }
    cluster.configure(voters, learners);
    commit(voters, 1);
    for (int node : voters) {
      await(
          "member " + node + " to have all acknowledged entries",
          () ->
              cluster.stateMachine(node).lines().stream()
                  .filter(line -> line.startsWith("line"))
                  .toList()
                  .equals(acknowledged));
    }
    assertEquals(List.of(), List.copyOf(cluster.fatalErrors));
  }

  private void commit(Set<Integer> nodes, int count) {
    for (int i = 0; i < count; i++) {
      String line = "line " + lines++ + " ".repeat(4 << 10);
      await(
          "a commit by " + nodes,
          () ->
              nodes.stream()
                  .anyMatch(
                      node ->
                          cluster.node(node).isLeader()
                              && propose(node, line).join() == SubmitResult.APPLIED));
      acknowledged.add(line);
    }
  }

  private CompletableFuture<SubmitResult> propose(int leader, String line) {
    return cluster
        .node(leader)
        .submit(ByteString.copyFromUtf8(line))
        .completeOnTimeout(SubmitResult.UNKNOWN, timeoutNanos, TimeUnit.NANOSECONDS);
  }

  private ConfState confState() {
    return cluster.node(cluster.awaitLatestLeader()).group().confState();
  }

  private long highestTerm() {
    return cluster.runningNodes().stream()
        .map(cluster::node)
        .mapToLong(RatisNode::term)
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
  private static void trace(String format, Object... arguments) {
    System.out.println("schedule: " + String.format(format, arguments));
  }
}
