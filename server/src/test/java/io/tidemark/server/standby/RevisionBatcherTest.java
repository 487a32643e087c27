package io.tidemark.server.standby;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.grpc.StatusRuntimeException;
import io.tidemark.api.etcdserverpb.WatchResponse;
import io.tidemark.api.mvccpb.Event;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class RevisionBatcherTest {
  private final List<Event> copied = new ArrayList<>();
  private final RevisionBatcher batcher = new RevisionBatcher(5, copied::add, 1000);

  private static WatchResponse.Builder response(long... revisions) {
    WatchResponse.Builder response = WatchResponse.newBuilder();
    for (long revision : revisions) {
      response.addEventsBuilder().getKvBuilder().setModRevision(revision);
    }
    return response;
  }

  private static List<Long> revisions(List<Event> events) {
    return events.stream().map(event -> event.getKv().getModRevision()).toList();
  }

  @Test
  void aRevisionWaitsForItsLastFragment() {
    batcher.add(response(5, 6, 7).setFragment(true).build());
    batcher.add(response().build());
    assertEquals(List.of(6L), revisions(batcher.poll()));
    batcher.add(response(7, 8).build());
    assertEquals(List.of(7L, 7L, 8L), revisions(batcher.poll()));
    assertEquals(List.of(5L), revisions(copied));
    assertNull(batcher.obstacle());
  }

  @ParameterizedTest
  @ValueSource(longs = {6, 9})
  void aRevisionOutOfOrderNeedsASnapshot(long revision) {
    batcher.add(response(6, 7, revision).build());
    batcher.add(response(8).build());
    assertEquals(List.of(6L, 7L), revisions(batcher.poll()));
    assertEquals("the source sent revision " + revision + " instead of 8", batcher.obstacle());
  }

  @Test
  void noPartOfALargeRevisionIsPassedOn() {
    batcher.add(
        response(6)
            .mergeFrom(response(LongStream.generate(() -> 7).limit(300).toArray()).build())
            .build());
    assertEquals(List.of(6L), revisions(batcher.poll()));
    assertEquals("revision 7 is too large for an entry of the log", batcher.obstacle());
  }

  @Test
  void aBacklogIsCutIntoBatches() {
    batcher.add(response(LongStream.range(6, 3006).toArray()).build());
    assertEquals(RevisionBatcher.BATCH_EVENTS, batcher.poll().size());
    assertEquals(3000 - RevisionBatcher.BATCH_EVENTS, batcher.poll().size());
  }

  @Test
  void onlyACompactionIsMendedWithASnapshot() {
    assertThrows(
        StatusRuntimeException.class, () -> batcher.add(response().setCanceled(true).build()));
    batcher.add(response().setCanceled(true).setCompactRevision(9).build());
    assertEquals("the source has compacted up to revision 9", batcher.obstacle());
  }
}
