package io.tidemark.watch;

import static io.tidemark.watch.WatchTestHarness.bytes;
import static io.tidemark.watch.WatchTestHarness.key;
import static io.tidemark.watch.WatchTestHarness.range;
import static io.tidemark.watch.WatchTestHarness.watch;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.management.ThreadMXBean;
import io.tidemark.mvcc.model.KeyRange;
import io.tidemark.watch.model.WatchAuthorizer;
import java.lang.management.ManagementFactory;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class WatcherListerTest {
  private static final KeyRange A = key("a");

  private final WatchTestHarness harness =
      new WatchTestHarness(WatchTestHarness.SMALL_LIMITS, new InMemoryWatchHistory(), 2);

  @Test
  void nextRevisionIsTheFirstThatTheClientHasNotBeenSent() {
    harness.newClient().create(watch(A, 0));
    harness.runAndRead();
    harness.putRepeatedly("other", 3);
    harness.runUntilIdle();
    assertEquals(only(WatcherState.SYNCED, 5, 0), list(A));

    harness.putRepeatedly("a", 2);
    harness.runUntilIdle();
    assertEquals(only(WatcherState.SYNCED, 5, 2), list(A));

    harness.putRepeatedly("a", 200);
    harness.runUntilIdle();
    harness.evictCachedEvents();
    assertEquals(only(WatcherState.VICTIM, 5, 0), list(A));

    harness.runAndRead();
    assertEquals(only(WatcherState.SYNCED, 207, 0), list(A));
  }

  @Test
  void futureStartRevisionIsTheNextRevision() {
    harness.newClient().create(watch(A, 50));
    harness.runAndRead();
    assertEquals(only(WatcherState.SYNCED, 50, 0), list(A));
  }

  @ParameterizedTest
  @ValueSource(longs = {0, 1})
  void listsExactlyTheOverlappingWatchersWhetherSyncedOrNot(long startRevision) {
    harness.putRepeatedly("other", 100);
    harness.runUntilIdle();
    List<KeyRange> ranges =
        List.of(
            A,
            key("b"),
            key("c"),
            range("a", "b"),
            range("a", "c"),
            range("b", "d"),
            KeyRange.from(bytes("c")));
    VerifyingWatchClient client = harness.newClient();
    ranges.forEach(range -> client.create(watch(range, startRevision)));
    harness.stepDispatcher();

    assertEquals(List.of(0L, 3L, 4L), ids(A));
    assertEquals(List.of(1L, 4L, 5L), ids(key("b")));
    assertEquals(List.of(1L, 4L, 5L), ids(range("b", "c")));
    assertEquals(List.of(2L, 5L, 6L), ids(KeyRange.from(bytes("c"))));
    assertEquals(List.of(), ids(key("A")));
    assertEquals(List.of(), ids(range("c", "a")));
    assertEquals(ranges.size(), list(KeyRange.ALL).count());
    assertEquals(startRevision * ranges.size(), harness.store.stats().unsynced());
  }

  @Test
  void countsAllWatchersAndKeepsTheSlowestOfAllShards() {
    List<VerifyingWatchClient> clients = List.of(harness.newClient(), harness.newClient());
    for (int i = 0; i < 300; i++) {
      clients.get(i % 2).create(watch(A, 10L + (i * 7) % 300));
    }
    harness.runAndRead();
    WatcherListing listing = list(A);
    assertEquals(300, listing.count());
    assertEquals(
        LongStream.range(10, 110).boxed().toList(),
        listing.slowest().stream().map(WatcherListing.Entry::nextRevision).toList());
  }

  @Test
  void pendingRequestsAreBoundedAndServedOnePerIteration() {
    harness.newClient();
    List<CompletableFuture<WatcherListing>> accepted =
        Stream.generate(() -> harness.store.listWatchers(A))
            .limit(WatcherLister.MAX_PENDING_REQUESTS)
            .toList();
    assertTrue(harness.store.listWatchers(A).isCompletedExceptionally());
    for (int served = 1; served <= accepted.size(); served++) {
      harness.stepDispatcher();
      assertEquals(served, accepted.stream().filter(CompletableFuture::isDone).count());
    }
    assertEquals(new WatcherListing(0, List.of()), list(A));
  }

  @Test
  void allocatesNothingForWatchersThatAreNotReported() {
    int watchers = 30_000;
    WatchStream stream = harness.newStream("test", WatchAuthorizer.ALLOW_ALL, () -> {});
    for (int i = 0; i < watchers; i++) {
      stream.create(
          watch(i % 2 == 0 ? key("k" + i) : KeyRange.prefix(bytes("k" + i)), 100_000L - i));
      harness.runUntilIdle();
      assertTrue(stream.poll(Integer.MAX_VALUE) != null);
    }
    assertEquals(watchers, list(KeyRange.ALL).count());
    ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
    long before = threads.getCurrentThreadAllocatedBytes();
    assertEquals(watchers, list(KeyRange.ALL).count());
    long allocated = threads.getCurrentThreadAllocatedBytes() - before;
    assertTrue(allocated < watchers, allocated + " bytes");
  }

  private static WatcherListing only(WatcherState state, long nextRevision, long pendingEvents) {
    return new WatcherListing(
        1,
        List.of(
            new WatcherListing.Entry("test", "", 0, A, state, nextRevision, (int) pendingEvents)));
  }

  private List<Long> ids(KeyRange range) {
    return list(range).slowest().stream().map(WatcherListing.Entry::watchId).sorted().toList();
  }

  private WatcherListing list(KeyRange range) {
    CompletableFuture<WatcherListing> listing = harness.store.listWatchers(range);
    harness.stepDispatcher();
    assertTrue(listing.isDone());
    return listing.join();
  }
}
