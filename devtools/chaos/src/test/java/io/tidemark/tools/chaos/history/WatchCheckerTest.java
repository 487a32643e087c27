package io.tidemark.tools.chaos.history;

import static io.tidemark.tools.chaos.history.HistoryFixtures.canceled;
import static io.tidemark.tools.chaos.history.HistoryFixtures.created;
import static io.tidemark.tools.chaos.history.HistoryFixtures.delete;
import static io.tidemark.tools.chaos.history.HistoryFixtures.eventsResponse;
import static io.tidemark.tools.chaos.history.HistoryFixtures.kv;
import static io.tidemark.tools.chaos.history.HistoryFixtures.log;
import static io.tidemark.tools.chaos.history.HistoryFixtures.progressNotify;
import static io.tidemark.tools.chaos.history.HistoryFixtures.put;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
import io.tidemark.api.etcdserverpb.WatchCreateRequest;
import io.tidemark.api.etcdserverpb.WatchResponse;
import io.tidemark.api.mvccpb.Event;
import io.tidemark.api.mvccpb.KeyValue;
import io.tidemark.checker.EventLog;
import io.tidemark.checker.Violation;
import io.tidemark.checker.Violation.Kind;
import io.tidemark.checker.WatchChecker;
import java.util.List;
import org.junit.jupiter.api.Test;

/**
 * Tests that {@link WatchChecker} accepts valid response sequences and reports the right violation
 * for each anomaly.
 */
class WatchCheckerTest {
  private static final KeyValue A2 = kv("a", "1", 2, 2, 1);
  private static final KeyValue B3 = kv("b", "2", 3, 3, 1);
  private static final KeyValue A4 = kv("a", "3", 2, 4, 2);
  private static final Event PUT_A = put(A2);
  private static final Event PUT_B = put(B3);
  private static final Event PUT_A_AGAIN = put(A4, A2);
  private static final Event DELETE_A = delete("a", 5, A4);
  private static final Event DELETE_B = delete("b", 5, B3);
  private static final EventLog LOG = log(PUT_A, PUT_B, PUT_A_AGAIN, DELETE_A, DELETE_B);

  private static WatchCreateRequest.Builder from(String key, String end, long start) {
    return WatchCreateRequest.newBuilder()
        .setKey(ByteString.copyFromUtf8(key))
        .setRangeEnd(ByteString.copyFromUtf8(end))
        .setStartRevision(start)
        .setPrevKv(true);
  }

  private static final WatchCreateRequest ALL = from("\0", "\0", 2).build();

  private static void assertAccepted(WatchCreateRequest request, WatchResponse... responses) {
    assertEquals(List.of(), WatchChecker.check(LOG, request, 0, List.of(responses), 5));
  }

  private static void assertViolation(
      Kind kind, WatchCreateRequest request, WatchResponse... responses) {
    assertEquals(
        List.of(kind),
        WatchChecker.check(LOG, request, 0, List.of(responses), 5).stream()
            .map(Violation::kind)
            .distinct()
            .toList());
  }

  @Test
  void acceptsEverythingInOrder() {
    assertAccepted(
        ALL,
        created(1),
        eventsResponse(4, PUT_A, PUT_B),
        progressNotify(0, 3),
        eventsResponse(4, PUT_A_AGAIN),
        eventsResponse(5, DELETE_A, DELETE_B),
        progressNotify(-1, 5));
  }

  @Test
  void acceptsPartsOfTheKeySpaceAndFilters() {
    assertAccepted(
        from("b", "", 0).build(),
        created(2),
        eventsResponse(3, PUT_B),
        eventsResponse(5, DELETE_B));
    assertAccepted(from("a", "b", 4).build(), created(5), eventsResponse(5, PUT_A_AGAIN, DELETE_A));
    assertAccepted(
        from("a", "b", 2).addFilters(WatchCreateRequest.FilterType.NOPUT).build(),
        created(1),
        eventsResponse(5, DELETE_A));
    assertAccepted(
        from("a", "", 4).setPrevKv(false).build(),
        created(1),
        eventsResponse(4, put(A4)),
        eventsResponse(5, DELETE_A.toBuilder().clearPrevKv().build()));
  }

  @Test
  void acceptsCanceledWatchThatStopsEarly() {
    assertAccepted(ALL, created(1), canceled(4));
  }

  @Test
  void canceledByCompactionThatRemovedNoNeededEvent() {
    assertAccepted(ALL, created(1), eventsResponse(3, PUT_A, PUT_B), canceled(5));
    assertViolation(
        Kind.SPURIOUS_COMPACTION_CANCEL,
        ALL,
        created(1),
        eventsResponse(3, PUT_A, PUT_B),
        canceled(4));
    assertViolation(Kind.SPURIOUS_COMPACTION_CANCEL, ALL, created(1), canceled(2));
  }

  @Test
  void duplicateEvent() {
    assertViolation(
        Kind.DUPLICATE_EVENT,
        ALL,
        created(1),
        eventsResponse(4, PUT_A, PUT_B, PUT_A_AGAIN),
        eventsResponse(5, PUT_A, DELETE_A, DELETE_B));
  }

  @Test
  void olderEventAfterNewer() {
    assertViolation(
        Kind.EVENT_ORDER,
        ALL,
        created(1),
        eventsResponse(4, PUT_B),
        eventsResponse(5, PUT_A, PUT_A_AGAIN),
        eventsResponse(5, DELETE_A, DELETE_B));
  }

  @Test
  void orderWithinARevision() {
    assertViolation(
        Kind.EVENT_ORDER,
        ALL,
        created(1),
        eventsResponse(5, PUT_A, PUT_B, PUT_A_AGAIN, DELETE_B, DELETE_A));
  }

  @Test
  void eventMissingInTheMiddle() {
    assertViolation(
        Kind.MISSING_EVENT,
        ALL,
        created(1),
        eventsResponse(5, PUT_A, PUT_A_AGAIN, DELETE_A, DELETE_B));
  }

  @Test
  void eventMissingAtTheEnd() {
    assertViolation(
        Kind.MISSING_EVENT, ALL, created(1), eventsResponse(5, PUT_A, PUT_B, PUT_A_AGAIN));
  }

  @Test
  void incompleteRevision() {
    assertViolation(
        Kind.MISSING_EVENT,
        ALL,
        created(1),
        eventsResponse(5, PUT_A, PUT_B, PUT_A_AGAIN, DELETE_A));
  }

  @Test
  void eventMissingBelowProgressNotify() {
    assertEquals(
        List.of(Kind.MISSING_EVENT),
        WatchChecker.check(
                LOG, from("b", "", 2).build(), 0, List.of(created(1), progressNotify(-1, 3)), 0)
            .stream()
            .map(Violation::kind)
            .toList());
  }

  @Test
  void eventOfAnotherKey() {
    assertViolation(
        Kind.UNEXPECTED_EVENT,
        from("b", "", 2).build(),
        created(1),
        eventsResponse(3, PUT_B),
        eventsResponse(4, PUT_A_AGAIN),
        eventsResponse(5, DELETE_B));
  }

  @Test
  void eventThatTheFilterExcludes() {
    assertViolation(
        Kind.UNEXPECTED_EVENT,
        from("b", "", 2).addFilters(WatchCreateRequest.FilterType.NODELETE).build(),
        created(1),
        eventsResponse(3, PUT_B),
        eventsResponse(5, DELETE_B));
  }

  @Test
  void revisionSplitAcrossResponses() {
    assertViolation(
        Kind.SPLIT_REVISION,
        ALL,
        created(1),
        eventsResponse(5, PUT_A, PUT_B, PUT_A_AGAIN, DELETE_A),
        eventsResponse(5, DELETE_B));
  }

  @Test
  void headerBelowItsEvents() {
    assertViolation(
        Kind.HEADER_BELOW_EVENT,
        ALL,
        created(1),
        eventsResponse(3, PUT_A, PUT_B, PUT_A_AGAIN),
        eventsResponse(5, DELETE_A, DELETE_B));
  }

  @Test
  void eventAfterProgressNotifyThatCoversIt() {
    assertViolation(
        Kind.AFTER_BOOKMARK,
        ALL,
        created(1),
        eventsResponse(4, PUT_A, PUT_B, PUT_A_AGAIN),
        progressNotify(-1, 5),
        eventsResponse(5, DELETE_A, DELETE_B));
  }

  @Test
  void progressNotifyGoesBackwards() {
    assertViolation(
        Kind.BOOKMARK_BACKWARDS,
        ALL,
        created(1),
        eventsResponse(5, PUT_A, PUT_B, PUT_A_AGAIN, DELETE_A, DELETE_B),
        progressNotify(-1, 5),
        progressNotify(-1, 4));
  }

  @Test
  void progressNotifyBelowFutureStartRevision() {
    assertViolation(Kind.BEFORE_START, from("a", "", 9).build(), created(1), progressNotify(0, 5));
  }

  @Test
  void eventBeforeTheStart() {
    assertEquals(
        List.of(Kind.BEFORE_START, Kind.UNEXPECTED_EVENT),
        WatchChecker.check(
                LOG,
                from("b", "", 4).build(),
                0,
                List.of(created(1), eventsResponse(3, PUT_B), eventsResponse(5, DELETE_B)),
                5)
            .stream()
            .map(Violation::kind)
            .toList());
  }

  @Test
  void eventAfterCancel() {
    assertViolation(Kind.AFTER_CANCEL, ALL, created(1), canceled(4), eventsResponse(2, PUT_A));
  }

  @Test
  void streamProgressDoesNotConcernACanceledWatch() {
    assertAccepted(ALL, created(1), canceled(4), progressNotify(-1, 5));
    assertViolation(Kind.AFTER_CANCEL, ALL, created(1), canceled(4), progressNotify(0, 5));
  }

  @Test
  void neverCreated() {
    assertViolation(Kind.BEFORE_CREATED, ALL);
  }

  @Test
  void wrongPrevKv() {
    assertEquals(
        List.of(Kind.UNEXPECTED_EVENT, Kind.MISSING_EVENT),
        WatchChecker.check(
                LOG,
                from("a", "", 4).build(),
                0,
                List.of(created(3), eventsResponse(4, put(A4, B3)), eventsResponse(5, DELETE_A)),
                5)
            .stream()
            .map(Violation::kind)
            .toList());
  }
}
