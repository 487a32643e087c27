package io.tidemark.raftcore.election;

import io.tidemark.raftcore.ConfState;
import io.tidemark.raftcore.election.SimulatedMember.Entry;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Members, a network and a clock, all on the calling thread and driven by one seed. It checks the
 * safety properties of Raft at every step. Times are ticks, which stand for milliseconds.
 */
final class SimulatedCluster {
  static final long HEARTBEAT = 200;
  static final long TIMEOUT = 1000;
  static final int MAX_MEMBERS = 6;

  private record Task(long time, long sequence, Runnable action) {}

  final SplittableRandom random;
  final List<SimulatedMember> members = new ArrayList<>();
  final List<Entry> committed = new ArrayList<>();
  long now;

  /** The probability of a crash before an action, and of a failed write of the term. */
  double crashRate;

  /**
   * The probability that a message is lost; and also that it is duplicated, and that it is late.
   */
  double faultRate;

  long maxDelay = 10;

  private final Queue<Task> tasks =
      new PriorityQueue<>(Comparator.comparingLong(Task::time).thenComparingLong(Task::sequence));
  private final boolean[][] cut = new boolean[MAX_MEMBERS + 1][MAX_MEMBERS + 1];
  private final Map<Long, Long> leaders = new HashMap<>();

  /** For each committed entry, the term of the first member that knew of it. */
  private final List<Long> commitTerms = new ArrayList<>();

  private final @Nullable StringBuilder trace;
  private long sequence;

  /** Creates members 1 to 6, and starts the initial ones. */
  SimulatedCluster(long seed, ConfState initial, @Nullable StringBuilder trace) {
    this.random = new SplittableRandom(seed);
    this.trace = trace;
    for (long id = 1; id <= MAX_MEMBERS; id++) {
      members.add(
          new SimulatedMember(this, id, initial.members().contains(id) ? initial : ConfState.NONE));
    }
    members.stream().filter(m -> initial.members().contains(m.id)).forEach(SimulatedMember::start);
  }

  SimulatedMember member(long id) {
    return members.get((int) id - 1);
  }

  /** Returns the leader of the highest term, or null. */
  @Nullable SimulatedMember leader() {
    return members.stream()
        .filter(SimulatedMember::isLeader)
        .max(Comparator.comparingLong(member -> member.term))
        .orElse(null);
  }

  void after(long delay, Runnable action) {
    tasks.add(new Task(now + delay, sequence++, action));
  }

  void run(long duration) {
    var unused = runUntil(() -> false, duration);
  }

  /** Returns whether the condition came true within the time. */
  boolean runUntil(BooleanSupplier condition, long duration) {
    long end = now + duration;
    while (!tasks.isEmpty() && tasks.element().time <= end) {
      Task task = tasks.remove();
      now = task.time;
      task.action.run();
      if (condition.getAsBoolean()) {
        return true;
      }
    }
    now = end;
    return false;
  }

  boolean happens(double probability) {
    return probability > 0 && random.nextDouble() < probability;
  }

  /** Returns the time of a message or of an fsync. */
  long delay() {
    return 1 + random.nextLong(happens(faultRate) ? 3 * TIMEOUT : maxDelay);
  }

  void send(SimulatedMember from, long to, Consumer<SimulatedMember> receive) {
    int copies = happens(faultRate) ? 0 : happens(faultRate) ? 2 : 1;
    for (int i = 0; i < copies && isLinked(from.id, to); i++) {
      after(
          delay(),
          () -> {
            if (member(to).isUp() && isLinked(from.id, to)) {
              receive.accept(member(to));
            }
          });
    }
  }

  boolean isLinked(long from, long to) {
    return !cut[(int) from][(int) to];
  }

  void cut(long from, long to) {
    cut[(int) from][(int) to] = true;
  }

  void link(long from, long to) {
    cut[(int) from][(int) to] = false;
  }

  /** Cuts the links between some members and all others, and restores the rest. */
  void partition(Set<Long> side) {
    for (SimulatedMember from : members) {
      for (SimulatedMember to : members) {
        cut[(int) from.id][(int) to.id] = side.contains(from.id) != side.contains(to.id);
      }
    }
    members.stream()
        .filter(member -> side.contains(member.id))
        .forEach(member -> trace(member, "is on the far side of a new partition", ""));
  }

  void heal() {
    partition(Set.of());
    trace(members.get(0), "sees all links restored", "");
  }

  void trace(SimulatedMember member, String event, Object subject) {
    if (trace != null) {
      Object shown =
          subject instanceof Action.RequestVote sent
              ? sent.campaign().request() + " to " + sent.voter()
              : subject;
      trace.append("%6d m%d term %d %s %s%n".formatted(now, member.id, member.term, event, shown));
    }
  }

  void check(boolean condition, String violation) {
    if (!condition) {
      throw new AssertionError(violation);
    }
  }

  void checkVote(SimulatedMember voter, VoteRequest request) {
    check(
        request.preVote() || (voter.term == request.term() && voter.vote == request.candidate()),
        "a vote is granted before it is durable");
  }

  void checkLeader(SimulatedMember elected) {
    check(leaders.put(elected.term, elected.id) == null, "a term has two leaders");
    for (int i = 0; i < committed.size() && commitTerms.get(i) <= elected.term; i++) {
      check(
          i < elected.log.size() && elected.log.get(i).equals(committed.get(i)),
          "a leader lacks a committed entry");
    }
  }

  void checkCommit(SimulatedMember member) {
    for (int i = 0; i < member.commit; i++) {
      if (i == committed.size()) {
        trace(member, "commits", i + 1);
        committed.add(member.log.get(i));
        commitTerms.add(member.term);
      }
      check(member.log.get(i).equals(committed.get(i)), "two entries are committed at one index");
    }
  }
}
