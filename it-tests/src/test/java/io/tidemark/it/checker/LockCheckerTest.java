package io.tidemark.it.checker;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
import io.tidemark.api.mvccpb.Event;
import io.tidemark.api.mvccpb.KeyValue;
import io.tidemark.checker.EventLog;
import io.tidemark.checker.Violation;
import io.tidemark.it.load.LockHoldRecord;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Who may hold a lock, by hand-made queues. */
class LockCheckerTest {
  /** 1 comes at 2, 2 comes at 3; 1 leaves at 4, 2 at 5; 1 comes again at 6. */
  private static final EventLog QUEUE =
      new EventLog(
          List.of(
              put("lock/1", 2),
              put("lock/2", 3),
              gone("lock/1", 4),
              gone("lock/2", 5),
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

  private static Event gone(String key, long revision) {
    return Event.newBuilder()
        .setType(Event.EventType.DELETE)
        .setKv(KeyValue.newBuilder().setKey(ByteString.copyFromUtf8(key)).setModRevision(revision))
        .build();
  }

  private static LockHoldRecord hold(int who, long from) {
    return new LockHoldRecord(who, "lock/" + who, from, 0, 0);
  }

  /** Somebody was told at 40 what happened at 4, and so on. */
  private static List<Violation> check(String prefix, LockHoldRecord... holds) {
    Map<Long, Long> told = Map.of(2L, 20L, 3L, 30L, 4L, 40L, 5L, 50L, 6L, 60L);
    return LockChecker.check(new MergedEventLog(QUEUE, told, List.of()), prefix, List.of(holds));
  }

  private static void accepts(LockHoldRecord... holds) {
    assertEquals(List.of(), check("lock/", holds));
  }

  private static void rejects(LockHoldRecord... holds) {
    assertEquals(
        List.of(Violation.Kind.TWO_HOLDERS),
        check("lock/", holds).stream().map(Violation::kind).toList());
  }

  @Test
  void oneAfterTheOther() {
    accepts(hold(1, 2), hold(2, 4), hold(1, 6));
  }

  @Test
  void recordedInAnyOrder() {
    accepts(hold(2, 4), hold(1, 6), hold(1, 3));
  }

  @Test
  void anotherLocksKeysDoNotMatter() {
    assertEquals(List.of(), check("lock/1", hold(1, 2)));
  }

  @Test
  void secondBeforeTheFirstIsGone() {
    rejects(hold(2, 3));
  }

  @Test
  void holderWhoseKeyIsTaken() {
    accepts(new LockHoldRecord(1, "lock/1", 2, 21, 40));
    rejects(new LockHoldRecord(1, "lock/1", 2, 21, 41));
    accepts(new LockHoldRecord(1, "lock/1", 6, 61, 1_000));
  }

  @Test
  void holderThatIsGone() {
    rejects(hold(1, 4));
  }

  @Test
  void holderThatNeverCame() {
    rejects(hold(3, 4));
  }

  @Test
  void holderBeforeItCame() {
    rejects(hold(2, 2));
  }
}
