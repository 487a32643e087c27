package io.tidemark.tools.chaos.history;

import static io.tidemark.tools.chaos.history.HistoryFixtures.changed;
import static io.tidemark.tools.chaos.history.HistoryFixtures.delete;
import static io.tidemark.tools.chaos.history.HistoryFixtures.kv;
import static io.tidemark.tools.chaos.history.HistoryFixtures.op;
import static io.tidemark.tools.chaos.history.HistoryFixtures.put;
import static io.tidemark.tools.chaos.history.HistoryFixtures.rejected;
import static io.tidemark.tools.chaos.history.HistoryFixtures.unchanged;
import static io.tidemark.tools.chaos.history.HistoryFixtures.unknown;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.mvccpb.Event;
import io.tidemark.api.mvccpb.KeyValue;
import io.tidemark.checker.EventLog;
import io.tidemark.checker.Violation;
import io.tidemark.checker.Violation.Kind;
import io.tidemark.tools.chaos.history.KvRequest.Put;
import io.tidemark.tools.chaos.history.KvRequest.Read;
import io.tidemark.tools.chaos.history.KvRequest.Txn;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/**
 * Tests {@link HistoryChecker} with transactions, range reads and reads at a past revision. Every
 * history begins with puts of a, b and a again, at revisions 2 to 4, and adds one operation from
 * time 100 to 110.
 */
class MultiKeyHistoryTest {
  private static final KeyValue A2 = kv("a", "1", 2, 2, 1);
  private static final KeyValue B3 = kv("b", "2", 3, 3, 1);
  private static final KeyValue A4 = kv("a", "3", 2, 4, 2);
  private static final KeyValue A5 = kv("a", "4", 2, 5, 3);
  private static final KeyValue C5 = kv("c", "5", 5, 5, 1);
  private static final StringKeyRange ALL = new StringKeyRange("a", "z");

  /** A transaction whose comparisons hold at revision 4. */
  private static final Txn TXN = txn(Map.of("a", 4L, "b", 3L, "c", 0L));

  /** A transaction with one comparison that held only until revision 3. */
  private static final Txn STALE_TXN = txn(Map.of("a", 2L, "b", 3L));

  private static final Event[] TXN_EVENTS = {put(A5, A4), put(C5), delete("b", 5, B3)};
  private static final KvResult COMPACTED = error(EtcdError.COMPACTED);

  private final List<CompactionRecord> compactions = new ArrayList<>();

  private static Txn txn(Map<String, Long> expectedMods) {
    return new Txn(expectedMods, Map.of("a", "4", "c", "5"), List.of(new StringKeyRange("b", "c")));
  }

  private static Read range(int limit, long revision) {
    return new Read(ALL, limit, revision, false);
  }

  private static KvResult limitedResult(long count, KeyValue... found) {
    return new KvResult.Success(1, 4, false, List.of(found), count);
  }

  private static KvResult error(EtcdError error) {
    return new KvResult.Rejected("OUT_OF_RANGE " + error.message());
  }

  private List<Kind> check(KvRequest kvRequest, KvResult kvResult, Event... effects) {
    List<Event> events = new ArrayList<>(List.of(put(A2), put(B3), put(A4, A2)));
    events.addAll(List.of(effects));
    List<KvOperation> history =
        List.of(
            op(0, 10, new Put("a", "1"), changed(2)),
            op(20, 30, new Put("b", "2"), changed(3)),
            op(40, 50, new Put("a", "3"), changed(4, A2)),
            op(100, 110, kvRequest, kvResult));
    return HistoryChecker.check(new EventLog(events), history, "", compactions).stream()
        .map(Violation::kind)
        .distinct()
        .toList();
  }

  private void assertAccepted(KvRequest kvRequest, KvResult kvResult, Event... effects) {
    assertEquals(List.of(), check(kvRequest, kvResult, effects));
  }

  private void assertViolation(
      Kind kind, KvRequest kvRequest, KvResult kvResult, Event... effects) {
    assertEquals(List.of(kind), check(kvRequest, kvResult, effects));
  }

  @Test
  void acceptsCorrectTransactions() {
    assertAccepted(TXN, changed(5, A4, B3), TXN_EVENTS);
    assertAccepted(txn(Map.of()), changed(5, A4, B3), TXN_EVENTS);
    assertAccepted(STALE_TXN, unchanged(4, A4, B3));
    assertAccepted(TXN, unknown(), TXN_EVENTS);
    assertAccepted(TXN, unknown());
  }

  @Test
  void transactionLosesAPut() {
    assertViolation(Kind.NOT_ATOMIC, TXN, changed(5, A4, B3), put(A5, A4), delete("b", 5, B3));
  }

  @Test
  void transactionLosesADelete() {
    assertViolation(Kind.NOT_ATOMIC, TXN, changed(5, A4, B3), put(A5, A4), put(C5));
  }

  @Test
  void transactionWithUnknownOutcomeIsAppliedInPart() {
    assertViolation(Kind.NOT_ATOMIC, TXN, unknown(), put(C5));
  }

  @Test
  void transactionSpansTwoRevisions() {
    Event later = put(kv("c", "5", 6, 6, 1));
    assertViolation(
        Kind.NOT_ATOMIC, txn(Map.of()), unknown(), put(A5, A4), delete("b", 5, B3), later);
  }

  @Test
  void transactionDeletesTheEndOfItsRange() {
    Txn txn = new Txn(Map.of(), Map.of("c", "5"), List.of(new StringKeyRange("a", "b")));
    assertViolation(
        Kind.NOT_ATOMIC, txn, changed(5, A4), put(C5), delete("a", 5, A4), delete("b", 5, B3));
  }

  @Test
  void transactionSucceedsThoughOneComparisonFails() {
    assertViolation(Kind.WRONG_BRANCH, STALE_TXN, changed(5, A4, B3), TXN_EVENTS);
  }

  @Test
  void transactionWithUnknownOutcomeWritesThoughOneComparisonFails() {
    assertViolation(Kind.WRONG_BRANCH, STALE_TXN, unknown(), TXN_EVENTS);
  }

  @Test
  void transactionFailsThoughAllComparisonsHold() {
    assertViolation(Kind.WRONG_BRANCH, TXN, unchanged(4, A4, B3));
  }

  /** Models a transaction that is applied twice, with the client receiving the second result. */
  @Test
  void transactionReportsFailureButWrites() {
    assertViolation(Kind.WRONG_BRANCH, TXN, unchanged(5, A5, C5), TXN_EVENTS);
  }

  @Test
  void rejectedTransactionWrites() {
    assertViolation(Kind.REJECTED_TOOK_EFFECT, TXN, rejected(), TXN_EVENTS);
  }

  @Test
  void transactionOmitsPrevKv() {
    assertViolation(Kind.WRONG_PREVIOUS, TXN, changed(5, A4), TXN_EVENTS);
  }

  @Test
  void failedTransactionReadsTwoRevisions() {
    assertViolation(Kind.WRONG_READ, STALE_TXN, unchanged(4, A2, B3));
  }

  @Test
  void acceptsCorrectRanges() {
    assertAccepted(range(0, 0), unchanged(4, A4, B3));
    assertAccepted(range(3, 0), unchanged(4, A4, B3));
    assertAccepted(range(1, 0), limitedResult(2, A4));
    assertAccepted(range(0, 3), unchanged(4, A2, B3));
    assertAccepted(range(0, 1), unchanged(4));
  }

  @Test
  void rangeMixesTwoRevisions() {
    assertViolation(Kind.WRONG_READ, range(0, 0), unchanged(4, A2, B3));
  }

  @Test
  void rangeOmitsAKey() {
    assertViolation(Kind.WRONG_READ, range(0, 0), limitedResult(2, A4));
  }

  @Test
  void rangeIsOutOfOrder() {
    assertViolation(Kind.WRONG_READ, range(0, 0), unchanged(4, B3, A4));
  }

  @Test
  void rangeIncludesItsEnd() {
    assertViolation(
        Kind.WRONG_READ, new Read(new StringKeyRange("a", "b"), 0, 0, false), unchanged(4, A4, B3));
  }

  @Test
  void rangeIgnoresItsLimit() {
    assertViolation(Kind.WRONG_READ, range(1, 0), unchanged(4, A4, B3));
  }

  @Test
  void rangeCountsOnlyUpToItsLimit() {
    assertViolation(Kind.WRONG_READ, range(1, 0), limitedResult(1, A4));
  }

  @Test
  void rangeIsStale() {
    assertViolation(Kind.STALE, range(0, 0), unchanged(3, A2, B3));
  }

  @Test
  void readAtARevisionShowsTheCurrentState() {
    assertViolation(Kind.WRONG_READ, range(0, 3), unchanged(4, A4, B3));
  }

  @Test
  void readAtARevisionCountsTheCurrentKeys() {
    assertViolation(Kind.WRONG_READ, range(1, 2), limitedResult(2, A2));
  }

  @Test
  void readAtAFutureRevisionSucceeds() {
    assertAccepted(range(0, 5), error(EtcdError.FUTURE_REV));
    assertViolation(Kind.FUTURE, range(0, 5), unchanged(4, A4, B3));
  }

  @Test
  void acknowledgedRevisionIsRejectedAsFuture() {
    assertAccepted(new Read(ALL, 0, 4, true), error(EtcdError.FUTURE_REV));
    assertViolation(Kind.STALE, range(0, 4), error(EtcdError.FUTURE_REV));
  }

  @Test
  void acceptsEitherResultDuringACompaction() {
    compactions.add(new CompactionRecord(3, 60, Long.MAX_VALUE));
    assertAccepted(range(0, 2), COMPACTED);
    assertAccepted(range(0, 2), unchanged(4, A2));
  }

  @Test
  void readSucceedsBelowAnAcknowledgedCompaction() {
    compactions.add(new CompactionRecord(3, 60, 70));
    assertAccepted(new Read(ALL, 0, 2, true), unchanged(4, A2));
    assertViolation(Kind.WRONG_COMPACTION, range(0, 2), unchanged(4, A2));
  }

  @Test
  void readFailsAtTheCompactRevision() {
    compactions.add(new CompactionRecord(3, 60, 70));
    assertAccepted(range(0, 3), unchanged(4, A2, B3));
    assertViolation(Kind.WRONG_COMPACTION, range(0, 3), COMPACTED);
  }

  @Test
  void readFailsBeforeTheCompactionIsRequested() {
    compactions.add(new CompactionRecord(3, 120, 130));
    assertViolation(Kind.WRONG_COMPACTION, range(0, 2), COMPACTED);
  }
}
