package io.tidemark.watch;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertSame;

import io.tidemark.api.mvccpb.KeyValue;
import io.tidemark.mvcc.model.Change;
import io.tidemark.watch.index.EventBatch;
import io.tidemark.watch.model.EncodedEvent;
import io.tidemark.watch.model.WatchAuthorizer;
import io.tidemark.watch.model.WatchMessage;
import io.tidemark.watch.model.WatchOptions;
import io.tidemark.watch.model.WatchSpec;
import java.lang.ref.WeakReference;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests that a queued event batch does not pin events that it does not contain. */
final class EventBatchTest {
  private static EncodedEvent event(long revision) {
    KeyValue pair = KeyValue.newBuilder().setModRevision(revision).build();
    return EncodedEvent.withoutPrevKv(new Change(false, pair, null), revision);
  }

  private static void assertCollected(WeakReference<?> reference) {
    for (int i = 0; i < 20 && reference.get() != null; i++) {
      System.gc();
    }
    assertNull(reference.get());
  }

  @Test
  void suffixOfBatchDoesNotRetainEarlierEvents() {
    List<WeakReference<EncodedEvent>> all = new ArrayList<>();
    List<EncodedEvent> part = lastOfThree(all);
    assertCollected(all.get(0));
    assertCollected(all.get(1));
    assertEquals(List.of(4L), part.stream().map(EncodedEvent::revision).toList());
  }

  private static List<EncodedEvent> lastOfThree(List<WeakReference<EncodedEvent>> all) {
    EventBatch batch = new EventBatch();
    for (long revision = 2; revision <= 4; revision++) {
      batch.add(List.of(event(revision)), 10);
    }
    assertSame(batch.eventsFrom(1), batch.eventsFrom(2), "the whole batch is one shared list");
    batch.eventsFrom(2).forEach(event -> all.add(new WeakReference<>(event)));
    return batch.eventsFrom(4);
  }

  @Test
  void fragmentDoesNotRetainEarlierFragments() {
    WatchTestHarness harness = new WatchTestHarness(WatchTestHarness.SMALL_LIMITS);
    WatchStream stream = harness.newStream("", WatchAuthorizer.ALLOW_ALL, () -> {});
    stream.create(
        new WatchSpec(
            WatchTestHarness.range("a", "c"),
            0,
            1,
            false,
            false,
            false,
            false,
            true,
            WatchOptions.DEFAULT));
    harness.runUntilIdle();
    assertNotNull(stream.poll());
    harness.write(
        new InMemoryWatchHistory.Op("a", "x".repeat(500)),
        new InMemoryWatchHistory.Op("b", "x".repeat(500)));
    harness.runUntilIdle();
    assertCollected(firstEvent(stream));
    assertEquals(1, harness.store.stats().pendingEvents());
  }

  private static WeakReference<EncodedEvent> firstEvent(WatchStream stream) {
    WatchMessage.Events fragment = assertInstanceOf(WatchMessage.Events.class, stream.poll());
    return new WeakReference<>(fragment.events().get(0));
  }
}
