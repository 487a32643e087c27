package io.tidemark.member.membership;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests when a peer's health interval starts and how long it lasts. */
final class PeerHealthTrackerTest {
  private static final List<Long> PEERS = List.of(2L, 3L);

  private final Set<Long> connected = new HashSet<>(PEERS);
  private boolean isLeader;
  private long nowMillis;

  private final class FakeGroup implements ReadOnlyReplicationGroup {
    @Override
    public boolean isLeaderReady() {
      return isLeader;
    }

    @Override
    public boolean isConnected(long id) {
      return isLeader && connected.contains(id);
    }

    @Override
    public boolean isRecentlyActive(long id) {
      throw new UnsupportedOperationException();
    }

    @Override
    public long lastIndex() {
      throw new UnsupportedOperationException();
    }

    @Override
    public boolean hasReplicated(long id, long index) {
      throw new UnsupportedOperationException();
    }

    @Override
    public boolean isCaughtUp(long id) {
      throw new UnsupportedOperationException();
    }
  }

  private PeerHealthTracker health(long electionMillis) {
    return new PeerHealthTracker(
        new FakeGroup(),
        Duration.ofMillis(electionMillis),
        () -> TimeUnit.MILLISECONDS.toNanos(nowMillis));
  }

  private List<Long> stableAt(PeerHealthTracker health, long millis, boolean hasLeader) {
    nowMillis = millis;
    health.sample(PEERS, hasLeader);
    return PEERS.stream().filter(health::isStable).toList();
  }

  @ParameterizedTest
  @CsvSource({"200, 1000", "1000, 5000", "3000, 5000"})
  void theIntervalStartsWithTheFirstLeader(long electionMillis, long intervalMillis) {
    PeerHealthTracker health = health(electionMillis);
    assertEquals(List.of(), stableAt(health, 60_000, false));
    isLeader = true;
    assertEquals(List.of(), stableAt(health, 60_000 + intervalMillis - 1, true));
    assertEquals(PEERS, stableAt(health, 60_000 + intervalMillis, true));
  }

  @Test
  void leaderChangeDoesNotRestartInterval() {
    PeerHealthTracker health = health(1_000);
    assertEquals(List.of(), stableAt(health, 100, true));
    assertEquals(List.of(), stableAt(health, 4_000, false));
    isLeader = true;
    assertEquals(PEERS, stableAt(health, 5_000, true));
  }

  @Test
  void outageRestartsIntervalForThatPeer() {
    PeerHealthTracker health = health(1_000);
    isLeader = true;
    assertEquals(PEERS, stableAt(health, 5_000, true));
    for (long outage : List.of(6_000L, 11_000L)) {
      connected.remove(3L);
      assertEquals(List.of(2L), stableAt(health, outage, true));
      connected.add(3L);
      assertEquals(List.of(2L), stableAt(health, outage + 4_999, true));
    }
    assertEquals(PEERS, stableAt(health, 16_000, true));
  }
}
