package io.tidemark.it.history;

import static io.tidemark.it.history.HistoryFixtures.bookmark;
import static io.tidemark.it.history.HistoryFixtures.created;
import static io.tidemark.it.history.HistoryFixtures.kv;
import static io.tidemark.it.history.HistoryFixtures.list;
import static io.tidemark.it.history.HistoryFixtures.put;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.api.etcdserverpb.WatchCreateRequest;
import io.tidemark.api.etcdserverpb.WatchResponse;
import io.tidemark.it.recording.WatchRecording;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Which watches count as silent when their member has applied revision 5. */
class SilentWatchTest {
  private static final long DUE = 5;
  private static final WatchCreateRequest FROM_2 = from(2);

  private static WatchCreateRequest from(long revision) {
    return WatchCreateRequest.newBuilder().setStartRevision(revision).build();
  }

  /** An event of this revision, under a header of the due one. */
  private static WatchResponse event(long revision) {
    return list(DUE, put(kv("a", "1", revision, revision, 1)));
  }

  private static List<WatchCreateRequest> silent(
      WatchCreateRequest request, String end, WatchResponse... responses) {
    List<WatchRecording.TimedResponse> arrivals =
        Stream.of(responses).map(r -> new WatchRecording.TimedResponse(0, r)).toList();
    return new WatchRecording(
            0, WatchRecording.Purpose.CLIENT, List.of(request), arrivals, end, DUE)
        .pendingWatches();
  }

  private static void accepts(WatchCreateRequest request, WatchResponse... responses) {
    assertEquals(List.of(), silent(request, "", responses));
  }

  private static void rejects(WatchCreateRequest request, WatchResponse... responses) {
    assertEquals(List.of(request), silent(request, "", responses));
  }

  @Test
  void acceptsAnEventOrProgressAtTheDueRevision() {
    accepts(FROM_2, created(1), event(DUE));
    accepts(FROM_2, created(1), event(3), bookmark(0, DUE));
    accepts(FROM_2, created(1), bookmark(-1, DUE));
  }

  @Test
  void acceptsAWatchThatStartsLater() {
    accepts(from(DUE + 1), created(1));
    accepts(from(0), created(DUE));
  }

  @Test
  void acceptsAStreamThatEnded() {
    assertEquals(List.of(), silent(FROM_2, "UNAVAILABLE", created(1)));
  }

  @Test
  void watchIsNeverCreated() {
    rejects(from(DUE + 1));
    rejects(FROM_2, bookmark(-1, DUE));
  }

  @Test
  void watchNeverDelivers() {
    rejects(from(DUE), created(DUE));
    rejects(from(0), created(DUE - 1));
  }

  @Test
  void watchStopsDelivering() {
    rejects(FROM_2, created(1), event(DUE - 1));
  }

  @Test
  void progressStaysBehind() {
    rejects(FROM_2, created(1), bookmark(-1, DUE - 1), bookmark(-1, DUE - 1));
  }

  @Test
  void onlyAnotherWatchOfTheStreamProgresses() {
    rejects(FROM_2, created(1), bookmark(7, DUE));
  }
}
