package io.tidemark.member.maintenance;

import static io.tidemark.member.maintenance.BackgroundHasher.BEHIND;
import static io.tidemark.member.maintenance.BackgroundHasher.HASHING;
import static io.tidemark.member.maintenance.BackgroundHasher.UNAVAILABLE;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.api.peerpb.PeerHashKvRequest;
import io.tidemark.api.peerpb.PeerHashKvResponse;
import io.tidemark.api.peerpb.PeerHashKvResponse.State;
import io.tidemark.member.config.BackgroundTasksConfig;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.junit.jupiter.api.Test;

/**
 * Tests when the corruption check runs, how it polls members, and for which member it raises the
 * alarm.
 */
class CorruptionCheckerTest {
  private static final Duration MINUTE = Duration.ofMinutes(1);

  private final FakeCluster cluster = new FakeCluster();
  private final CorruptionChecker checker = checker(MINUTE, Duration.ZERO);

  private CorruptionChecker checker(Duration afterCompaction, Duration period) {
    return new CorruptionChecker(
        "m1",
        new BackgroundTasksConfig(Duration.ZERO, 0, afterCompaction, period, false, null, 0),
        cluster,
        () -> cluster.now.toNanos());
  }

  /** Three members with stubbed responses. */
  private static final class FakeCluster implements HashCheckContext {
    private final Map<Long, Deque<PeerHashKvResponse>> responses = new HashMap<>();
    private final List<String> requests = new ArrayList<>();
    private final List<Long> alarms = new ArrayList<>();
    private final Deque<Runnable> retries = new ArrayDeque<>();
    private Duration now = Duration.ZERO;
    private boolean isLeader = true;
    private long revision = 10;
    private long compacted = 5;

    /** Sets a member's successive responses. The last one repeats. */
    void stubResponses(long member, PeerHashKvResponse... inOrder) {
      responses.put(member, new ArrayDeque<>(List.of(inOrder)));
    }

    void stubAllHashes(int hash) {
      memberIds()
          .forEach(member -> stubResponses(member, BackgroundHasher.response(State.READY, hash)));
    }

    /** Advances the clock by a minute, ticks, and runs all scheduled retries. */
    void advanceOneMinute(CorruptionChecker checker) {
      now = now.plus(MINUTE);
      checker.tick();
      while (!retries.isEmpty()) {
        retries.remove().run();
      }
    }

    List<String> take() {
      List<String> taken = List.copyOf(requests);
      requests.clear();
      return taken;
    }

    @Override
    public long localMemberId() {
      return 1;
    }

    @Override
    public List<Long> memberIds() {
      return List.of(1L, 2L, 3L);
    }

    @Override
    public boolean isLeader() {
      return isLeader;
    }

    @Override
    public PeerHashKvRequest currentRequest() {
      return BackgroundHasher.request(revision, compacted);
    }

    @Override
    public CompletableFuture<PeerHashKvResponse> fetchHash(long member, PeerHashKvRequest request) {
      requests.add(member + ":" + request.getRevision() + "/" + request.getCompactRevision());
      Deque<PeerHashKvResponse> remaining = responses.get(member);
      if (remaining == null) {
        return CompletableFuture.failedFuture(new IllegalStateException("unreachable"));
      }
      return CompletableFuture.completedFuture(
          remaining.size() > 1 ? remaining.remove() : remaining.getFirst());
    }

    @Override
    public void raiseCorruptAlarm(long member) {
      alarms.add(member);
    }

    @Override
    public void retryLater(Runnable task) {
      retries.add(task);
    }

    @Override
    public Executor executor() {
      return Runnable::run;
    }
  }

  @Test
  void checksOnceAfterEachCompaction() {
    cluster.stubAllHashes(1);
    cluster.advanceOneMinute(checker);
    assertEquals(List.of("1:10/5", "2:10/5", "3:10/5"), cluster.take());
    cluster.revision = 20;
    cluster.advanceOneMinute(checker);
    assertEquals(List.of(), cluster.take(), "no check without a new compaction");
    cluster.compacted = 15;
    cluster.advanceOneMinute(checker);
    assertEquals(List.of("1:20/15", "2:20/15", "3:20/15"), cluster.take());
    assertEquals(List.of(), cluster.alarms);
  }

  @Test
  void skipsCheckWithoutCompactionOrBeforeInterval() {
    cluster.stubAllHashes(1);
    cluster.compacted = -1;
    cluster.advanceOneMinute(checker);
    assertEquals(List.of(), cluster.take());
    cluster.compacted = 5;
    checker.tick();
    assertEquals(List.of(), cluster.take());
  }

  @Test
  void checksPeriodicallyWithoutCompaction() {
    CorruptionChecker hourly = checker(Duration.ZERO, MINUTE.multipliedBy(2));
    cluster.stubAllHashes(1);
    cluster.compacted = -1;
    cluster.advanceOneMinute(hourly);
    assertEquals(List.of(), cluster.take());
    cluster.advanceOneMinute(hourly);
    assertEquals(List.of("1:10/-1", "2:10/-1", "3:10/-1"), cluster.take());
    cluster.advanceOneMinute(hourly);
    cluster.advanceOneMinute(hourly);
    assertEquals(List.of("1:10/-1", "2:10/-1", "3:10/-1"), cluster.take());
  }

  @Test
  void onlyLeaderChecks() {
    cluster.stubAllHashes(1);
    cluster.isLeader = false;
    cluster.advanceOneMinute(checker);
    assertEquals(List.of(), cluster.take());
  }

  @Test
  void raisesAlarmForMinorityMember() {
    cluster.stubAllHashes(1);
    cluster.stubResponses(3, BackgroundHasher.response(State.READY, 2));
    cluster.advanceOneMinute(checker);
    assertEquals(List.of(3L), cluster.alarms);
    cluster.stubAllHashes(1);
    cluster.stubResponses(1, BackgroundHasher.response(State.READY, 2));
    cluster.advanceOneMinute(checker);
    assertEquals(List.of(3L, 1L), cluster.alarms, "the leader itself can be the corrupt member");
  }

  @Test
  void pollsHashingMemberUntilDone() {
    cluster.stubAllHashes(1);
    PeerHashKvResponse[] slow = new PeerHashKvResponse[101];
    Arrays.fill(slow, HASHING);
    slow[100] = BackgroundHasher.response(State.READY, 9);
    cluster.stubResponses(2, slow);
    cluster.advanceOneMinute(checker);
    assertEquals(
        103, cluster.take().size(), "one request per member, plus 100 retries to the slow one");
    assertEquals(List.of(2L), cluster.alarms);
  }

  @Test
  void skipsUnreachableOrLaggingMemberUntilNextCheck() {
    cluster.stubAllHashes(1);
    cluster.stubResponses(2, BEHIND);
    cluster.responses.remove(3L);
    cluster.advanceOneMinute(checker);
    assertEquals(1 + 6 + 6, cluster.take().size());
    cluster.stubAllHashes(1);
    cluster.advanceOneMinute(checker);
    assertEquals(List.of("1:10/5", "2:10/5", "3:10/5"), cluster.take());
    cluster.advanceOneMinute(checker);
    assertEquals(List.of(), cluster.take());
  }

  @Test
  void concurrentCompactionRaisesNoAlarm() {
    cluster.stubAllHashes(1);
    cluster.stubResponses(1, UNAVAILABLE);
    cluster.stubResponses(2, UNAVAILABLE);
    cluster.stubResponses(3, BackgroundHasher.response(State.READY, 2));
    cluster.advanceOneMinute(checker);
    assertEquals(List.of("1:10/5", "2:10/5", "3:10/5"), cluster.take());
    assertEquals(List.of(), cluster.alarms);
    cluster.stubAllHashes(1);
    cluster.compacted = 7;
    cluster.advanceOneMinute(checker);
    assertEquals(List.of("1:10/7", "2:10/7", "3:10/7"), cluster.take());
  }

  @Test
  void abortsCheckOnLeadershipLoss() {
    cluster.stubAllHashes(1);
    cluster.stubResponses(2, HASHING);
    cluster.stubResponses(3, BackgroundHasher.response(State.READY, 2));
    cluster.now = MINUTE;
    checker.tick();
    cluster.isLeader = false;
    cluster.retries.remove().run();
    assertEquals(List.of(), List.copyOf(cluster.retries));
    assertEquals(List.of(), cluster.alarms);
  }

  @Test
  void initialCheckRunsOnAnyMember() {
    cluster.isLeader = false;
    cluster.stubAllHashes(1);
    assertEquals(List.of(), CorruptionChecker.findMismatches(cluster).join());
    cluster.stubResponses(3, BackgroundHasher.response(State.READY, 2));
    assertEquals(List.of(3L), CorruptionChecker.findMismatches(cluster).join());
    cluster.stubResponses(3, UNAVAILABLE);
    assertEquals(List.of(), CorruptionChecker.findMismatches(cluster).join());
    cluster.stubResponses(1, UNAVAILABLE);
    assertEquals(List.of(), CorruptionChecker.findMismatches(cluster).join());
  }
}
