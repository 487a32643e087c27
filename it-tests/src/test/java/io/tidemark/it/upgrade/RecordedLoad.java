package io.tidemark.it.upgrade;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.tools.chaos.checker.MemberState;
import io.tidemark.tools.chaos.checker.RecordingChecker;
import io.tidemark.tools.chaos.checker.RunRecording;
import io.tidemark.tools.chaos.history.KvOperation;
import io.tidemark.tools.chaos.history.KvWorkload;
import io.tidemark.tools.chaos.load.EventLogRecorder;
import io.tidemark.tools.chaos.load.WatchRecording;
import io.tidemark.tools.chaos.load.WatchWorkload;
import io.tidemark.tools.client.MemberClient;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * The key-value and watch workloads of a chaos run, with clients on all members. Nothing is
 * compacted, so the final hashes cover the whole history. Used by a single thread.
 */
final class RecordedLoad implements AutoCloseable {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final int KEY_CLIENTS = 6;
  private static final int KEYS = 24;
  private static final int WATCHERS = 2;

  private final long startNanos = System.nanoTime();
  private final long seed;
  private final List<MemberClient> members;
  private final List<EventLogRecorder> recorders = new ArrayList<>();
  private final KvWorkload kvWorkload;
  private final WatchWorkload watchWorkload;

  /**
   * Starts the clients.
   *
   * @param thinkTime the mean pause of a key-value client between two requests
   */
  RecordedLoad(List<MemberClient> members, long seed, Duration thinkTime) {
    this.seed = seed;
    this.members = members;
    for (MemberClient member : members) {
      recorders.add(EventLogRecorder.start(recorders.size(), () -> member));
    }
    kvWorkload = KvWorkload.start("c", members, KEY_CLIENTS, KEYS, seed).withThinkTime(thinkTime);
    watchWorkload = new WatchWorkload(members, WATCHERS, KEYS, this::latestRevision, seed);
  }

  private long latestRevision() {
    return recorders.stream().mapToLong(EventLogRecorder::lastRevision).max().orElseThrow();
  }

  /** Blocks until some more writes have been acknowledged. */
  void awaitWrites() {
    kvWorkload.awaitChanges(10, TIMEOUT);
  }

  /** Stops the clients, and asserts that the history is valid and all members have equal hashes. */
  void stopAndCheck() {
    List<WatchRecording> watches = new ArrayList<>(watchWorkload.stop());
    assertTrue(watches.stream().anyMatch(watch -> watch.expectedRevision() > 0), "no watch ran");
    List<KvOperation> operations = kvWorkload.stop();
    long revision = members.get(0).get("health").orThrow().getHeader().getRevision();
    List<MemberState> states = new ArrayList<>();
    for (int member = 0; member < members.size(); member++) {
      recorders.get(member).awaitRevision(revision, TIMEOUT);
      watches.addAll(recorders.get(member).stop());
      states.add(MemberState.of(member, members.get(member), revision));
      assertEquals(states.get(0).hash(), states.get(member).hash(), "hash of m" + member);
    }
    RunRecording recording =
        new RunRecording(
            seed,
            members.size(),
            startNanos,
            System.nanoTime(),
            operations,
            watches,
            List.of(),
            List.of(),
            List.of(),
            List.of(),
            List.of(),
            List.of(),
            List.of(),
            states,
            List.of());
    System.out.printf(
        "%d operations, %d watch streams, revision %d%n",
        operations.size(), watches.size(), revision);
    assertEquals(List.of(), RecordingChecker.check(recording).stream().limit(5).toList());
  }

  @Override
  public void close() {
    kvWorkload.close();
    watchWorkload.close();
    recorders.forEach(EventLogRecorder::close);
  }
}
