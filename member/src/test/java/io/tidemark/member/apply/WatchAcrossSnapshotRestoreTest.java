package io.tidemark.member.apply;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.codahale.metrics.MetricRegistry;
import com.google.protobuf.ByteString;
import io.tidemark.api.etcdserverpb.CompactionRequest;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.common.memory.MemoryBudget;
import io.tidemark.member.store.LocalReplica;
import io.tidemark.member.store.StoreDirectory;
import io.tidemark.mvcc.ReadView;
import io.tidemark.mvcc.model.KeyRange;
import io.tidemark.mvcc.model.MvccLimits;
import io.tidemark.raftcore.metrics.SnapshotMetrics;
import io.tidemark.statemachine.AppliedEntry;
import io.tidemark.statemachine.cluster.InitialCluster;
import io.tidemark.statemachine.command.BatchId;
import io.tidemark.statemachine.command.Command;
import io.tidemark.statemachine.command.EntryCodec;
import io.tidemark.watch.WatchStream;
import io.tidemark.watch.WatchableStore;
import io.tidemark.watch.model.EncodedEvent;
import io.tidemark.watch.model.WatchAuthorizer;
import io.tidemark.watch.model.WatchLimits;
import io.tidemark.watch.model.WatchMessage;
import io.tidemark.watch.model.WatchSpec;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests what watchers see when a snapshot replaces a member's store. Uses two real stores, one
 * ahead of the other, and a running watch dispatcher. The test thread acts as the apply thread.
 */
class WatchAcrossSnapshotRestoreTest {
  private static final ByteString WATCHED = ByteString.copyFromUtf8("watched");
  private static final ByteString BLOCKER_KEY = ByteString.copyFromUtf8("door");
  private static final long FUTURE_REVISION = 600;

  @TempDir Path directory;

  private final MetricRegistry metrics = new MetricRegistry();
  private final ScheduledExecutorService loop = Executors.newSingleThreadScheduledExecutor();
  private TestReplica ahead;
  private TestReplica behind;
  private WatchableStore watch;
  private WatchReader live;
  private WatchReader future;
  private DispatcherBlocker blocker;

  @BeforeEach
  void startThreeSyncedWatchers() {
    ahead = new TestReplica(directory.resolve("ahead"), new MetricRegistry());
    behind = new TestReplica(directory.resolve("behind"), metrics);
    watch =
        new WatchableStore(
            "restore",
            behind.replica,
            WatchLimits.forHeap(MemoryBudget.DEFAULT.heap()),
            MemoryBudget.DEFAULT.heap().threads().clientEventLoops(),
            error -> {
              throw new AssertionError(error);
            });
    watch.start();
    live = new WatchReader(WatchSpec.of(KeyRange.single(WATCHED), 0));
    future = new WatchReader(WatchSpec.of(KeyRange.single(WATCHED), FUTURE_REVISION));
    blocker = new DispatcherBlocker();
    await("created", () -> live.created && future.created && blocker.created());
    for (int n = 0; n < 5; n++) {
      putOnBoth(WATCHED);
    }
    await("five events", () -> live.revisions().size() == 5);
    await("all watchers to be synced", () -> watch.stats().synced() == 3);
  }

  @AfterEach
  void close() {
    blocker.release();
    watch.close();
    loop.shutdownNow();
    ahead.replica.close();
    behind.replica.close();
  }

  /** The dispatcher is blocked during the restore, so that the watchers' state can be inspected. */
  @Test
  void restoreMakesWatchersUnsyncedWithoutLosingOrRepeatingEvents() {
    long last = restoreWhileDispatcherIsBlocked(499, 0);
    assertEquals(0, watch.stats().synced());
    assertEquals(3, watch.stats().unsynced());
    assertEquals(1, metrics.counter("tidemark_snapshot_installs_total").getCount());

    blocker.release();
    for (int n = 0; n < 200; n++) {
      last = behind.publish(WATCHED);
    }
    long end = last;
    await("the last event", () -> live.last() == end);
    await(
        "all watchers to be synced again",
        () -> poll(blocker.stream) == null && future.last() == end && watch.stats().synced() == 3);
    // Revision 7 is the put that blocked the dispatcher.
    assertEquals(
        LongStream.rangeClosed(2, end).filter(r -> r != 7).boxed().toList(), live.revisions());
    assertEquals(LongStream.rangeClosed(FUTURE_REVISION, end).boxed().toList(), future.revisions());
    assertEquals(List.of(), live.cancels());
    assertEquals(List.of(), future.cancels());
  }

  @Test
  void cancelsCompactedWatcherOnceAndKeepsFutureWatcher() {
    long last = restoreWhileDispatcherIsBlocked(499, 300);
    assertEquals(0, watch.stats().synced());
    blocker.release();
    await("the watcher to be canceled", () -> !live.cancels().isEmpty());
    while (last < FUTURE_REVISION - 1) {
      last = behind.publish(WATCHED);
    }
    WatchReader witness = new WatchReader(WatchSpec.of(KeyRange.single(WATCHED), last));
    long lastBeforeFuture = last;
    await("the new watcher's event", () -> witness.last() == lastBeforeFuture);
    assertEquals(List.of(), future.revisions());
    long end = behind.publish(WATCHED);
    await("the first event of the future-revision watcher", () -> future.last() == end);
    assertEquals(List.of(FUTURE_REVISION), future.revisions());
    assertEquals(List.of(), future.cancels());
    assertEquals(List.of(300L), live.cancels());
    assertEquals(List.of(2L, 3L, 4L, 5L, 6L), live.revisions());
  }

  /** A hash or a backup may keep a view open across more than one snapshot installation. */
  @Test
  void retiredStoreIsKeptWhileViewIsOpen() {
    Path home = directory.resolve("behind");
    try (ReadView view = behind.replica.view()) {
      for (int n = 1; n <= 2; n++) {
        ahead.apply(WATCHED);
        Path snapshot = directory.resolve("snapshot-" + n);
        ahead.replica.checkpoint(snapshot);
        behind.replica.restore(snapshot, ahead.replica.applied().index());
      }
      await("the second store to be deleted", () -> !Files.exists(home.resolve("store-2")));
      assertTrue(Files.exists(home.resolve("store-1")));
      assertEquals(6, Objects.requireNonNull(view.get(WATCHED, 0)).getModRevision());
    }
    await("the first store to be deleted", () -> !Files.exists(home.resolve("store-1")));
    assertTrue(Files.exists(home.resolve("store-3")));
  }

  /** Restores a snapshot while the dispatcher is blocked and returns the restored revision. */
  private long restoreWhileDispatcherIsBlocked(long revision, long compact) {
    blocker.block();
    putOnBoth(BLOCKER_KEY);
    blocker.awaitHeld();
    long last = 0;
    while (last < revision) {
      last = ahead.apply(WATCHED);
    }
    if (compact != 0) {
      ahead.compact(compact);
    }
    Path snapshot = directory.resolve("snapshot");
    ahead.replica.checkpoint(snapshot);
    behind.replica.restore(snapshot, ahead.replica.applied().index());
    behind.index = ahead.index;
    watch.restore();
    return last;
  }

  private WatchStream newStream(Runnable onOutbound) {
    return CompletableFuture.supplyAsync(
            () -> watch.newWatchStream(loop, "", WatchAuthorizer.ALLOW_ALL, onOutbound), loop)
        .join();
  }

  private @Nullable WatchMessage poll(WatchStream stream) {
    return CompletableFuture.supplyAsync(
            () -> Optional.ofNullable(stream.poll(Integer.MAX_VALUE)), loop)
        .join()
        .orElse(null);
  }

  private void putOnBoth(ByteString key) {
    ahead.apply(key);
    behind.publish(key);
  }

  private static void await(String what, BooleanSupplier condition) {
    long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(20);
    while (!condition.getAsBoolean()) {
      assertTrue(System.nanoTime() - deadline < 0, () -> "timed out waiting for " + what);
      LockSupport.parkNanos(1_000_000);
    }
  }

  /** A replica to which the test applies commands directly. */
  private final class TestReplica {
    private final LocalReplica replica;
    private long index;

    TestReplica(Path home, MetricRegistry registry) {
      replica =
          new LocalReplica(
              new StoreDirectory(home, home.resolve("none"), MvccLimits.defaults(), "restore"),
              new InitialCluster(1, List.of()),
              new SnapshotMetrics(registry));
    }

    long apply(ByteString key) {
      run(Command.put(PutRequest.newBuilder().setKey(key).build()));
      return replica.revision();
    }

    long publish(ByteString key) {
      AppliedEntry entry = run(Command.put(PutRequest.newBuilder().setKey(key).build()));
      watch.notify(entry.batches());
      return replica.revision();
    }

    void compact(long revision) {
      run(
          Command.of(
              m -> m.setCompact(CompactionRequest.newBuilder().setRevision(revision).build())));
    }

    private AppliedEntry run(Command command) {
      index++;
      return replica.apply(
          1, index, EntryCodec.encode(new BatchId(1, 1, index), List.of(command.encode())));
    }
  }

  /** A watch stream with one watcher. Each accessor first drains the stream . */
  private final class WatchReader {
    private final WatchStream stream;
    private final List<Long> revisions = new ArrayList<>();
    private final List<Long> cancels = new ArrayList<>();
    private boolean created;

    WatchReader(WatchSpec spec) {
      stream = newStream(() -> {});
      loop.execute(() -> stream.create(spec));
      WatchAcrossSnapshotRestoreTest.await(
          "created",
          () -> {
            read();
            return created;
          });
    }

    List<Long> revisions() {
      read();
      return revisions;
    }

    List<Long> cancels() {
      read();
      return cancels;
    }

    long last() {
      read();
      return revisions.isEmpty() ? 0 : revisions.get(revisions.size() - 1);
    }

    private void read() {
      for (WatchMessage message = poll(stream); message != null; message = poll(stream)) {
        if (message instanceof WatchMessage.Events events) {
          events.events().stream().map(EncodedEvent::revision).forEach(revisions::add);
        } else if (message instanceof WatchMessage.Compacted compacted) {
          cancels.add(compacted.compactRevision());
        } else {
          created |= message instanceof WatchMessage.Created;
        }
      }
    }
  }

  /**
   * A watcher whose ready callback blocks the dispatcher on demand, which real callbacks must not
   * do.
   */
  private final class DispatcherBlocker {
    private final WatchStream stream;
    private final CountDownLatch held = new CountDownLatch(1);
    private final CountDownLatch released = new CountDownLatch(1);
    private volatile boolean blocking;

    DispatcherBlocker() {
      stream = newStream(this::onReady);
      loop.execute(() -> stream.create(WatchSpec.of(KeyRange.single(BLOCKER_KEY), 0)));
    }

    boolean created() {
      return poll(stream) instanceof WatchMessage.Created && poll(stream) == null;
    }

    void block() {
      blocking = true;
    }

    void awaitHeld() {
      WatchAcrossSnapshotRestoreTest.await("the dispatcher to block", () -> held.getCount() == 0);
    }

    void release() {
      released.countDown();
    }

    private void onReady() {
      if (!blocking) {
        return;
      }
      held.countDown();
      try {
        released.await();
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
    }
  }
}
