package io.tidemark.it.history;

import static io.tidemark.it.history.HistoryFixtures.changed;
import static io.tidemark.it.history.HistoryFixtures.delete;
import static io.tidemark.it.history.HistoryFixtures.kv;
import static io.tidemark.it.history.HistoryFixtures.op;
import static io.tidemark.it.history.HistoryFixtures.put;
import static io.tidemark.it.history.HistoryFixtures.rejected;
import static io.tidemark.it.history.HistoryFixtures.seen;
import static io.tidemark.it.history.HistoryFixtures.unknown;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.mvccpb.Event;
import io.tidemark.api.mvccpb.KeyValue;
import io.tidemark.checker.EventLog;
import io.tidemark.checker.Violation;
import io.tidemark.checker.Violation.Kind;
import io.tidemark.it.history.KvRequest.Put;
import io.tidemark.it.history.KvRequest.Read;
import io.tidemark.it.history.KvRequest.Txn;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/**
 * The checker's rules for transactions, ranges and reads at a revision. Every history begins with
 * puts of a, b and a again, at revisions 2 to 4, and adds one operation from time 100 to 110.
 */
class MultiKeyHistoryTest {
  private static final KeyValue A2 = kv("a", "1", 2, 2, 1);
  private static final KeyValue B3 = kv("b", "2", 3, 3, 1);
  private static final KeyValue A4 = kv("a", "3", 2, 4, 2);
  private static final KeyValue A5 = kv("a", "4", 2, 5, 3);
  private static final KeyValue C5 = kv("c", "5", 5, 5, 1);
  private static final StringKeyRange ALL = new StringKeyRange("a", "z");

  /** Its comparisons hold at revision 4. */
  private static final Txn TXN = txn(Map.of("a", 4L, "b", 3L, "c", 0L));

  /** One of its comparisons held only until revision 3. */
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

  private static KvResult limited(long count, KeyValue... found) {
    return new KvResult.Success(1, 4, false, List.of(found), count);
  }

  private static KvResult error(EtcdError error) {
    return new KvResult.Rejected("OUT_OF_RANGE " + error.message());
  }

  private List<Kind> check(KvRequest action, KvResult outcome, Event... effects) {
    List<Event> events = new ArrayList<>(List.of(put(A2), put(B3), put(A4, A2)));
    events.addAll(List.of(effects));
    List<KvOperation> history =
        List.of(
            op(0, 10, new Put("a", "1"), changed(2)),
            op(20, 30, new Put("b", "2"), changed(3)),
            op(40, 50, new Put("a", "3"), changed(4, A2)),
            op(100, 110, action, outcome));
    return HistoryChecker.check(new EventLog(events), history, "", compactions).stream()
        .map(Violation::kind)
        .distinct()
        .toList();
  }

  private void accepts(KvRequest action, KvResult outcome, Event... effects) {
    assertEquals(List.of(), check(action, outcome, effects));
  }

  private void rejects(Kind kind, KvRequest action, KvResult outcome, Event... effects) {
    assertEquals(List.of(kind), check(action, outcome, effects));
  }

  @Test
  void acceptsCorrectTransactions() {
    accepts(TXN, changed(5, A4, B3), TXN_EVENTS);
    accepts(txn(Map.of()), changed(5, A4, B3), TXN_EVENTS);
    accepts(STALE_TXN, seen(4, A4, B3));
    accepts(TXN, unknown(), TXN_EVENTS);
    accepts(TXN, unknown());
  }

  @Test
  void transactionLosesAPut() {
    rejects(Kind.NOT_ATOMIC, TXN, changed(5, A4, B3), put(A5, A4), delete("b", 5, B3));
  }

  @Test
  void transactionLosesADelete() {
    rejects(Kind.NOT_ATOMIC, TXN, changed(5, A4, B3), put(A5, A4), put(C5));
  }

  @Test
  void transactionWithUnknownOutcomeIsAppliedInPart() {
    rejects(Kind.NOT_ATOMIC, TXN, unknown(), put(C5));
  }

  @Test
  void transactionSpansTwoRevisions() {
    Event later = put(kv("c", "5", 6, 6, 1));
    rejects(Kind.NOT_ATOMIC, txn(Map.of()), unknown(), put(A5, A4), delete("b", 5, B3), later);
  }

  @Test
  void transactionDeletesTheEndOfItsRange() {
    Txn txn = new Txn(Map.of(), Map.of("c", "5"), List.of(new StringKeyRange("a", "b")));
    rejects(Kind.NOT_ATOMIC, txn, changed(5, A4), put(C5), delete("a", 5, A4), delete("b", 5, B3));
  }

  @Test
  void transactionSucceedsThoughOneComparisonFails() {
    rejects(Kind.WRONG_BRANCH, STALE_TXN, changed(5, A4, B3), TXN_EVENTS);
  }

  @Test
  void transactionWithUnknownOutcomeWritesThoughOneComparisonFails() {
    rejects(Kind.WRONG_BRANCH, STALE_TXN, unknown(), TXN_EVENTS);
  }

  @Test
  void transactionFailsThoughAllComparisonsHold() {
    rejects(Kind.WRONG_BRANCH, TXN, seen(4, A4, B3));
  }

  /** As if it were applied twice, and the client got the second result. */
  @Test
  void transactionReportsFailureButWrites() {
    rejects(Kind.WRONG_BRANCH, TXN, seen(5, A5, C5), TXN_EVENTS);
  }

  @Test
  void rejectedTransactionWrites() {
    rejects(Kind.REJECTED_TOOK_EFFECT, TXN, rejected(), TXN_EVENTS);
  }

  @Test
  void transactionOmitsAPreviousPair() {
    rejects(Kind.WRONG_PREVIOUS, TXN, changed(5, A4), TXN_EVENTS);
  }

  @Test
  void failedTransactionReadsTwoRevisions() {
    rejects(Kind.WRONG_READ, STALE_TXN, seen(4, A2, B3));
  }

  @Test
  void acceptsCorrectRanges() {
    accepts(range(0, 0), seen(4, A4, B3));
    accepts(range(3, 0), seen(4, A4, B3));
    accepts(range(1, 0), limited(2, A4));
    accepts(range(0, 3), seen(4, A2, B3));
    accepts(range(0, 1), seen(4));
  }

  @Test
  void rangeMixesTwoRevisions() {
    rejects(Kind.WRONG_READ, range(0, 0), seen(4, A2, B3));
  }

  @Test
  void rangeOmitsAKey() {
    rejects(Kind.WRONG_READ, range(0, 0), limited(2, A4));
  }

  @Test
  void rangeIsOutOfOrder() {
    rejects(Kind.WRONG_READ, range(0, 0), seen(4, B3, A4));
  }

  @Test
  void rangeIncludesItsEnd() {
    rejects(Kind.WRONG_READ, new Read(new StringKeyRange("a", "b"), 0, 0, false), seen(4, A4, B3));
  }

  @Test
  void rangeIgnoresItsLimit() {
    rejects(Kind.WRONG_READ, range(1, 0), seen(4, A4, B3));
  }

  @Test
  void rangeCountsOnlyUpToItsLimit() {
    rejects(Kind.WRONG_READ, range(1, 0), limited(1, A4));
  }

  @Test
  void rangeIsStale() {
    rejects(Kind.STALE, range(0, 0), seen(3, A2, B3));
  }

  @Test
  void readAtARevisionShowsTheCurrentState() {
    rejects(Kind.WRONG_READ, range(0, 3), seen(4, A4, B3));
  }

  @Test
  void readAtARevisionCountsTheCurrentKeys() {
    rejects(Kind.WRONG_READ, range(1, 2), limited(2, A2));
  }

  @Test
  void readAtAFutureRevisionSucceeds() {
    accepts(range(0, 5), error(EtcdError.FUTURE_REV));
    rejects(Kind.FUTURE, range(0, 5), seen(4, A4, B3));
  }

  @Test
  void acknowledgedRevisionIsCalledAFutureOne() {
    accepts(new Read(ALL, 0, 4, true), error(EtcdError.FUTURE_REV));
    rejects(Kind.STALE, range(0, 4), error(EtcdError.FUTURE_REV));
  }

  @Test
  void acceptsEitherResultDuringACompaction() {
    compactions.add(new CompactionRecord(3, 60, Long.MAX_VALUE));
    accepts(range(0, 2), COMPACTED);
    accepts(range(0, 2), seen(4, A2));
  }

  @Test
  void readSucceedsBelowAnAcknowledgedCompaction() {
    compactions.add(new CompactionRecord(3, 60, 70));
    accepts(new Read(ALL, 0, 2, true), seen(4, A2));
    rejects(Kind.WRONG_COMPACTION, range(0, 2), seen(4, A2));
  }

  @Test
  void readFailsAtTheCompactRevision() {
    compactions.add(new CompactionRecord(3, 60, 70));
    accepts(range(0, 3), seen(4, A2, B3));
    rejects(Kind.WRONG_COMPACTION, range(0, 3), COMPACTED);
  }

  @Test
  void readFailsBeforeTheCompactionIsRequested() {
    compactions.add(new CompactionRecord(3, 120, 130));
    rejects(Kind.WRONG_COMPACTION, range(0, 2), COMPACTED);
  }
}
