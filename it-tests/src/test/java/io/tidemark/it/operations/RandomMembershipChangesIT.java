package io.tidemark.it.operations;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.it.operations.MembershipChangeDriver.ScheduledKill;
import io.tidemark.it.support.ClustersExtension;
import io.tidemark.it.support.ResourceIntensive;
import io.tidemark.tools.harness.ClusterSpec;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Applies random membership changes under a write workload while killing members. No acknowledged
 * write may be lost, and all members must end up with the same data and member list.
 *
 * <p>Use {@code -Dit.seed=N} to reproduce a run, and {@code -Dit.changes=N} to set the number of
 * changes.
 */
@Timeout(value = 10, unit = TimeUnit.MINUTES)
@ResourceIntensive
class RandomMembershipChangesIT {
  private static final int MAX_VOTERS = 5;

  @RegisterExtension final ClustersExtension clustersExtension = ClustersExtension.perTest();

  /**
   * Starts a cluster with a longer election timeout, so that five processes on two cores cause no
   * spurious elections.
   */
  private MembershipChangeDriver start(int members) {
    return new MembershipChangeDriver(
        clustersExtension.start(ClusterSpec.of(members).flags("--election-timeout=2000")));
  }

  @Tag("long")
  @Test
  void fourRandomChangesWithKills() {
    runRandomChanges(4, Long.getLong("it.seed", 10));
  }

  @Tag("long")
  @Timeout(value = 30, unit = TimeUnit.MINUTES)
  @Test
  void fiftyRandomChangesWithKills() {
    runRandomChanges(
        Integer.getInteger("it.changes", 50), Long.getLong("it.seed", System.nanoTime()));
  }

  private void runRandomChanges(int changes, long seed) {
    System.out.println(changes + " membership changes, seed " + seed);
    Random random = new Random(seed);
    MembershipChangeDriver cluster = start(3);
    while (cluster.timings().size() < changes) {
      applyRandomChange(cluster, random);
    }
    while (!cluster.learners().isEmpty()) {
      cluster.promote(
          pickRandom(cluster.learners(), random), pickRandom(cluster.voters(), random), null);
    }
    System.out.println(cluster.timings().formatTable(cluster.history()));
    cluster.assertConsistent();
  }

  private static void applyRandomChange(MembershipChangeDriver cluster, Random random) {
    int viaMember = pickRandom(cluster.voters(), random);
    ScheduledKill kill = randomKill(cluster, random);
    boolean tooFewVoters = cluster.voters().size() < 2;
    boolean atMaxVoters = cluster.voters().size() >= MAX_VOTERS;
    int choice =
        tooFewVoters ? random.nextInt(3) : atMaxVoters ? 3 + random.nextInt(4) : random.nextInt(7);
    if (!cluster.learners().isEmpty() && (choice == 2 || atMaxVoters)) {
      int learner = pickRandom(cluster.learners(), random);
      if (atMaxVoters) {
        cluster.remove(learner, viaMember, kill);
      } else {
        cluster.promote(learner, viaMember, kill);
      }
    } else if (choice < 2) {
      cluster.add(false, viaMember, kill);
    } else if (choice == 2) {
      cluster.add(true, viaMember, kill);
    } else if (choice == 3 && cluster.voters().size() >= 3) {
      int moving = pickRandom(cluster.voters(), random);
      cluster.changePeerUrl(moving, pickRandom(without(cluster.voters(), moving), random));
    } else if (choice == 6 && cluster.voters().size() >= 3) {
      int dead = pickRandom(cluster.voters(), random);
      cluster.replace(dead, pickRandom(without(cluster.voters(), dead), random));
    } else if (choice == 4) {
      int leader = cluster.leader();
      cluster.remove(leader, leader, unlessTargeting(kill, leader));
    } else {
      int removed = pickRandom(cluster.voters(), random);
      cluster.remove(removed, pickRandom(without(cluster.voters(), removed), random), kill);
    }
  }

  /**
   * Returns a random voter to kill in half of the calls, provided that the others still form a
   * quorum; otherwise null.
   */
  private static @Nullable ScheduledKill randomKill(MembershipChangeDriver cluster, Random random) {
    boolean toleratesFailure = cluster.voters().size() >= 3;
    int member = pickRandom(cluster.voters(), random);
    long delayNanos = TimeUnit.MILLISECONDS.toNanos(random.nextInt(200));
    return random.nextBoolean() && toleratesFailure ? new ScheduledKill(member, delayNanos) : null;
  }

  private static @Nullable ScheduledKill unlessTargeting(@Nullable ScheduledKill kill, int member) {
    return kill == null || kill.member() == member ? null : kill;
  }

  private static Set<Integer> without(Set<Integer> members, int excluded) {
    Set<Integer> remaining = new TreeSet<>(members);
    remaining.remove(excluded);
    return remaining;
  }

  private static int pickRandom(Set<Integer> members, Random random) {
    return List.copyOf(new TreeSet<>(members)).get(random.nextInt(members.size()));
  }

  @Tag("long")
  @Test
  void growsToFiveMembersAndShrinksToOne() {
    MembershipChangeDriver cluster = start(1);
    List<Integer> order = new ArrayList<>(List.of(0));
    for (int size = 1; size < MAX_VOTERS; size++) {
      boolean learner = size % 2 == 0;
      int newMember = cluster.add(learner, order.get(size - 1), null);
      if (learner) {
        cluster.promote(newMember, 0, null);
      }
      order.add(newMember);
    }
    assertEquals(MAX_VOTERS, cluster.voters().size());
    cluster.assertConsistent();
    cluster.killAndRestart(cluster.leader());
    while (cluster.voters().size() > 1) {
      int leader = cluster.leader();
      boolean removeLeader = cluster.voters().size() % 2 == 1;
      int removed =
          removeLeader ? leader : pickRandom(without(cluster.voters(), leader), new Random(1));
      cluster.remove(removed, leader, null);
    }
    System.out.println(cluster.timings().formatTable(cluster.history()));
    cluster.assertConsistent();
    assertTrue(cluster.history().size() > 100, () -> cluster.history().size() + " attempts");
  }
}
