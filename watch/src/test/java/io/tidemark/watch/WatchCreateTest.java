package io.tidemark.watch;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.common.memory.MemoryBudget;
import io.tidemark.mvcc.model.KeyRange;
import io.tidemark.watch.model.WatchAuthorizer;
import io.tidemark.watch.model.WatchLimits;
import io.tidemark.watch.model.WatchMessage;
import io.tidemark.watch.model.WatchOptions;
import io.tidemark.watch.model.WatchSpec;
import io.tidemark.watch.model.WatchStats;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests creating and canceling watchers: IDs, start revisions, rejections and response order. */
final class WatchCreateTest {
  private static final KeyRange A = WatchTestHarness.key("a");
  private static final KeyRange ALL = KeyRange.from(WatchTestHarness.bytes("\0"));

  private final WatchTestHarness harness = new WatchTestHarness(WatchTestHarness.SMALL_LIMITS);
  private final VerifyingWatchClient stream = harness.newClient();

  private List<String> responses() {
    harness.runUntilIdle();
    return stream.readAll();
  }

  @Test
  void assignedIdsStartAtZeroAndSkipIdsInUse() {
    stream.create(WatchTestHarness.watch(A, 0));
    stream.create(WatchTestHarness.watch(A, 0, 1));
    stream.create(WatchTestHarness.watch(A, 0, 2));
    stream.create(WatchTestHarness.watch(A, 0));
    stream.create(WatchTestHarness.watch(A, 0));
    assertEquals(
        List.of("created 0 @1", "created 1 @1", "created 2 @1", "created 3 @1", "created 4 @1"),
        responses());
  }

  @Test
  void watchersThatAStreamResumesInARowCatchUpTogetherAndDelayNoOtherStream() {
    WatchLimits limits = WatchLimits.forHeap(MemoryBudget.DEFAULT.heap());
    WatchTestHarness resuming = new WatchTestHarness(limits);
    resuming.put("a", "v");
    resuming.putRepeatedly("b", WatchDispatcher.MIN_RESUME_REVISIONS);
    resuming.runUntilIdle();
    VerifyingWatchClient many = resuming.newClient();
    VerifyingWatchClient other = resuming.newClient();
    for (int i = 0; i < 4; i++) {
      many.create(WatchTestHarness.watch(A, 2));
      resuming.runUntilIdle();
      assertEquals(i == 0 ? 2 : 1, many.readAll().size()); // only the first gets its event
    }
    other.create(WatchTestHarness.watch(A, 2));
    many.cancel(3);
    resuming.runUntilIdle();
    assertEquals(2, other.readAll().size());
    assertEquals(1, many.readAll().size());

    resuming.advanceClock(limits.resumeInterval());
    resuming.runUntilIdle();

    assertEquals(2, many.readAll().size());
    resuming.checkComplete();
  }

  /** The waiters of a lock share a stream, and each watches from the revision of its last read. */
  @Test
  void watchersThatFollowAReadNeverWaitForEachOther() {
    WatchTestHarness locking =
        new WatchTestHarness(WatchLimits.forHeap(MemoryBudget.DEFAULT.heap()));
    locking.put("a", "v");
    locking.putRepeatedly("b", WatchDispatcher.MIN_RESUME_REVISIONS - 1);
    locking.runUntilIdle();
    VerifyingWatchClient waiters = locking.newClient();
    for (int i = 0; i < 4; i++) {
      waiters.create(WatchTestHarness.watch(A, 2));
      locking.runUntilIdle();
      assertEquals(2, waiters.readAll().size());
    }
    locking.checkComplete();
  }

  @Test
  void freedIdIsNotReassigned() {
    stream.create(WatchTestHarness.watch(A, 0));
    stream.cancel(0);
    stream.create(WatchTestHarness.watch(A, 0));
    harness.runUntilIdle();
    assertEquals(new WatchMessage.Created(0, 1), stream.stream().poll(Integer.MAX_VALUE));
    assertEquals(new WatchMessage.Canceled(0, 1), stream.stream().poll(Integer.MAX_VALUE));
    assertEquals(new WatchMessage.Created(1, 1), stream.stream().poll(Integer.MAX_VALUE));
    assertNull(stream.stream().poll(Integer.MAX_VALUE));
  }

  @Test
  void rejectionsKeepRequestOrderAndLeaveStreamOpen() {
    stream.create(WatchTestHarness.watch(WatchTestHarness.range("b", "a"), 0));
    stream.create(WatchTestHarness.watch(WatchTestHarness.range("b", "b"), 0));
    stream.create(WatchTestHarness.watch(A, 0, 5));
    stream.create(WatchTestHarness.watch(A, 0, 5));
    stream.create(WatchTestHarness.watch(A, -1));
    stream.create(WatchTestHarness.watch(A, 0, -1));
    stream.create(WatchTestHarness.watch(A, 0));
    assertEquals(
        List.of(
            "rejected @1 mvcc: watcher range is empty",
            "rejected @1 mvcc: watcher range is empty",
            "created 5 @1",
            "rejected @1 mvcc: duplicate watch ID provided on the WatchStream",
            "rejected @1 etcdserver: mvcc: required revision has been compacted",
            "rejected @1 mvcc: duplicate watch ID provided on the WatchStream",
            "created 0 @1"),
        responses());
    harness.put("a", "1");
    harness.runUntilIdle();
    assertEquals(2, stream.readAll().size());
    stream.checkComplete();
  }

  @Test
  void externalRejectionKeepsRequestOrder() {
    stream.stream().create(WatchTestHarness.watch(A, 0));
    stream.stream().reject("no");
    stream.stream().create(WatchTestHarness.watch(A, 0));
    harness.runUntilIdle();
    assertEquals(new WatchMessage.Created(0, 1), stream.stream().poll(Integer.MAX_VALUE));
    assertEquals(new WatchMessage.Rejected("no", 1), stream.stream().poll(Integer.MAX_VALUE));
    assertEquals(new WatchMessage.Created(1, 1), stream.stream().poll(Integer.MAX_VALUE));
  }

  @Test
  void startRevisionZeroBeginsAfterTheHeaderRevision() {
    // These are not dispatched yet, but the watcher starts after the store's revision at creation.
    harness.putRepeatedly("a", 3);
    stream.create(WatchTestHarness.watch(A, 0));
    harness.put("a", "next");
    assertEquals(List.of("created 0 @4", "events 0 @5 x1"), responses());
    harness.put("a", "6");
    assertEquals(List.of("events 0 @6 x1"), responses());
  }

  @Test
  void pastStartRevisionReplaysHistoryThenBecomesSynced() {
    harness.putRepeatedly("a", 3);
    harness.runUntilIdle();
    stream.create(WatchTestHarness.watch(A, 2));
    assertEquals(List.of("created 0 @4", "events 0 @4 x3"), responses());
    harness.put("a", "5");
    assertEquals(List.of("events 0 @5 x1"), responses());
    assertEquals(0, harness.store.stats().revisionsReadFromDisk());
  }

  @Test
  void futureWatcherGetsNoEventsBeforeItsStartRevision() {
    stream.create(WatchTestHarness.watch(A, 5));
    harness.putRepeatedly("a", 3);
    assertEquals(List.of("created 0 @1"), responses());
    harness.putRepeatedly("a", 2);
    assertEquals(List.of("events 0 @5 x1", "events 0 @6 x1"), responses());
  }

  @Test
  void aStartAtTheCompactRevisionIsAllowedAndBelowItIsNot() {
    harness.putRepeatedly("a", 5);
    harness.runUntilIdle();
    harness.compact(4);
    stream.create(WatchTestHarness.watch(A, 4));
    stream.create(WatchTestHarness.watch(A, 3));
    assertEquals(
        List.of("created 0 @6", "created 1 @6", "compacted 1 4", "events 0 @6 x3"), responses());
    assertEquals(1, harness.store.stats().watchers());
  }

  @Test
  void aCompactedWatcherKeepsItsIdUntilItIsCancelled() {
    harness.putRepeatedly("a", 5);
    harness.compact(4);
    stream.create(WatchTestHarness.watch(A, 1, 9));
    stream.create(WatchTestHarness.watch(A, 0, 9));
    assertEquals(
        List.of(
            "created 9 @6",
            "rejected @6 mvcc: duplicate watch ID provided on the WatchStream",
            "compacted 9 4"),
        responses());
    stream.cancel(9);
    stream.create(WatchTestHarness.watch(A, 0, 9));
    assertEquals(List.of("canceled 9 @6", "created 9 @6"), responses());
  }

  @Test
  void streamHoldsItsWatchersAndUnsentReplies() {
    stream.create(WatchTestHarness.watch(A, 0));
    stream.create(WatchTestHarness.watch(A, 0));
    assertTrue(stream.stream().heldBytes() > 2 * Watcher.bytes(A));
    assertEquals(List.of("created 0 @1", "created 1 @1"), responses());
    assertEquals(2 * Watcher.bytes(A), stream.stream().heldBytes());
    stream.cancel(0);
    assertEquals(List.of("canceled 0 @1"), responses());
    assertEquals(Watcher.bytes(A), stream.stream().heldBytes());
  }

  @Test
  void halfClosedStreamFinishesWithItsLastWatcher() {
    harness.putRepeatedly("a", 5);
    harness.compact(4);
    WatchStream halfClosed = harness.newStream("", WatchAuthorizer.ALLOW_ALL, () -> {});
    halfClosed.create(WatchTestHarness.watch(A, 1));
    stream.create(WatchTestHarness.watch(A, 0));
    harness.runUntilIdle();
    assertFalse(halfClosed.isFinished());
    halfClosed.halfClose();
    stream.stream().halfClose();
    harness.runUntilIdle();
    assertFalse(stream.stream().isFinished());
    assertFalse(halfClosed.isFinished(), "before its responses are sent");
    while (halfClosed.poll(1) != null) {}
    assertTrue(halfClosed.isFinished());
  }

  @Test
  void cancelOfUnknownIdGetsNoResponse() {
    stream.stream().cancel(3);
    assertEquals(List.of(), responses());
    stream.create(WatchTestHarness.watch(A, 0));
    stream.cancel(0);
    stream.stream().cancel(0);
    assertEquals(List.of("created 0 @1", "canceled 0 @1"), responses());
  }

  @Test
  void cancelPurgesQueuedEventsBeforeIdIsReused() {
    stream.create(WatchTestHarness.watch(A, 0, 7));
    assertEquals(List.of("created 7 @1"), responses());
    harness.putRepeatedly("a", 3);
    harness.runUntilIdle();
    stream.cancel(7);
    stream.create(WatchTestHarness.watch(WatchTestHarness.key("b"), 0, 7));
    assertEquals(List.of("canceled 7 @4", "created 7 @4"), responses());
    harness.put("a", "x");
    harness.put("b", "y");
    assertEquals(List.of("events 7 @6 x1"), responses());
    assertEquals(0, harness.store.stats().queuedBytes());
  }

  @Test
  void cancelFindsAWatcherInTheMiddleOfACatchUp() {
    WatchTestHarness disk = new WatchTestHarness(WatchTestHarness.SMALL_LIMITS);
    VerifyingWatchClient reader = disk.newClient();
    disk.putRepeatedly("a", 60);
    disk.stepDispatcher();
    reader.create(WatchTestHarness.watch(A, 1, 7));
    disk.stepDispatcher(); // This submits a catch-up task.
    disk.stepCatchUpWorker(); // The task completes, but the dispatcher has not collected it yet.
    reader.cancel(7);
    reader.create(WatchTestHarness.watch(WatchTestHarness.key("b"), 0, 7));
    disk.runAndRead();
    assertEquals(List.of(), reader.watcher(7).events);
    assertTrue(disk.store.stats().revisionsReadFromDisk() > 0);
  }

  @Test
  void createdIsNotStuckBehindEvents() {
    stream.create(WatchTestHarness.watch(ALL, 0));
    responses();
    harness.putRepeatedly("a", 8);
    harness.runUntilIdle();
    stream.create(WatchTestHarness.watch(A, 0));
    harness.runUntilIdle();
    assertEquals("created 1 @9", stream.read());
    assertEquals(8, stream.readAll().size());
  }

  @Test
  void filtersDropEventsAndEmptyBatchesAreNotSent() {
    stream.create(new WatchSpec(A, 0, 1, false, true, false, false, false, WatchOptions.DEFAULT));
    stream.create(new WatchSpec(A, 0, 2, false, false, true, false, false, WatchOptions.DEFAULT));
    stream.create(new WatchSpec(A, 0, 3, false, true, true, false, false, WatchOptions.DEFAULT));
    responses();
    harness.put("a", "1");
    assertEquals(List.of("events 2 @2 x1"), responses());
    harness.delete("a");
    assertEquals(List.of("events 1 @3 x1"), responses());
  }

  @Test
  void twoWatchersOnOneKeyDifferInPreviousValuesOnly() {
    stream.create(new WatchSpec(A, 0, 1, false, false, false, true, false, WatchOptions.DEFAULT));
    stream.create(new WatchSpec(A, 0, 2, false, false, false, false, false, WatchOptions.DEFAULT));
    responses();
    harness.put("a", "1");
    harness.put("a", "2");
    harness.delete("a");
    harness.put("a", "3");
    harness.runAndRead();
    assertEquals(List.of(false, true, true, false), hasPrevKv(stream.watcher(1)));
    assertEquals(List.of(false, false, false, false), hasPrevKv(stream.watcher(2)));
  }

  /** The previous version is below the compact revision, although the ring still has it. */
  @Test
  void noPreviousValueAtTheCompactRevision() {
    harness.put("a", "1");
    harness.put("a", "2");
    harness.put("a", "3");
    harness.runUntilIdle();
    harness.compact(3);
    stream.create(new WatchSpec(A, 3, 1, false, false, false, true, false, WatchOptions.DEFAULT));
    harness.runAndRead();
    assertEquals(List.of(false, true), hasPrevKv(stream.watcher(1)));
  }

  private static List<Boolean> hasPrevKv(VerifyingWatchClient.ObservedWatcher watcher) {
    return watcher.hadPrevKv;
  }

  @Test
  void revisionIsOneResponseUnlessFragmentationIsEnabled() {
    stream.create(new WatchSpec(ALL, 0, 1, false, false, false, false, true, WatchOptions.DEFAULT));
    stream.create(
        new WatchSpec(ALL, 0, 2, false, false, false, false, false, WatchOptions.DEFAULT));
    responses();
    String big = "x".repeat(180);
    harness.write(
        new InMemoryWatchHistory.Op("a", big),
        new InMemoryWatchHistory.Op("b", big),
        new InMemoryWatchHistory.Op("c", big),
        new InMemoryWatchHistory.Op("d", big),
        new InMemoryWatchHistory.Op("e", big));
    harness.runUntilIdle();
    // Five events of 198 bytes are split into fragments below 600 bytes.
    assertEquals(
        List.of("fragment 1 x2", "fragment 1 x2", "events 1 @2 x5", "events 2 @2 x5"), responses());
  }

  @Test
  void closingFreesEverything() {
    stream.create(WatchTestHarness.watch(A, 0));
    stream.create(WatchTestHarness.watch(ALL, 0));
    responses();
    harness.putRepeatedly("a", 3);
    harness.runUntilIdle();
    assertTrue(harness.store.stats().queuedBytes() > 0);
    stream.stream().close();
    stream.stream().close();
    harness.putRepeatedly("a", 3);
    harness.runUntilIdle();
    WatchStats end = harness.store.stats();
    assertEquals(0, end.watchers() + end.streams() + end.queuedBytes() + end.pendingEvents());
    assertNull(stream.stream().poll(Integer.MAX_VALUE));
  }

  @Test
  void appliesBackpressureWhenTooManyRequestsArePending() {
    for (int i = 0; i < 1_023; i++) {
      stream.create(WatchTestHarness.watch(A, 0));
      assertTrue(stream.stream().acceptsRequests());
    }
    stream.create(WatchTestHarness.watch(A, 0));
    assertEquals(false, stream.stream().acceptsRequests());
    harness.runUntilIdle();
    assertEquals(
        false, stream.stream().acceptsRequests(), "unread responses count toward the limit");
    stream.read();
    assertTrue(stream.stream().acceptsRequests());
  }
}
