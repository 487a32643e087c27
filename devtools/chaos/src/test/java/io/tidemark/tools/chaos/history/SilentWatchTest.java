package io.tidemark.tools.chaos.history;

import static io.tidemark.tools.chaos.history.HistoryFixtures.created;
import static io.tidemark.tools.chaos.history.HistoryFixtures.eventsResponse;
import static io.tidemark.tools.chaos.history.HistoryFixtures.kv;
import static io.tidemark.tools.chaos.history.HistoryFixtures.progressNotify;
import static io.tidemark.tools.chaos.history.HistoryFixtures.put;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.api.etcdserverpb.WatchCreateRequest;
import io.tidemark.api.etcdserverpb.WatchResponse;
import io.tidemark.tools.chaos.load.WatchRecording;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * Tests the detection of stalled watches ({@link WatchRecording#pendingWatches}) on a member that
 * has applied revision 5.
 */
class SilentWatchTest {
  private static final long EXPECTED_REVISION = 5;
  private static final WatchCreateRequest FROM_2 = from(2);

  private static WatchCreateRequest from(long revision) {
    return WatchCreateRequest.newBuilder().setStartRevision(revision).build();
  }

  /**
   * Returns a response with one event at {@code revision} and a header at the expected revision.
   */
  private static WatchResponse event(long revision) {
    return eventsResponse(EXPECTED_REVISION, put(kv("a", "1", revision, revision, 1)));
  }

  private static List<WatchCreateRequest> silentWatches(
      WatchCreateRequest request, String end, WatchResponse... responses) {
    List<WatchRecording.TimedResponse> arrivals =
        Stream.of(responses).map(r -> new WatchRecording.TimedResponse(0, r)).toList();
    return new WatchRecording(
            0, WatchRecording.Purpose.CLIENT, List.of(request), arrivals, end, EXPECTED_REVISION)
        .pendingWatches();
  }

  private static void assertAccepted(WatchCreateRequest request, WatchResponse... responses) {
    assertEquals(List.of(), silentWatches(request, "", responses));
  }

  private static void assertViolation(WatchCreateRequest request, WatchResponse... responses) {
    assertEquals(List.of(request), silentWatches(request, "", responses));
  }

  @Test
  void acceptsAnEventOrProgressAtTheExpectedRevision() {
    assertAccepted(FROM_2, created(1), event(EXPECTED_REVISION));
    assertAccepted(FROM_2, created(1), event(3), progressNotify(0, EXPECTED_REVISION));
    assertAccepted(FROM_2, created(1), progressNotify(-1, EXPECTED_REVISION));
  }

  @Test
  void acceptsAWatchThatStartsLater() {
    assertAccepted(from(EXPECTED_REVISION + 1), created(1));
    assertAccepted(from(0), created(EXPECTED_REVISION));
  }

  @Test
  void acceptsAStreamThatEnded() {
    assertEquals(List.of(), silentWatches(FROM_2, "UNAVAILABLE", created(1)));
  }

  @Test
  void watchIsNeverCreated() {
    assertViolation(from(EXPECTED_REVISION + 1));
    assertViolation(FROM_2, progressNotify(-1, EXPECTED_REVISION));
  }

  @Test
  void watchNeverDelivers() {
    assertViolation(from(EXPECTED_REVISION), created(EXPECTED_REVISION));
    assertViolation(from(0), created(EXPECTED_REVISION - 1));
  }

  @Test
  void watchStopsDelivering() {
    assertViolation(FROM_2, created(1), event(EXPECTED_REVISION - 1));
  }

  @Test
  void progressStaysBehind() {
    assertViolation(
        FROM_2,
        created(1),
        progressNotify(-1, EXPECTED_REVISION - 1),
        progressNotify(-1, EXPECTED_REVISION - 1));
  }

  @Test
  void onlyAnotherWatchOfTheStreamProgresses() {
    assertViolation(FROM_2, created(1), progressNotify(7, EXPECTED_REVISION));
  }
}
