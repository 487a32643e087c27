package io.tidemark.watch;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import com.google.protobuf.ByteString;
import io.tidemark.checker.EventLog;
import io.tidemark.common.flow.ReadAheadCache;
import io.tidemark.mvcc.model.KeyRange;
import io.tidemark.mvcc.model.RevisionBatch;
import io.tidemark.watch.model.WatchAuthorizer;
import io.tidemark.watch.model.WatchLimits;
import io.tidemark.watch.model.WatchOptions;
import io.tidemark.watch.model.WatchSpec;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * A {@link WatchableStore} without threads. Tests step the dispatcher and the catch-up worker and
 * control the clock.
 */
final class WatchTestHarness {
  static final WatchLimits SMALL_LIMITS =
      new WatchLimits(
          1 << 20, 16, 16_384, 1 << 20, 1_024, 5, 600, Duration.ofSeconds(1), Duration.ZERO);

  static final Duration PIN_LIFETIME = Duration.ofMinutes(5);

  final WatchLimits limits;
  final InMemoryWatchHistory model;
  final WatchableStore store;
  private final UnusedEventLoops loops;
  private final List<VerifyingWatchClient> clients = new ArrayList<>();
  private long now = Long.MAX_VALUE - 1_000; // Start just before the nanosecond clock overflows.

  WatchTestHarness(WatchLimits limits) {
    this(limits, new InMemoryWatchHistory());
  }

  WatchTestHarness(WatchLimits limits, InMemoryWatchHistory model) {
    this(limits, model, 1);
  }

  WatchTestHarness(WatchLimits limits, InMemoryWatchHistory model, int shards) {
    this.limits = limits;
    this.model = model;
    this.store =
        new WatchableStore(
            "test",
            model,
            limits,
            shards,
            () -> now,
            error -> {
              throw new AssertionError(error);
            });
    this.loops = new UnusedEventLoops(shards);
    store.dispatcher(loops.first());
  }

  WatchStream newStream(String owner, WatchAuthorizer authorizer, Runnable onOutbound) {
    return store.newWatchStream(loops.next(), owner, authorizer, onOutbound);
  }

  VerifyingWatchClient newClient() {
    VerifyingWatchClient client = new VerifyingWatchClient(model, store, loops.next(), () -> {});
    clients.add(client);
    return client;
  }

  /** Stops reading and checking a client whose stream is closed. */
  void removeClient(VerifyingWatchClient client) {
    clients.remove(client);
  }

  void put(String key, String value) {
    write(new InMemoryWatchHistory.Op(key, value));
  }

  void delete(String key) {
    write(new InMemoryWatchHistory.Op(key, null));
  }

  /** Applies one command and publishes its revision. */
  void write(InMemoryWatchHistory.Op... ops) {
    RevisionBatch batch = model.write(Arrays.asList(ops));
    if (batch != null) {
      publish(List.of(batch));
    }
  }

  /** Publishes revisions. Some lack prev_kv while no watcher asks for it, as with large values. */
  void publish(List<RevisionBatch> batches) {
    store.notify(
        batches.stream()
            .map(batch ->
                store.isPrevKvWatched() || batch.revision() % 3 != 0
                    ? batch
                    : new RevisionBatch(
                        batch.revision(),
                        batch.withoutPrevKv().changes(),
                        batch.bytes(),
                        batch.span(),
                        true))
            .toList());
  }

  void putRepeatedly(String key, int times) {
    for (int i = 0; i < times; i++) {
      put(key, "v" + i);
    }
  }

  void compact(long revision) {
    compact(revision, PIN_LIFETIME);
  }

  void compact(long revision, Duration pinLifetime) {
    long previous = model.compactRevision();
    model.compact(revision);
    long deadline = now + pinLifetime.toNanos();
    store.retain(() -> model.pin(previous, () -> now - deadline >= 0), revision);
  }

  /** Simulates the install of a snapshot that is ahead by {@code revisions} puts of one key. */
  void restoreNewerSnapshot(String key, int revisions) {
    for (int i = 0; i < revisions; i++) {
      model.write(List.of(new InMemoryWatchHistory.Op(key, "s" + i)));
    }
    store.restore();
  }

  void advanceClock(Duration time) {
    now += time.toNanos();
  }

  /** Runs one iteration of each dispatcher. */
  int stepDispatcher() {
    return store.dispatchers().stream().mapToInt(WatchDispatcher::doWork).sum();
  }

  /** Runs one iteration of each shard's catch-up worker. */
  int stepCatchUpWorker() {
    return store.dispatchers().stream().mapToInt(WatchDispatcher::stepCatchUpWorker).sum();
  }

  /**
   * Runs the dispatcher and the catch-up worker until idle, without reading from any stream.
   * Returns whether there was work.
   */
  @CanIgnoreReturnValue
  boolean runUntilIdle() {
    boolean worked = false;
    while (stepDispatcher() + stepCatchUpWorker() > 0) {
      worked = true;
    }
    return worked;
  }

  /** Runs and reads all streams until idle. */
  void runAndRead() {
    boolean more = true;
    while (more) {
      runUntilIdle();
      more = false;
      for (VerifyingWatchClient client : clients) {
        more |= client.drain();
      }
      // A poll may have resumed a victim, or made a progress notification valid.
      more |= runUntilIdle() || clients.stream().anyMatch(VerifyingWatchClient::drain);
    }
  }

  /** Runs and reads one client until idle, and returns its messages. */
  List<String> runAndRead(VerifyingWatchClient client) {
    List<String> read = new ArrayList<>();
    runUntilIdle();
    do {
      read.addAll(client.readAll());
    } while (runUntilIdle());
    return read;
  }

  /** Evicts the events that no client is taking. */
  void evictCachedEvents() {
    advanceClock(Duration.ofNanos(ReadAheadCache.MAX_IDLE_NANOS));
    runUntilIdle();
  }

  void checkComplete() {
    runAndRead();
    EventLog log = model.eventLog();
    clients.forEach(client -> {
      client.checkComplete();
      client.verifyAgainstLog(log, model.revision());
    });
  }

  static ByteString bytes(String text) {
    return ByteString.copyFromUtf8(text);
  }

  static KeyRange key(String key) {
    return KeyRange.single(bytes(key));
  }

  static KeyRange range(String from, String to) {
    return new KeyRange(bytes(from), bytes(to));
  }

  static WatchSpec withOptions(WatchSpec spec, WatchOptions options) {
    return new WatchSpec(
        spec.range(),
        spec.startRevision(),
        spec.watchId(),
        spec.progressNotify(),
        spec.noPut(),
        spec.noDelete(),
        spec.prevKv(),
        spec.fragment(),
        options);
  }

  static WatchSpec watch(KeyRange range, long start) {
    return WatchSpec.of(range, start);
  }

  static WatchSpec watch(KeyRange range, long start, long id) {
    return new WatchSpec(range, start, id, false, false, false, false, false, WatchOptions.DEFAULT);
  }
}
