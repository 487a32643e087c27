package io.tidemark.raftcore.apply;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.codahale.metrics.MetricRegistry;
import com.google.protobuf.ByteString;
import io.tidemark.api.etcdserverpb.CompactionRequest;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.mvcc.ReadView;
import io.tidemark.mvcc.model.KeyRange;
import io.tidemark.mvcc.model.MvccLimits;
import io.tidemark.raftcore.metrics.SnapshotMetrics;
import io.tidemark.raftcore.snapshot.StoreDirectory;
import io.tidemark.statemachine.AppliedEntry;
import io.tidemark.statemachine.command.BatchId;
import io.tidemark.statemachine.command.Command;
import io.tidemark.statemachine.command.EntryCodec;
import io.tidemark.statemachine.member.InitialCluster;
import io.tidemark.watch.WatchStream;
import io.tidemark.watch.WatchableStore;
import io.tidemark.watch.model.EncodedEvent;
import io.tidemark.watch.model.WatchLimits;
import io.tidemark.watch.model.WatchMessage;
import io.tidemark.watch.model.WatchSpec;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * What watchers of a member see when a snapshot replaces its store: a real store, another one that
 * is ahead of it, and the threads of a running member. The test's thread is the apply thread.
 */
class WatchAcrossSnapshotRestoreTest {
  private static final ByteString WATCHED = ByteString.copyFromUtf8("watched");
  private static final ByteString BLOCKER_KEY = ByteString.copyFromUtf8("door");
  private static final long FUTURE_REVISION = 600;

  @TempDir Path directory;

  private final MetricRegistry metrics = new MetricRegistry();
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
    watch = new WatchableStore("restore", behind.replica, WatchLimits.defaults());
    watch.start();
    live = new WatchReader(WatchSpec.of(KeyRange.single(WATCHED), 0));
    future = new WatchReader(WatchSpec.of(KeyRange.single(WATCHED), FUTURE_REVISION));
    blocker = new DispatcherBlocker();
    await("created", () -> live.created && future.created && blocker.created());
    for (int n = 0; n < 5; n++) {
      putOnBoth(WATCHED);
    }
    await("five events", () -> live.revisions().size() == 5);
    await("all in step", () -> watch.stats().synced() == 3);
  }

  @AfterEach
  void close() {
    blocker.release();
    watch.close();
    ahead.replica.close();
    behind.replica.close();
  }

  /** The dispatcher is held in the middle of its work, so that nothing moves at the swap. */
  @Test
  void noWatcherIsSyncedAtTheSwapAndNoneMissesOrRepeatsAnything() {
    long last = restoreWhileTheDispatcherIsHeld(499, 0);
    assertEquals(0, watch.stats().synced());
    assertEquals(3, watch.stats().unsynced());
    assertEquals(1, metrics.meter("tidemark_snapshot_installs").getCount());

    blocker.release();
    for (int n = 0; n < 200; n++) {
      last = behind.publish(WATCHED);
    }
    long end = last;
    await("the last event", () -> live.last() == end);
    await("all in step again", () -> watch.stats().synced() == 3);
    // Revision 7 was the doorman's.
    assertEquals(
        LongStream.rangeClosed(2, end).filter(r -> r != 7).boxed().toList(), live.revisions());
    assertEquals(LongStream.rangeClosed(FUTURE_REVISION, end).boxed().toList(), future.revisions());
    assertEquals(List.of(), live.cancels());
    assertEquals(List.of(), future.cancels());
  }

  @Test
  void cancelsCompactedWatcherOnceAndKeepsFutureWatcher() {
    long last = restoreWhileTheDispatcherIsHeld(499, 300);
    assertEquals(0, watch.stats().synced());
    blocker.release();
    await("a cancel", () -> !live.cancels().isEmpty());
    while (last < FUTURE_REVISION - 1) {
      last = behind.publish(WATCHED);
    }
    WatchReader witness = new WatchReader(WatchSpec.of(KeyRange.single(WATCHED), last));
    long silent = last;
    await("a newcomer's event", () -> witness.last() == silent);
    assertEquals(List.of(), future.revisions());
    long end = behind.publish(WATCHED);
    await("the first event of the future", () -> future.last() == end);
    assertEquals(List.of(FUTURE_REVISION), future.revisions());
    assertEquals(List.of(), future.cancels());
    assertEquals(List.of(300L), live.cancels());
    assertEquals(List.of(2L, 3L, 4L, 5L, 6L), live.revisions());
  }

  /** A hash or a backup may read for longer than the next snapshot takes to come. */
  @Test
  void aStoreThatIsStillReadOutlivesTheNextOne() {
    Path home = directory.resolve("behind");
    try (ReadView view = behind.replica.view()) {
      for (int n = 1; n <= 2; n++) {
        ahead.apply(WATCHED);
        Path snapshot = directory.resolve("snapshot-" + n);
        ahead.replica.checkpoint(snapshot);
        behind.replica.restore(snapshot);
      }
      await("the second store deleted", () -> !Files.exists(home.resolve("store-2")));
      assertTrue(Files.exists(home.resolve("store-1")));
      assertEquals(6, Objects.requireNonNull(view.get(WATCHED, 0)).getModRevision());
    }
    await("the first store deleted", () -> !Files.exists(home.resolve("store-1")));
    assertTrue(Files.exists(home.resolve("store-3")));
  }

  /** Returns the newest revision after the swap. */
  private long restoreWhileTheDispatcherIsHeld(long revision, long compact) {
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
    behind.replica.restore(snapshot);
    behind.index = ahead.index;
    watch.restore();
    return last;
  }

  private void putOnBoth(ByteString key) {
    ahead.apply(key);
    behind.publish(key);
  }

  private static void await(String what, BooleanSupplier condition) {
    long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(20);
    while (!condition.getAsBoolean()) {
      assertTrue(System.nanoTime() - deadline < 0, () -> "waited in vain for " + what);
      LockSupport.parkNanos(1_000_000);
    }
  }

  /** One member's copy of the data. */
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
      run(new Command.Put(PutRequest.newBuilder().setKey(key).build()));
      return replica.revision();
    }

    long publish(ByteString key) {
      AppliedEntry entry = run(new Command.Put(PutRequest.newBuilder().setKey(key).build()));
      watch.notify(entry.batches());
      return replica.revision();
    }

    void compact(long revision) {
      run(new Command.Compact(CompactionRequest.newBuilder().setRevision(revision).build()));
    }

    private AppliedEntry run(Command command) {
      index++;
      return replica.apply(
          1, index, EntryCodec.encode(new BatchId(1, 1, index), List.of(command.encode())));
    }
  }

  /** A stream with one watcher; the test's thread reads it whenever it looks. */
  private final class WatchReader {
    private final WatchStream stream;
    private final List<Long> revisions = new ArrayList<>();
    private final List<Long> cancels = new ArrayList<>();
    private boolean created;

    WatchReader(WatchSpec spec) {
      stream = watch.newWatchStream(() -> {});
      stream.create(spec);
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
      for (WatchMessage message = stream.poll(); message != null; message = stream.poll()) {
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

  /** A watcher whose transport, against the rules, holds the dispatcher when it is told to. */
  private final class DispatcherBlocker {
    private final WatchStream stream;
    private final CountDownLatch held = new CountDownLatch(1);
    private final CountDownLatch released = new CountDownLatch(1);
    private volatile boolean blocking;

    DispatcherBlocker() {
      stream = watch.newWatchStream(this::onReady);
      stream.create(WatchSpec.of(KeyRange.single(BLOCKER_KEY), 0));
    }

    boolean created() {
      return stream.poll() instanceof WatchMessage.Created && stream.poll() == null;
    }

    void block() {
      blocking = true;
    }

    void awaitHeld() {
      WatchAcrossSnapshotRestoreTest.await(
          "the dispatcher at the door", () -> held.getCount() == 0);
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
