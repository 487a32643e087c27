package io.tidemark.raftcore.election;

import static io.tidemark.raftcore.election.SimulatedCluster.MAX_MEMBERS;
import static io.tidemark.raftcore.election.SimulatedCluster.TIMEOUT;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.raftcore.ConfState;
import io.tidemark.raftcore.election.SimulatedMember.Entry;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Runs {@link Election} through random faults and membership changes, and then requires a bare
 * majority to elect a leader and commit. {@code -Delection.seed=N} repeats one seed exactly.
 */
final class ElectionSimulationTest {
  @Test
  void isSafeAndAnyMajorityElects() {
    Long seed = Long.getLong("election.seed");
    (seed == null ? LongStream.range(0, 5000) : LongStream.of(seed))
        .forEach(ElectionSimulationTest::check);
  }

  @Test
  @Tag("long")
  void isSafeAndAnyMajorityElectsWithFreshSeeds() {
    new SplittableRandom().longs(300_000).forEach(ElectionSimulationTest::check);
  }

  @Test
  void aSeedRepeatsExactly() {
    StringBuilder first = new StringBuilder();
    StringBuilder second = new StringBuilder();
    new Run(7, first).run();
    new Run(7, second).run();
    assertEquals(first.toString(), second.toString());
  }

  private static void check(long seed) {
    try {
      new Run(seed, null).run();
    } catch (AssertionError | RuntimeException failure) {
      StringBuilder trace = new StringBuilder();
      try {
        new Run(seed, trace).run();
      } catch (AssertionError | RuntimeException repeated) {
        System.out.println(trace);
      }
      throw new AssertionError("-Delection.seed=" + seed + ": " + failure.getMessage(), failure);
    }
  }

  private static final class Run {
    private final SimulatedCluster cluster;
    private final SplittableRandom random;
    private final ConfState initial;

    Run(long seed, @Nullable StringBuilder trace) {
      int voters = List.of(1, 2, 3, 3, 3, 3, 4, 5).get(Math.floorMod(seed, 8));
      initial =
          new ConfState(
              LongStream.rangeClosed(1, voters).boxed().collect(Collectors.toSet()),
              Math.floorMod(seed, 16) < 8 ? Set.of(voters + 1L) : Set.of());
      cluster = new SimulatedCluster(seed, initial, trace);
      random = cluster.random;
    }

    void run() {
      cluster.crashRate = pick(List.of(0.0, 0.005, 0.03));
      cluster.faultRate = pick(List.of(0.0, 0.02, 0.15));
      cluster.maxDelay = pick(List.of(5L, 50L, 300L));
      for (int faults = random.nextInt(5, 40); faults > 0; faults--) {
        cluster.run(random.nextLong(TIMEOUT));
        injectFault();
      }
      cluster.run(random.nextLong(3 * TIMEOUT));
      requireProgressOfABareMajority();
    }

    private <T> T pick(List<T> choices) {
      return choices.get(random.nextInt(choices.size()));
    }

    private void injectFault() {
      SimulatedMember any = pick(cluster.members);
      SimulatedMember leader = cluster.leader();
      // A former leader that has not noticed its successor gets requests too.
      SimulatedMember target = leader == null || any.isLeader() ? any : leader;
      switch (random.nextInt(16)) {
        case 0 -> any.crash();
        case 1 -> target.crash();
        case 2, 3 -> cluster.members.forEach(SimulatedMember::start);
        case 4 -> cluster.partition(new TreeSet<>(List.of(target.id, any.id)));
        case 5 -> cluster.cut(any.id, pick(cluster.members).id);
        case 6, 7 -> cluster.heal();
        case 8, 9 -> any.lags = !any.lags;
        case 10 -> target.transferLeadership(any.id);
        case 11 -> cluster.members.forEach(SimulatedMember::takeSnapshot);
        case 12 -> target.propose();
        default -> changeMembership(target);
      }
    }

    /** Often, the leader is cut off before anyone else has the entry. */
    private void changeMembership(SimulatedMember leader) {
      ConfState current = leader.configurationAt(leader.log.size());
      Set<Long> voters = new TreeSet<>(current.voters());
      Set<Long> learners = new TreeSet<>(current.learners());
      long id =
          !learners.isEmpty() && random.nextBoolean()
              ? pick(List.copyOf(learners))
              : random.nextLong(1, MAX_MEMBERS + 1);
      if (learners.remove(id)) {
        voters.add(id);
      } else if (!voters.remove(id)) {
        (random.nextBoolean() ? learners : voters).add(id);
      }
      if (!voters.isEmpty()
          && leader.propose(new ConfState(voters, learners))
          && random.nextBoolean()) {
        cluster.partition(Set.of(leader.id));
      }
    }

    /** One further member may run, which can send but not receive. */
    private void requireProgressOfABareMajority() {
      SimulatedMember deaf = pick(cluster.members);
      Set<Long> running = new TreeSet<>();
      cluster.crashRate = 0;
      cluster.faultRate = 0;
      int before = cluster.members.stream().mapToInt(member -> member.log.size()).max().orElse(0);
      for (int round = 0; cluster.committed.size() <= before; round++) {
        cluster.check(round < 60, "a running majority elects no leader");
        // An entry that waited for a slow disk can still bring a member a later configuration.
        if (addBareMajority(running, deaf)) {
          runOnly(running, deaf);
        }
        for (int i = 0; i <= before; i++) {
          running.forEach(id -> cluster.member(id).propose());
        }
        cluster.run(TIMEOUT / 2);
      }
    }

    private void runOnly(Set<Long> running, SimulatedMember deaf) {
      cluster.partition(running);
      running.forEach(id -> cluster.link(deaf.id, id));
      for (SimulatedMember member : cluster.members) {
        member.lags = false;
        if (running.contains(member.id)) {
          cluster.trace(
              member, "is among the last that run, with entries up to", member.log.size());
          member.start();
        } else if (member != deaf) {
          member.crash();
        }
      }
    }

    /**
     * Adds members until they are a majority of the committed configuration, and of any later one
     * that one of them has in its log. Returns whether it has added any.
     */
    private boolean addBareMajority(Set<Long> running, SimulatedMember deaf) {
      int sizeBefore = running.size();
      List<Entry> prefix = new ArrayList<>(cluster.committed);
      while (!prefix.isEmpty() && prefix.get(prefix.size() - 1).configuration() == null) {
        prefix.remove(prefix.size() - 1);
      }
      addMajority(
          prefix.isEmpty() ? initial : prefix.get(prefix.size() - 1).configuration(), running);
      for (int size = 0; size < running.size(); ) {
        size = running.size();
        for (SimulatedMember member : cluster.members) {
          List<Entry> log = member.log;
          if ((running.contains(member.id) || member == deaf)
              && log.size() >= prefix.size()
              && log.subList(0, prefix.size()).equals(prefix)) {
            log.subList(prefix.size(), log.size())
                .forEach(entry -> addMajority(entry.configuration(), running));
          }
        }
      }
      return running.size() > sizeBefore;
    }

    private void addMajority(@Nullable ConfState configuration, Set<Long> running) {
      List<Long> voters =
          configuration == null ? List.of() : List.copyOf(new TreeSet<>(configuration.voters()));
      while (!voters.isEmpty()
          && voters.stream().filter(running::contains).count() <= voters.size() / 2) {
        running.add(pick(voters));
      }
    }
  }
}
