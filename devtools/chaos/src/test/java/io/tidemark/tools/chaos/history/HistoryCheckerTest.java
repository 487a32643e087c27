package io.tidemark.tools.chaos.history;

import static io.tidemark.tools.chaos.history.HistoryFixtures.changed;
import static io.tidemark.tools.chaos.history.HistoryFixtures.delete;
import static io.tidemark.tools.chaos.history.HistoryFixtures.kv;
import static io.tidemark.tools.chaos.history.HistoryFixtures.log;
import static io.tidemark.tools.chaos.history.HistoryFixtures.op;
import static io.tidemark.tools.chaos.history.HistoryFixtures.put;
import static io.tidemark.tools.chaos.history.HistoryFixtures.rejected;
import static io.tidemark.tools.chaos.history.HistoryFixtures.unchanged;
import static io.tidemark.tools.chaos.history.HistoryFixtures.unknown;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.tidemark.api.mvccpb.KeyValue;
import io.tidemark.checker.EventLog;
import io.tidemark.checker.Violation;
import io.tidemark.checker.Violation.Kind;
import io.tidemark.tools.chaos.history.KvRequest.Delete;
import io.tidemark.tools.chaos.history.KvRequest.Put;
import io.tidemark.tools.chaos.history.KvRequest.Read;
import io.tidemark.tools.chaos.history.KvRequest.Txn;
import java.util.List;
import org.junit.jupiter.api.Test;

/**
 * Tests that {@link HistoryChecker} accepts valid histories and reports the right violation for
 * each anomaly.
 */
class HistoryCheckerTest {
  private static final KeyValue A2 = kv("a", "1", 2, 2, 1);
  private static final KeyValue A3 = kv("a", "2", 2, 3, 2);
  private static final EventLog TWO_PUTS = log(put(A2), put(A3, A2));
  private static final KvOperation FIRST = op(0, 10, new Put("a", "1"), changed(2));
  private static final KvOperation SECOND = op(20, 30, new Put("a", "2"), changed(3, A2));

  private static void assertAccepted(EventLog log, KvOperation... operations) {
    assertEquals(List.of(), HistoryChecker.check(log, List.of(operations)));
  }

  private static void assertViolation(Kind kind, EventLog log, KvOperation... operations) {
    List<Kind> found =
        HistoryChecker.check(log, List.of(operations)).stream().map(Violation::kind).toList();
    assertEquals(List.of(kind), found.stream().distinct().toList());
  }

  @Test
  void acceptsEveryKindOfResponse() {
    KeyValue b5 = kv("b", "3", 5, 5, 1);
    assertAccepted(
        log(put(A2), put(A3, A2), delete("a", 4, A3), put(b5)),
        FIRST,
        SECOND,
        op(31, 40, new Read("a", false), unchanged(3, A3)),
        op(31, 40, new Delete("a"), changed(4, A3)),
        op(41, 50, new Delete("a"), unchanged(4)),
        op(51, 60, Txn.compareAndSwap("b", 0, "3"), changed(5)),
        op(61, 70, Txn.compareAndSwap("b", 4, "4"), unchanged(5, b5)),
        op(61, 70, new Read("a", true), HistoryFixtures.fromOtherMember(unchanged(2, A2))));
  }

  @Test
  void acceptsUnknownOutcomesEitherWay() {
    assertAccepted(
        log(put(A2), delete("a", 3, A2)),
        op(0, 10, new Put("a", "1"), unknown()),
        op(0, 10, new Put("a", "9"), unknown()),
        op(5, 20, new Delete("a"), unknown()),
        op(5, 20, new Delete("a"), unknown()));
  }

  @Test
  void acceptsConcurrentResponsesInAnyOrder() {
    assertAccepted(
        TWO_PUTS,
        FIRST,
        op(20, 100, new Put("a", "2"), changed(3, A2)),
        op(30, 40, new Read("a", false), unchanged(2, A2)),
        op(30, 40, new Read("a", false), unchanged(3, A3)));
  }

  @Test
  void requiresUniqueValues() {
    assertThrows(
        IllegalArgumentException.class,
        () -> HistoryChecker.check(TWO_PUTS, List.of(FIRST, FIRST)));
  }

  @Test
  void acknowledgedPutAtMissingRevision() {
    assertViolation(Kind.LOST_WRITE, log(put(A2)), FIRST, SECOND);
  }

  @Test
  void acknowledgedPutReplacedByAnother() {
    KeyValue other = kv("a", "x", 2, 3, 2);
    assertViolation(
        Kind.LOST_WRITE,
        log(put(A2), put(other, A2)),
        FIRST,
        SECOND,
        op(15, 40, new Put("a", "x"), unknown()));
  }

  @Test
  void acknowledgedDeleteMissingFromLog() {
    assertViolation(
        Kind.LOST_WRITE, TWO_PUTS, FIRST, SECOND, op(40, 50, new Delete("a"), changed(4, A3)));
  }

  @Test
  void acknowledgedSwapLost() {
    assertViolation(
        Kind.LOST_WRITE,
        log(put(A2)),
        FIRST,
        op(11, 20, Txn.compareAndSwap("a", 2, "2"), changed(3)));
  }

  @Test
  void twoWritesAcknowledgedAtOneRevision() {
    assertViolation(Kind.LOST_WRITE, log(put(A2)), FIRST, op(0, 10, new Put("a", "7"), changed(2)));
  }

  @Test
  void onePutAppliedTwice() {
    KeyValue again = kv("a", "1", 2, 3, 2);
    assertViolation(Kind.APPLIED_TWICE, log(put(A2), put(again, A2)), FIRST);
  }

  @Test
  void unknownPutAppliedTwice() {
    KeyValue again = kv("a", "1", 2, 3, 2);
    assertViolation(
        Kind.APPLIED_TWICE, log(put(A2), put(again, A2)), op(0, 10, new Put("a", "1"), unknown()));
  }

  @Test
  void oneUnknownDeleteAppliedTwice() {
    KeyValue a4 = kv("a", "2", 4, 4, 1);
    assertViolation(
        Kind.UNEXPLAINED_EVENT,
        log(put(A2), delete("a", 3, A2), put(a4), delete("a", 5, a4)),
        FIRST,
        op(11, 20, new Delete("a"), unknown()),
        op(11, 40, new Put("a", "2"), changed(4)));
  }

  @Test
  void rejectedPutTookEffect() {
    assertViolation(
        Kind.REJECTED_TOOK_EFFECT, TWO_PUTS, FIRST, op(20, 30, new Put("a", "2"), rejected()));
  }

  @Test
  void rejectedDeleteTookEffect() {
    assertViolation(
        Kind.UNEXPLAINED_EVENT,
        log(put(A2), delete("a", 3, A2)),
        FIRST,
        op(20, 30, new Delete("a"), rejected()));
  }

  @Test
  void eventWithoutRequest() {
    assertViolation(Kind.UNEXPLAINED_EVENT, TWO_PUTS, FIRST);
  }

  @Test
  void valueUnderTheWrongKey() {
    KeyValue wrong = kv("b", "1", 2, 2, 1);
    assertViolation(
        Kind.UNEXPLAINED_EVENT, log(put(wrong)), op(0, 10, new Put("a", "1"), unknown()));
  }

  @Test
  void laterPutWithTheSmallerRevision() {
    KeyValue late = kv("b", "2", 2, 2, 1);
    KeyValue early = kv("a", "1", 3, 3, 1);
    assertViolation(
        Kind.ORDER,
        log(put(late), put(early)),
        op(0, 10, new Put("a", "1"), changed(3)),
        op(20, 30, new Put("b", "2"), changed(2)));
  }

  @Test
  void unknownPutTookEffectBeforeItBegan() {
    assertViolation(
        Kind.ORDER,
        TWO_PUTS,
        op(60, 70, new Put("a", "1"), unknown()),
        op(20, 30, new Put("a", "2"), changed(3, A2)));
  }

  @Test
  void putBelowARevisionThatAReadHadShown() {
    KeyValue b3 = kv("b", "3", 3, 3, 1);
    KeyValue a4 = kv("a", "2", 2, 4, 2);
    assertViolation(
        Kind.ORDER,
        log(put(A2), put(b3), put(a4, A2)),
        FIRST,
        op(11, 40, new Put("a", "2"), changed(4, A2)),
        op(15, 20, new Read("a", false), unchanged(4, a4)),
        op(25, 40, new Put("b", "3"), unknown()));
  }

  @Test
  void readOlderThanAnAcknowledgedPut() {
    assertViolation(
        Kind.STALE, TWO_PUTS, FIRST, SECOND, op(31, 40, new Read("a", false), unchanged(2, A2)));
  }

  @Test
  void readOlderThanAnEarlierRead() {
    assertViolation(
        Kind.STALE,
        TWO_PUTS,
        FIRST,
        op(20, 90, new Put("a", "2"), unknown()),
        op(31, 40, new Read("a", false), unchanged(3, A3)),
        op(41, 50, new Read("a", false), unchanged(2, A2)));
  }

  @Test
  void noOpDeleteAtStaleRevision() {
    KeyValue b3 = kv("b", "2", 3, 3, 1);
    assertViolation(
        Kind.STALE,
        log(put(A2), put(b3)),
        FIRST,
        op(20, 30, new Put("b", "2"), changed(3)),
        op(40, 50, new Delete("z"), unchanged(2)));
  }

  @Test
  void failedSwapAtAStaleRevision() {
    assertViolation(
        Kind.STALE,
        TWO_PUTS,
        FIRST,
        SECOND,
        op(40, 50, Txn.compareAndSwap("a", 3, "3"), unchanged(2, A2)));
  }

  @Test
  void readFromTheFuture() {
    List<KvOperation> history =
        List.of(FIRST, SECOND, op(11, 15, new Read("a", false), unchanged(3, A3)));
    assertEquals(
        List.of(Kind.FUTURE, Kind.ORDER),
        HistoryChecker.check(TWO_PUTS, history).stream().map(Violation::kind).toList());
  }

  @Test
  void readBeyondTheLog() {
    assertViolation(
        Kind.FUTURE, log(put(A2)), FIRST, op(11, 15, new Read("a", false), unchanged(7, A2)));
  }

  @Test
  void readShowsAnotherValueThanItsRevision() {
    assertViolation(
        Kind.WRONG_READ,
        TWO_PUTS,
        FIRST,
        SECOND,
        op(31, 40, new Read("a", false), unchanged(3, A2)));
  }

  @Test
  void readMissesAnExistingKey() {
    assertViolation(
        Kind.WRONG_READ, TWO_PUTS, FIRST, SECOND, op(31, 40, new Read("a", false), unchanged(3)));
  }

  @Test
  void memberServesARevisionBelowAWriteThatItAcknowledged() {
    assertViolation(
        Kind.REVISION_REGRESSED,
        TWO_PUTS,
        FIRST,
        SECOND,
        op(31, 40, new Read("a", true), unchanged(2, A2)));
  }

  @Test
  void memberServesARevisionBelowOneThatItServedBefore() {
    assertViolation(
        Kind.REVISION_REGRESSED,
        TWO_PUTS,
        FIRST,
        SECOND,
        op(31, 40, new Read("a", true), HistoryFixtures.fromOtherMember(unchanged(3, A3))),
        op(41, 50, new Read("a", true), HistoryFixtures.fromOtherMember(unchanged(2, A2))));
  }

  @Test
  void serializableReadReturnsStateThatNeverExisted() {
    assertViolation(
        Kind.WRONG_READ,
        TWO_PUTS,
        FIRST,
        SECOND,
        op(
            31,
            40,
            new Read("a", true),
            HistoryFixtures.fromOtherMember(unchanged(2, kv("a", "1", 2, 2, 9)))));
  }

  @Test
  void deleteMissesAnExistingKey() {
    assertViolation(
        Kind.WRONG_READ, TWO_PUTS, FIRST, SECOND, op(31, 40, new Delete("a"), unchanged(3)));
  }

  @Test
  void putReturnsWrongPrevKv() {
    assertViolation(
        Kind.WRONG_PREVIOUS, TWO_PUTS, FIRST, op(20, 30, new Put("a", "2"), changed(3)));
  }

  @Test
  void deleteReturnsWrongPrevKv() {
    assertViolation(
        Kind.WRONG_PREVIOUS,
        log(put(A2), put(A3, A2), delete("a", 4, A3)),
        FIRST,
        SECOND,
        op(40, 50, new Delete("a"), changed(4, A2)));
  }

  @Test
  void swapSucceededAgainstItsCondition() {
    assertViolation(
        Kind.WRONG_BRANCH,
        TWO_PUTS,
        FIRST,
        op(20, 30, Txn.compareAndSwap("a", 9, "2"), changed(3, A2)));
  }

  @Test
  void swapFailedAgainstItsCondition() {
    assertViolation(
        Kind.WRONG_BRANCH,
        TWO_PUTS,
        FIRST,
        SECOND,
        op(40, 50, Txn.compareAndSwap("a", 3, "3"), unchanged(3, A3)));
  }

  @Test
  void logSkipsARevision() {
    KeyValue a4 = kv("a", "2", 2, 4, 2);
    assertViolation(
        Kind.REVISION_GAP,
        log(put(A2), put(a4, A2)),
        FIRST,
        op(20, 30, new Put("a", "2"), changed(4, A2)));
  }

  @Test
  void logHasAWrongVersion() {
    KeyValue wrong = kv("a", "2", 2, 3, 5);
    assertViolation(Kind.WRONG_FIELDS, log(put(A2), put(wrong, A2)), FIRST, SECOND);
  }

  @Test
  void logHasWrongPrevKv() {
    assertViolation(Kind.WRONG_FIELDS, log(put(A2), put(A3, A3)), FIRST, SECOND);
  }

  @Test
  void logDeletesAbsentKey() {
    assertViolation(
        Kind.WRONG_FIELDS,
        log(put(A2), delete("b", 3, kv("b", "", 0, 0, 0))),
        FIRST,
        op(20, 30, new Delete("b"), unknown()));
  }
}
