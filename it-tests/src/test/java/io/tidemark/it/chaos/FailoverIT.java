package io.tidemark.it.chaos;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.common.collect.Sets;
import io.tidemark.it.support.ClustersExtension;
import io.tidemark.testkit.network.RelayNetwork;
import io.tidemark.tools.harness.ClusterSpec;
import io.tidemark.tools.harness.ProcessCluster;
import io.tidemark.tools.process.Await;
import java.time.Duration;
import java.util.Set;
import java.util.stream.Collectors;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests which network faults cause an election, and how soon. */
@Tag("chaos")
@SuppressWarnings("NullAway.Init")
class FailoverIT {
  private static final Duration ELECTION_TIMEOUT = Duration.ofSeconds(5);
  private static final Duration TIMEOUT = Duration.ofSeconds(30);
  private static final String REFUSED =
      "the leader has closed its connections and refuses new ones";

  @RegisterExtension static final ClustersExtension CLUSTERS = ClustersExtension.perClass();

  private static ProcessCluster cluster;
  private static RelayNetwork links;

  private int leader;
  private long term;

  @BeforeAll
  static void start() {
    cluster =
        CLUSTERS.start(
            ClusterSpec.of(3)
                .withPeerProxies()
                .flags(
                    "--election-timeout=" + ELECTION_TIMEOUT.toMillis(),
                    "--heartbeat-interval=500"));
    links = cluster.links();
  }

  @BeforeEach
  void findLeader() {
    leader = cluster.awaitLeader();
    term = putOnAllMembers();
  }

  @Test
  void resetConnectionsCauseNoElection() {
    for (int i = 0; i < 10; i++) {
      links.resetConnections();
      assertEquals(term, putOnAllMembers());
    }
  }

  @Test
  void restartOfTheProxyBeforeTheLeaderCausesNoElection() {
    for (int i = 0; i < 5; i++) {
      cluster.allBut(leader).forEach(follower -> links.refuseConnections(follower, leader));
      cluster.client(leader).put("k", "v").orThrow();
      links.heal();
      assertEquals(term, putOnAllMembers());
    }
  }

  @Test
  void resetConnectionsWhileThatProxyIsDownCauseNoElection() {
    cluster.allBut(leader).forEach(follower -> links.refuseConnections(follower, leader));
    for (int i = 0; i < 10; i++) {
      links.resetConnections();
      assertEquals(term, cluster.client(leader).put("k", "v").orThrow().getHeader().getRaftTerm());
    }
    links.heal();
    assertEquals(term, putOnAllMembers());
  }

  @Test
  void oneFollowerThatIsRefusedCausesNoElection() {
    for (int follower : cluster.allBut(leader)) {
      Set<String> before = lines(follower, "sent MsgPreVote");
      refuseBothWays(leader, follower);
      awaitNewLines(follower, "sent MsgPreVote", before, 4); // two rounds
      links.heal();
      assertEquals(term, putOnAllMembers());
    }
  }

  @Test
  void restartOfAllProxiesCausesNoElection() {
    int first = cluster.otherThan(leader);
    int second = 3 - leader - first;
    Set<String> firstBefore = lines(first, REFUSED);
    Set<String> secondBefore = lines(second, REFUSED);
    refuseBothWays(first, second);
    refuseBothWays(leader, first);
    refuseBothWays(leader, second);
    awaitNewLines(first, REFUSED, firstBefore, 1);
    awaitNewLines(second, REFUSED, secondBefore, 1);
    links.heal();
    assertEquals(term, putOnAllMembers());
  }

  @Test
  void leaderThatRefusesBothFollowersIsReplacedBeforeTheTimeout() {
    Duration took =
        timeFailover(() -> cluster.allBut(leader).forEach(f -> refuseBothWays(leader, f)));
    assertTrue(took.compareTo(ELECTION_TIMEOUT.multipliedBy(2).dividedBy(3)) < 0, took::toString);
  }

  @Test
  void silentLeaderIsReplacedWithinHalfATimeoutMore() {
    Duration took = timeFailover(() -> links.isolate(leader));
    assertTrue(took.compareTo(ELECTION_TIMEOUT.multipliedBy(2).dividedBy(3)) > 0, took::toString);
    assertTrue(took.compareTo(ELECTION_TIMEOUT.multipliedBy(3).dividedBy(2)) < 0, took::toString);
  }

  private Duration timeFailover(Runnable fault) {
    Set<Integer> followers = cluster.allBut(leader);
    fault.run();
    long startNanos = System.nanoTime();
    cluster.client(cluster.otherThan(leader)).put("k", "v").orThrow();
    Duration took = Duration.ofNanos(System.nanoTime() - startNanos);
    assertTrue(followers.contains(cluster.awaitLeader(followers)));
    links.heal();
    assertEquals(term + 1, putOnAllMembers());
    return took;
  }

  private static void refuseBothWays(int one, int other) {
    links.refuseConnections(other, one);
    links.refuseConnections(one, other);
  }

  /** Returns the term of the last response. */
  private static long putOnAllMembers() {
    long term = 0;
    for (int i = 0; i < cluster.size(); i++) {
      term = cluster.client(i).put("k", "v").orThrow().getHeader().getRaftTerm();
    }
    return term;
  }

  private static Set<String> lines(int member, String text) {
    return cluster.member(member).output().lines().stream()
        .filter(line -> line.contains(text))
        .collect(Collectors.toSet());
  }

  private static void awaitNewLines(int member, String text, Set<String> before, int count) {
    Await.until(text, TIMEOUT, () -> Sets.difference(lines(member, text), before).size() >= count);
  }
}
