package io.tidemark.watch;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.tidemark.api.mvccpb.Event;
import io.tidemark.mvcc.MvccStore;
import io.tidemark.mvcc.ReadView;
import io.tidemark.mvcc.WriteTxn;
import io.tidemark.mvcc.model.KeyRange;
import io.tidemark.mvcc.model.MvccLimits;
import io.tidemark.mvcc.model.RevisionBatch;
import io.tidemark.watch.history.HistorySource;
import io.tidemark.watch.history.MvccWatchHistory;
import io.tidemark.watch.model.EncodedEvent;
import io.tidemark.watch.model.WatchAuthorizer;
import io.tidemark.watch.model.WatchMessage;
import io.tidemark.watch.model.WatchOptions;
import io.tidemark.watch.model.WatchSpec;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests that catching up from disk yields the same events as a synced watcher receives, across
 * compaction and restart.
 */
final class WatchReplayFromDiskTest {
  private static final KeyRange ALL = KeyRange.from(WatchTestHarness.bytes("\0"));

  @TempDir Path directory;
  private MvccStore store;
  private WatchableStore watch;
  private WatchDispatcher shard;
  private final ScheduledExecutorService unusedLoop = Executors.newScheduledThreadPool(0);
  private long index;

  @BeforeEach
  void open() {
    store = MvccStore.open(directory, MvccLimits.defaults());
    HistorySource source =
        new HistorySource() {
          @Override
          public ReadView view() {
            return store.view();
          }

          @Override
          public long revision() {
            return store.revision();
          }

          @Override
          public long compactRevision() {
            return store.compactRevision();
          }
        };
    watch =
        new WatchableStore(
            "test",
            new MvccWatchHistory(source),
            WatchTestHarness.SMALL_LIMITS,
            1,
            () -> 0,
            error -> {
              throw new AssertionError(error);
            });
    shard = watch.dispatcher(unusedLoop);
    store.setCompactionHandler(watch::onCompaction);
    store.setPrevKvWatched(watch::isPrevKvWatched);
  }

  @AfterEach
  void close() {
    watch.close();
    store.close();
  }

  private void reopen() {
    close();
    open();
  }

  private List<RevisionBatch> apply(Consumer<WriteTxn> commands) {
    try (WriteTxn entry = store.begin(1, ++index)) {
      commands.accept(entry);
      List<RevisionBatch> batches = entry.commit();
      watch.notify(batches);
      return batches;
    }
  }

  private void compact(long revision) {
    apply(entry -> entry.compact(revision));
  }

  /** Writes entries of up to three random commands over a few keys. */
  private void write(Random random, int entries) {
    for (int i = 0; i < entries; i++) {
      apply(entry -> {
        int commands = 1 + random.nextInt(3);
        for (int c = 0; c < commands; c++) {
          command(random, entry);
          entry.finishCommand();
        }
      });
    }
  }

  private static void command(Random random, WriteTxn entry) {
    int first = random.nextInt(8);
    for (int k = first; k < first + 1 + random.nextInt(3); k++) {
      ByteString key = WatchTestHarness.bytes("key" + k);
      if (random.nextInt(3) == 0) {
        entry.deleteRange(KeyRange.single(key), kv -> {});
      } else {
        entry.put(key, WatchTestHarness.bytes("v" + random.nextInt()), 0);
      }
    }
  }

  private List<Event> readAll(WatchStream stream) {
    List<Event> events = new ArrayList<>();
    MessageAssembler assembler = new MessageAssembler();
    boolean more = true;
    while (more) {
      while (shard.doWork() + shard.stepCatchUpWorker() > 0) {}
      more = false;
      for (WatchMessage message = stream.poll(Integer.MAX_VALUE);
          message != null;
          message = stream.poll(Integer.MAX_VALUE)) {
        more = true;
        if (assembler.add(message) instanceof WatchMessage.Events list) {
          for (EncodedEvent event : list.events()) {
            events.addAll(event.decode());
          }
        }
      }
    }
    return events;
  }

  private List<Event> replay(WatchSpec spec) {
    try (WatchStream stream =
        watch.newWatchStream(unusedLoop, "", WatchAuthorizer.ALLOW_ALL, () -> {})) {
      stream.create(spec);
      return readAll(stream);
    }
  }

  private static WatchSpec spec(KeyRange range, long start, boolean prevKv) {
    return new WatchSpec(range, start, 0, false, false, false, prevKv, false, WatchOptions.DEFAULT);
  }

  @Test
  void replayFromDiskMatchesSyncedWatcher() {
    for (KeyRange range :
        List.of(ALL, WatchTestHarness.key("key3"), WatchTestHarness.range("key2", "key5"))) {
      for (boolean prevKv : List.of(false, true)) {
        long start = store.revision() + 1;
        WatchStream live =
            watch.newWatchStream(unusedLoop, "", WatchAuthorizer.ALLOW_ALL, () -> {});
        live.create(spec(range, 0, prevKv));
        readAll(live);
        write(new Random(7), 40);
        List<Event> seen = readAll(live);
        assertTrue(seen.size() > 10);
        assertEquals(seen, replay(spec(range, start, prevKv)));
      }
    }
    assertTrue(watch.stats().revisionsReadFromDisk() > 50);
  }

  @Test
  void replayIsTheSameAfterCompactionBelowItAndAfterRestart() throws Exception {
    write(new Random(3), 80);
    long start = store.revision() / 2;
    List<Event> before = replay(spec(ALL, start, false));
    compact(start);
    assertEquals(before, replay(spec(ALL, start, false)));
    store.physicalCompaction(start).get();
    assertEquals(before, replay(spec(ALL, start, false)));
    reopen();
    assertEquals(before, replay(spec(ALL, start, false)));
  }

  @Test
  void bug18089And19179() throws Exception {
    ByteString key = WatchTestHarness.bytes("gone");
    apply(entry -> {
      entry.put(key, WatchTestHarness.bytes("1"), 0);
      entry.finishCommand();
      entry.deleteRange(KeyRange.single(key), kv -> {});
      entry.finishCommand();
    });
    write(new Random(5), 60);
    compact(3);
    store.defragment().get(); // also deletes the compacted events
    List<Event> seen = replay(spec(KeyRange.single(key), 3, false));
    assertEquals(1, seen.size());
    assertEquals(Event.EventType.DELETE, seen.get(0).getType());
    assertEquals(3, seen.get(0).getKv().getModRevision());
    reopen();
    assertEquals(seen, replay(spec(KeyRange.single(key), 3, false)));
  }

  @Test
  void taskThatRunsBeforeTheCompactionIsSignaledIsRepeated() throws Exception {
    write(new Random(5), 60);
    List<Event> expected = replay(spec(ALL, 5, true));
    WatchStream stream = watch.newWatchStream(unusedLoop, "", WatchAuthorizer.ALLOW_ALL, () -> {});
    stream.create(spec(ALL, 5, true));
    shard.doWork(); // This submits a catch-up task.
    store.setCompactionHandler((view, revision) -> {
      shard.stepCatchUpWorker();
      shard.doWork();
      watch.onCompaction(view, revision);
    });
    compact(10);
    assertEquals(expected, readAll(stream));
  }

  private static ByteString largeValue(long revision) {
    return WatchTestHarness.bytes(Long.toString(revision).repeat(20_000));
  }

  private static void putLargeValue(WriteTxn entry) {
    entry.put(WatchTestHarness.bytes("key"), largeValue(entry.revision() + 1), 0);
    entry.finishCommand();
  }

  /** The watcher arrives while revision 4 is applied, and starts before it or is synced. */
  @ParameterizedTest
  @CsvSource({"3, false", "3, true", "4, false", "4, true"})
  void firstWatcherWithPrevKvGetsTheValuesThatWereNotRead(long start, boolean compacts)
      throws Exception {
    Consumer<WriteTxn> put = WatchReplayFromDiskTest::putLargeValue;
    apply(put);
    assertTrue(apply(put).get(0).lacksPrevKv());
    assertEquals(2, replay(spec(ALL, 2, false)).size());
    assertEquals(0, watch.stats().revisionsReadFromDisk());
    WatchStream stream = watch.newWatchStream(unusedLoop, "", WatchAuthorizer.ALLOW_ALL, () -> {});
    Consumer<WriteTxn> arrive =
        entry -> {
          stream.create(spec(ALL, start, true));
          shard.doWork();
        };
    assertTrue(apply(put.andThen(arrive)).get(0).lacksPrevKv());
    assertFalse(apply(put).get(0).lacksPrevKv());
    if (compacts) {
      compact(5);
      store.defragment().get();
    }

    assertEquals(
        LongStream.range(start - 1, 5).mapToObj(WatchReplayFromDiskTest::largeValue).toList(),
        readAll(stream).stream().map(event -> event.getPrevKv().getValue()).toList());

    stream.close();
    while (shard.doWork() > 0) {}
    assertTrue(apply(put).get(0).lacksPrevKv());
  }

  /** The deletion exceeds the ring, and the history is gone from disk before the watcher reads. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void largeRevisionSurvivesCompactions(boolean inOneEntry) throws Exception {
    ByteString value = ByteString.copyFrom(new byte[8_000]);
    List<ByteString> keys =
        IntStream.range(100, 300).mapToObj(i -> WatchTestHarness.bytes("key" + i)).toList();
    apply(entry -> {
      keys.forEach(key -> entry.put(key, value, 0));
      entry.finishCommand();
    });
    WatchStream stream = watch.newWatchStream(unusedLoop, "", WatchAuthorizer.ALLOW_ALL, () -> {});
    stream.create(spec(ALL, 0, true));
    Consumer<WriteTxn> delete =
        entry -> {
          entry.deleteRange(ALL, kv -> {});
          entry.finishCommand();
        };
    Consumer<WriteTxn> put =
        entry -> {
          entry.put(keys.get(0), value, 0);
          entry.finishCommand();
        };
    if (inOneEntry) {
      apply(delete.andThen(put).andThen(entry -> entry.compact(4)));
    } else {
      apply(delete);
      apply(put);
      compact(4);
    }
    for (int revision = 5; revision <= 7; revision++) {
      apply(put);
      compact(revision);
    }
    store.defragment().get();

    List<Event> events = readAll(stream);

    assertEquals(keys, events.stream().limit(200).map(event -> event.getKv().getKey()).toList());
    events.subList(0, 200).forEach(event -> assertEquals(value, event.getPrevKv().getValue()));
    assertEquals(
        List.of(4L, 5L, 6L, 7L),
        events.stream().skip(200).map(event -> event.getKv().getModRevision()).toList());
    assertEquals(0, store.openViews());
  }
}
