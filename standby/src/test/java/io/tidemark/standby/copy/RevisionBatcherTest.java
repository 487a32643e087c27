package io.tidemark.standby.copy;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import io.tidemark.api.logpb.StandbyCommand;
import io.tidemark.api.mvccpb.Event;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class RevisionBatcherTest {
  private final List<Event> copied = new ArrayList<>();
  private final RevisionBatcher batcher = new RevisionBatcher(5, copied::add, 1000);

  private static StandbyCommand.Follow.Builder response(long... revisions) {
    StandbyCommand.Follow.Builder response = StandbyCommand.Follow.newBuilder();
    for (long revision : revisions) {
      response.addEventsBuilder().getKvBuilder().setModRevision(revision);
    }
    return response;
  }

  private static List<Long> revisions(List<Event> events) {
    return events.stream().map(event -> event.getKv().getModRevision()).toList();
  }

  private List<Long> poll() {
    return revisions(Objects.requireNonNull(batcher.poll()).getEventsList());
  }

  @Test
  void onlyTheLastCopiedRevisionIsComparedAndNoneIsCopiedAgain() {
    batcher.add(response(3, 4, 5, 5, 6, 7, 7).build());
    assertEquals(List.of(6L, 7L, 7L), poll());
    assertEquals(List.of(5L, 5L), revisions(copied));
    assertNull(batcher.poll());
    assertNull(batcher.obstacle());
  }

  @ParameterizedTest
  @ValueSource(longs = {6, 9})
  void aRevisionOutOfOrderNeedsASnapshot(long revision) {
    batcher.add(response(6, 7, revision).build());
    batcher.add(response(8).build());
    assertEquals(List.of(6L, 7L), poll());
    assertEquals("the source sent revision " + revision + " instead of 8", batcher.obstacle());
  }

  @Test
  void noPartOfALargeRevisionIsPassedOn() {
    batcher.add(
        response(6)
            .mergeFrom(response(LongStream.generate(() -> 7).limit(300).toArray()).build())
            .build());
    assertEquals(List.of(6L), poll());
    assertEquals("revision 7 is too large for an entry of the log", batcher.obstacle());
  }

  @Test
  void aBacklogIsCutIntoBatches() {
    batcher.add(response(LongStream.range(6, 3006).toArray()).build());
    assertEquals(RevisionBatcher.BATCH_EVENTS, poll().size());
    assertEquals(3000 - RevisionBatcher.BATCH_EVENTS, poll().size());
  }

  @Test
  void onlyRevisionsThatArrivedWithATimeGetOne() {
    batcher.add(response(6, 7, 8).setStamps(stamps(7, 8, 100)).build());
    batcher.add(response(9).setStamps(stamps(9, 9, 100)).build());
    batcher.add(response(10).build());
    batcher.add(response(11).setStamps(stamps(11, 11, 100)).build());
    batcher.add(response(12).setStamps(stamps(12, 12, 101)).build());
    assertEquals(
        stamps(7, 9, 100)
            .mergeFrom(stamps(11, 11, 100).build())
            .mergeFrom(stamps(12, 12, 101).build())
            .build(),
        Objects.requireNonNull(batcher.poll()).getStamps());
  }

  private static StandbyCommand.Stamps.Builder stamps(long first, long last, long millis) {
    return StandbyCommand.Stamps.newBuilder()
        .addRuns(
            StandbyCommand.Stamps.Run.newBuilder()
                .setFirst(first)
                .setLast(last)
                .setTimeMillis(millis));
  }
}
