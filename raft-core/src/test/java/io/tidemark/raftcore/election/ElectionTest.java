package io.tidemark.raftcore.election;

import static io.tidemark.raftcore.election.SimulatedCluster.HEARTBEAT;
import static io.tidemark.raftcore.election.SimulatedCluster.TIMEOUT;
import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.raftcore.ConfState;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Scripted scenarios. Each begins with the voters 1, 2 and 3, the learner 4, and 1 as leader. */
final class ElectionTest {
  private static final ConfState INITIAL = new ConfState(Set.of(1L, 2L, 3L), Set.of(4L));
  private static final ConfState PROMOTED = new ConfState(Set.of(1L, 2L, 3L, 4L), Set.of());

  private final SimulatedCluster cluster = new SimulatedCluster(1, INITIAL, null);
  private final SimulatedMember m1 = cluster.member(1);
  private final SimulatedMember m2 = cluster.member(2);
  private final SimulatedMember m3 = cluster.member(3);
  private final SimulatedMember m4 = cluster.member(4);
  private long term;

  @BeforeEach
  void electTheFirstMember() {
    cluster.run(3 * TIMEOUT);
    requireNonNull(cluster.leader()).transferLeadership(1);
    cluster.run(2 * TIMEOUT);
    assertTrue(m1.isLeader());
    term = m1.term;
  }

  @Test
  void firstFollowerReplacesALeaderThatHasExitedAfterOneHeartbeatInterval() {
    m1.crash();
    assertTrue(cluster.runUntil(m2::isLeader, 2 * HEARTBEAT));
    assertEquals(term + 1, m2.term);
  }

  @Test
  void silentLeaderIsReplacedBetweenOneAndOneAndAHalfTimeouts() {
    cluster.partition(Set.of(1L));
    assertFalse(cluster.runUntil(() -> m2.term > term || m3.term > term, TIMEOUT));
    assertTrue(cluster.runUntil(m2::isLeader, TIMEOUT / 2));
  }

  @Test
  void memberThatReturnsFromAPartitionDoesNotDisturbTheLeader() {
    cluster.partition(Set.of(3L));
    cluster.run(10 * TIMEOUT);
    cluster.heal();
    cluster.run(2 * TIMEOUT);

    assertTrue(m1.isLeader());
    assertEquals(term, m3.term);
    assertEquals(1, m3.leader);
  }

  @Test
  void memberWithTheOlderLogLosesAlthoughItsTurnIsFirst() {
    m2.lags = true;
    m1.propose();
    cluster.run(TIMEOUT);
    m1.crash();

    assertTrue(cluster.runUntil(m3::isLeader, TIMEOUT));
    assertEquals(term + 1, m3.term);
  }

  @Test
  void learnerThatNobodyNeedsKeepsItsLeaderAndItsTerm() {
    m1.crash();
    m2.crash();
    cluster.run(10 * TIMEOUT);

    assertEquals(1, m4.leader);
    assertEquals(term, m4.term);
  }

  @Test
  void learnerLeadsBrieflyIfACandidateTakesItForPromoted() {
    // Only 1 has the promotion. Of the next leader's first entry, only the learner gets a copy.
    cluster.partition(Set.of(1L));
    assertTrue(m1.propose(PROMOTED));
    m3.lags = true;
    assertTrue(cluster.runUntil(m2::isLeader, 2 * TIMEOUT));
    cluster.run(2 * TIMEOUT);
    m2.crash();
    cluster.run(HEARTBEAT);
    m3.lags = false;
    cluster.heal();

    assertTrue(cluster.runUntil(m4::isLeader, 3 * TIMEOUT));
    assertTrue(cluster.runUntil(() -> m1.isLeader() || m3.isLeader(), 2 * TIMEOUT));
    assertEquals(INITIAL, m1.configurationAt(m1.log.size()));
  }

  @Test
  void leaderChangesOneVoterAtATime() {
    ConfState twoMore = new ConfState(Set.of(1L, 2L, 3L, 4L, 5L), Set.of());
    assertThrows(IllegalArgumentException.class, () -> m1.propose(twoMore));
    assertFalse(m2.propose(PROMOTED));
    assertTrue(m1.propose(PROMOTED));
    assertFalse(m1.propose(twoMore));

    cluster.run(TIMEOUT);
    assertTrue(m1.propose(twoMore));
  }

  @Test
  void leaderThatRemovesItselfIsReplacedWithoutATimeout() {
    assertTrue(m1.propose(new ConfState(Set.of(2L, 3L), Set.of(4L))));
    assertTrue(cluster.runUntil(m2::isLeader, TIMEOUT));
    assertFalse(m1.isLeader());
  }
}
