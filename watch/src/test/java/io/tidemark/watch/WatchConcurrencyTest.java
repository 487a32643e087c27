package io.tidemark.watch;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.watch.model.WatchLimits;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests watches with real threads: a writer, the event loops and the catch-up workers. */
final class WatchConcurrencyTest {
  private static final int WRITES = 10_000;

  @ParameterizedTest(name = "{0} shards")
  @ValueSource(ints = {1, 4})
  void everyStreamSeesEverythingInOrder(int shards) throws Exception {
    InMemoryWatchHistory model = new InMemoryWatchHistory();
    AtomicReference<Throwable> fatalError = new AtomicReference<>();
    WatchLimits limits =
        new WatchLimits(
            1 << 20,
            512,
            16_384,
            1 << 20,
            4_096,
            100,
            1 << 20,
            Duration.ofMillis(100),
            Duration.ofMillis(1));
    WatchableStore store =
        new WatchableStore("test", model, limits, shards, System::nanoTime, fatalError::set);
    List<ScheduledExecutorService> loops =
        Stream.generate(Executors::newSingleThreadScheduledExecutor).limit(shards).toList();
    List<Reader> readers = new ArrayList<>();
    try (store) {
      store.start();
      for (int i = 0; i < 8; i++) {
        ScheduledExecutorService loop = loops.get(i % shards);
        int n = i;
        readers.add(
            loop.submit(
                    () -> {
                      Reader reader = new Reader(model, store, loop);
                      reader.client.create(
                          WatchTestHarness.watch(WatchTestHarness.key("k" + n % 4), 1));
                      reader.client.create(
                          WatchTestHarness.watch(WatchTestHarness.range("k", "l"), n % 2));
                      return reader;
                    })
                .get());
      }
      for (int i = 0; i < WRITES; i++) {
        store.notify(
            List.of(
                Objects.requireNonNull(
                    model.write(List.of(new InMemoryWatchHistory.Op("k" + i % 7, "v" + i))))));
        if (i == WRITES / 2) {
          for (int lost = 0; lost < 1_000; lost++) {
            model.write(List.of(new InMemoryWatchHistory.Op("k0", "lost" + lost)));
          }
          store.restore();
        }
      }
      // The last write matches every watcher, so that each reader can finish.
      store.notify(
          List.of(
              Objects.requireNonNull(
                  model.write(
                      List.of(
                          new InMemoryWatchHistory.Op("k0", "end"),
                          new InMemoryWatchHistory.Op("k1", "end"),
                          new InMemoryWatchHistory.Op("k2", "end"),
                          new InMemoryWatchHistory.Op("k3", "end"))))));
      long last = model.revision();
      for (Reader reader : readers) {
        reader.awaitRevision(last, fatalError);
      }
      readers.forEach(reader -> assertNull(reader.failure.get()));
      readers.forEach(reader -> reader.client.checkComplete());
      for (Reader reader : readers) {
        reader.transport.submit(reader.client.stream()::close).get();
      }
    } finally {
      loops.forEach(ExecutorService::shutdownNow);
    }
    assertNull(fatalError.get());
    assertEquals(0, store.stats().queuedBytes());
    assertEquals(0, store.stats().streams());
  }

  /** Polls a stream on its event loop whenever the stream signals. */
  private static final class Reader {
    private final VerifyingWatchClient client;
    private final ExecutorService transport;
    private final AtomicReference<Throwable> failure = new AtomicReference<>();
    private final CountDownLatch done = new CountDownLatch(1);
    private volatile long until = Long.MAX_VALUE;

    Reader(InMemoryWatchHistory model, WatchableStore store, ScheduledExecutorService transport) {
      this.transport = transport;
      this.client = new VerifyingWatchClient(model, store, transport, this::onOutbound);
    }

    private void onOutbound() {
      if (!transport.isShutdown()) {
        transport.execute(this::drain);
      }
    }

    private void drain() {
      synchronized (client) {
        try {
          client.readAll();
          checkDone();
        } catch (AssertionError | RuntimeException e) {
          failure.compareAndSet(null, e);
          done.countDown();
        }
      }
    }

    private void checkDone() {
      if (client.watchers().size() == 2
          && client.watchers().values().stream()
              .allMatch(watcher -> watcher.nextRevision > until)) {
        done.countDown();
      }
    }

    void awaitRevision(long revision, AtomicReference<Throwable> fatalError)
        throws InterruptedException {
      synchronized (client) {
        until = revision;
        checkDone();
      }
      assertTrue(
          done.await(60, TimeUnit.SECONDS), () -> "timed out; fatal error: " + fatalError.get());
    }
  }
}
