package io.tidemark.tools.chaos.checker;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
import io.tidemark.api.mvccpb.Event;
import io.tidemark.api.mvccpb.KeyValue;
import io.tidemark.checker.EventLog;
import io.tidemark.checker.Violation;
import io.tidemark.tools.chaos.load.LockHoldRecord;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Tests {@link LockChecker} with a handwritten wait queue. */
class LockCheckerTest {
  /**
   * Clients 1 and 2 enqueue at revisions 2 and 3 and leave at 4 and 5; client 1 enqueues again at
   * 6.
   */
  private static final EventLog QUEUE =
      new EventLog(
          List.of(
              put("lock/1", 2),
              put("lock/2", 3),
              delete("lock/1", 4),
              delete("lock/2", 5),
              put("lock/1", 6)));

  private static Event put(String key, long revision) {
    return Event.newBuilder()
        .setKv(
            KeyValue.newBuilder()
                .setKey(ByteString.copyFromUtf8(key))
                .setCreateRevision(revision)
                .setModRevision(revision)
                .setVersion(1))
        .build();
  }

  private static Event delete(String key, long revision) {
    return Event.newBuilder()
        .setType(Event.EventType.DELETE)
        .setKv(KeyValue.newBuilder().setKey(ByteString.copyFromUtf8(key)).setModRevision(revision))
        .build();
  }

  private static LockHoldRecord hold(int client, long from) {
    return new LockHoldRecord(client, "lock/" + client, from, 0, 0);
  }

  /** Runs the checker with revision n first observed at time 10n. */
  private static List<Violation> check(String prefix, LockHoldRecord... holds) {
    Map<Long, Long> observedAt = Map.of(2L, 20L, 3L, 30L, 4L, 40L, 5L, 50L, 6L, 60L);
    return LockChecker.check(
        new MergedEventLog(QUEUE, observedAt, List.of()), prefix, List.of(holds));
  }

  private static void assertAccepted(LockHoldRecord... holds) {
    assertEquals(List.of(), check("lock/", holds));
  }

  private static void assertViolation(LockHoldRecord... holds) {
    assertEquals(
        List.of(Violation.Kind.TWO_HOLDERS),
        check("lock/", holds).stream().map(Violation::kind).toList());
  }

  @Test
  void acceptsSequentialHolders() {
    assertAccepted(hold(1, 2), hold(2, 4), hold(1, 6));
  }

  @Test
  void acceptsHoldsRecordedInAnyOrder() {
    assertAccepted(hold(2, 4), hold(1, 6), hold(1, 3));
  }

  @Test
  void anotherLocksKeysDoNotMatter() {
    assertEquals(List.of(), check("lock/1", hold(1, 2)));
  }

  @Test
  void detectsAcquisitionBeforeRelease() {
    assertViolation(hold(2, 3));
  }

  @Test
  void detectsKeyDeletedWhileLockIsHeld() {
    assertAccepted(new LockHoldRecord(1, "lock/1", 2, 21, 40));
    assertViolation(new LockHoldRecord(1, "lock/1", 2, 21, 41));
    assertAccepted(new LockHoldRecord(1, "lock/1", 6, 61, 1_000));
  }

  @Test
  void detectsHolderWithDeletedKey() {
    assertViolation(hold(1, 4));
  }

  @Test
  void detectsHolderWithoutKey() {
    assertViolation(hold(3, 4));
  }

  @Test
  void detectsHoldBeforeKeyCreation() {
    assertViolation(hold(2, 2));
  }
}
