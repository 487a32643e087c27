package io.tidemark.watch;

import com.google.protobuf.ByteString;
import io.tidemark.common.memory.MemoryBudget;
import io.tidemark.mvcc.MvccStore;
import io.tidemark.mvcc.ReadView;
import io.tidemark.mvcc.WriteTxn;
import io.tidemark.mvcc.model.KeyRange;
import io.tidemark.mvcc.model.MvccLimits;
import io.tidemark.watch.history.HistorySource;
import io.tidemark.watch.history.MvccWatchHistory;
import io.tidemark.watch.model.WatchAuthorizer;
import io.tidemark.watch.model.WatchLimits;
import io.tidemark.watch.model.WatchMessage;
import io.tidemark.watch.model.WatchSpec;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Fork;
import org.openjdk.jmh.annotations.Measurement;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OperationsPerInvocation;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.TearDown;
import org.openjdk.jmh.annotations.Warmup;

/**
 * Benchmarks watches on a real store, with the dispatcher and the catch-up worker stepped by the
 * benchmark thread. Every benchmark runs with 1,000 streams on one prefix, 100,000 idle watchers
 * and a history on disk.
 */
@State(Scope.Benchmark)
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.MICROSECONDS)
@Warmup(iterations = 2, time = 5)
@Measurement(iterations = 3, time = 5)
@Fork(1)
public class WatchBench {
  private static final int STREAMS = 1_000;
  private static final int IDLE_WATCHERS = 100_000;
  private static final int HISTORY_REVISIONS = 100_000;
  private static final int MATCH_INTERVAL = 100;
  private static final int COMMANDS = 64;
  private static final ByteString VALUE = bytes("v".repeat(256));
  private static final ByteString LIVE_KEY = bytes("/live/key");
  private static final ByteString REPLAYED_KEY = bytes("/past/wanted/key");
  private static final ByteString UNWATCHED_KEY = bytes("/nobody/key");

  private final MvccStore store;
  private final WatchableStore watch;
  private final WatchDispatcher shard;
  private final List<WatchStream> streams;
  private final ScheduledExecutorService unusedLoop = Executors.newScheduledThreadPool(0);
  private long index;

  public WatchBench() {
    store =
        MvccStore.open(
            Path.of(System.getProperty("java.io.tmpdir"), "watch-" + ProcessHandle.current().pid()),
            MvccLimits.defaults());
    watch =
        new WatchableStore(
            "bench",
            new MvccWatchHistory(new Source(store)),
            WatchLimits.forHeap(MemoryBudget.DEFAULT.heap()),
            1,
            System::nanoTime,
            error -> {});
    shard = watch.dispatcher(unusedLoop);
    for (int i = 0; i < HISTORY_REVISIONS / MATCH_INTERVAL; i++) {
      write(UNWATCHED_KEY, MATCH_INTERVAL - 1);
      write(REPLAYED_KEY, 1);
    }
    store.flush();
    streams =
        IntStream.range(0, STREAMS)
            .mapToObj(
                i -> watch.newWatchStream(unusedLoop, "", WatchAuthorizer.ALLOW_ALL, () -> {}))
            .toList();
    streams.forEach(stream -> stream.create(WatchSpec.of(KeyRange.prefix(bytes("/live/")), 0)));
    for (int i = 0; i < IDLE_WATCHERS; i++) {
      streams.get(i % STREAMS).create(WatchSpec.of(KeyRange.single(bytes("/idle/" + i)), 0));
    }
    expect(0, deliver(streams));
  }

  @TearDown
  public void close() {
    watch.close();
    store.close();
  }

  /** Measures the time per event and stream. */
  @Benchmark
  @OperationsPerInvocation(STREAMS)
  public void fanOut() {
    write(LIVE_KEY, 1);
    expect(STREAMS, deliver(streams));
  }

  /** Measures the time per put, including the store's write. */
  @Benchmark
  @OperationsPerInvocation(COMMANDS)
  public void putWithoutWatchers() {
    write(UNWATCHED_KEY, COMMANDS);
    expect(0, deliver(List.of()));
  }

  /** Measures the time per scanned revision, of which 1% match. */
  @Benchmark
  @OperationsPerInvocation(HISTORY_REVISIONS)
  public void replay() {
    try (WatchStream stream =
        watch.newWatchStream(unusedLoop, "", WatchAuthorizer.ALLOW_ALL, () -> {})) {
      stream.create(WatchSpec.of(KeyRange.prefix(bytes("/past/wanted/")), 1));
      expect(HISTORY_REVISIONS / MATCH_INTERVAL, deliver(List.of(stream)));
    }
  }

  private void write(ByteString key, int revisions) {
    try (WriteTxn batch = store.begin(1, ++index)) {
      for (int i = 0; i < revisions; i++) {
        batch.put(key, VALUE, 0);
        batch.finishCommand();
      }
      watch.notify(batch.commit());
    }
  }

  /** Runs until idle and returns the number of events that the readers received. */
  private int deliver(List<WatchStream> readers) {
    int events = 0;
    for (boolean more = true; more; ) {
      more = shard.doWork() + shard.stepCatchUpWorker() > 0;
      for (WatchStream stream : readers) {
        for (WatchMessage message = stream.poll(Integer.MAX_VALUE);
            message != null;
            message = stream.poll(Integer.MAX_VALUE)) {
          more = true; // taking a batch lets a watcher read the next
          events += message instanceof WatchMessage.Events list ? list.events().size() : 0;
        }
      }
    }
    return events;
  }

  private static void expect(int expected, int events) {
    if (events != expected) {
      throw new IllegalStateException(events + " events instead of " + expected);
    }
  }

  private static ByteString bytes(String text) {
    return ByteString.copyFromUtf8(text);
  }

  private record Source(MvccStore store) implements HistorySource {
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
  }
}
