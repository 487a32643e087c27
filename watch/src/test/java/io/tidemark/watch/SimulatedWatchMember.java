package io.tidemark.watch;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.mvcc.MvccStore;
import io.tidemark.mvcc.ReadView;
import io.tidemark.mvcc.WriteTxn;
import io.tidemark.mvcc.model.KeyRange;
import io.tidemark.mvcc.model.MvccLimits;
import io.tidemark.mvcc.model.RevisionBatch;
import io.tidemark.watch.history.HistorySource;
import io.tidemark.watch.history.MvccWatchHistory;
import io.tidemark.watch.history.WatchHistory;
import io.tidemark.watch.model.WatchLimits;
import io.tidemark.watch.model.WatchStats;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * One member of a simulated cluster: a real store that applies the shared log independently of the
 * others, and its watchers. It runs only when the test steps it.
 */
final class SimulatedWatchMember implements HistorySource, AutoCloseable {
  /** One entry of the shared log, holding either commands or a compaction. */
  record Entry(
      List<RevisionBatch> expected, List<List<InMemoryWatchHistory.Op>> commands, long compact) {}

  private final Path directory;
  private final List<Entry> log;
  private final WatchLimits limits;
  private final int shards;
  private final LongSupplier nanoClock;
  private final List<VerifyingWatchClient> clients = new ArrayList<>();
  private final UnusedEventLoops loops;
  private MvccStore store;
  private WatchableStore watch;
  private int snapshotInstalls;

  SimulatedWatchMember(
      Path directory, List<Entry> log, WatchLimits limits, int shards, LongSupplier nanoClock) {
    this.directory = directory;
    this.log = log;
    this.limits = limits;
    this.shards = shards;
    this.loops = new UnusedEventLoops(shards);
    this.nanoClock = nanoClock;
    this.store = MvccStore.open(directory.resolve("0"), MvccLimits.defaults());
    this.watch = newWatch();
  }

  private WatchableStore newWatch() {
    WatchableStore created =
        new WatchableStore(
            "test",
            history(),
            limits,
            shards,
            nanoClock,
            error -> {
              throw new AssertionError(error);
            });
    created.dispatcher(loops.first());
    return created;
  }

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

  WatchHistory history() {
    return new MvccWatchHistory(this);
  }

  WatchableStore watch() {
    return watch;
  }

  VerifyingWatchClient newClient(InMemoryWatchHistory model) {
    VerifyingWatchClient client =
        new VerifyingWatchClient(model, history(), watch, loops.next(), () -> {});
    clients.add(client);
    return client;
  }

  List<VerifyingWatchClient> clients() {
    return clients;
  }

  void removeClient(VerifyingWatchClient client) {
    clients.remove(client);
    client.stream().close();
    assertTrue(client.readAll().isEmpty(), "a closed stream returned messages");
  }

  private int appliedCount() {
    return (int) store.applied().index() + 1;
  }

  boolean isBehind() {
    return appliedCount() < log.size();
  }

  /** Applies the next entry, if there is one. */
  void apply() {
    int index = appliedCount();
    if (index >= log.size()) {
      return;
    }
    Entry entry = log.get(index);
    store.setCompactionHandler(watch::onCompaction);
    try (WriteTxn batch = store.begin(1, index)) {
      entry.commands().forEach(ops -> applyCommand(batch, ops));
      if (entry.compact() > 0) {
        batch.compact(entry.compact());
      }
      List<RevisionBatch> batches = batch.commit();
      checkSame(entry.expected(), batches);
      watch.notify(batches);
    }
    if (entry.compact() > 0) {

      awaitPhysicalCompaction(entry.compact());
    }
  }

  private static void applyCommand(WriteTxn batch, List<InMemoryWatchHistory.Op> ops) {
    for (InMemoryWatchHistory.Op op : ops) {
      if (op.value() == null) {
        batch.deleteRange(KeyRange.single(WatchTestHarness.bytes(op.key())), kv -> {});
      } else {
        batch.put(WatchTestHarness.bytes(op.key()), WatchTestHarness.bytes(op.value()), 0);
      }
    }
    batch.finishCommand();
  }

  private static void checkSame(List<RevisionBatch> expected, List<RevisionBatch> batches) {
    assertEquals(expected.size(), batches.size(), "revisions of one entry");
    for (int i = 0; i < batches.size(); i++) {
      assertEquals(expected.get(i).revision(), batches.get(i).revision());
      assertEquals(expected.get(i).changes(), batches.get(i).changes());
    }
  }

  /**
   * Waits for physical compaction, because the timing of its background thread does not follow from
   * the seed.
   */
  private void awaitPhysicalCompaction(long revision) {
    try {
      store.physicalCompaction(revision).get();
    } catch (InterruptedException | ExecutionException failed) {
      throw new AssertionError(failed);
    }
  }

  /** Replaces the store with a checkpoint of another member, if that member is ahead. */
  void installSnapshotFrom(SimulatedWatchMember other) {
    if (other.appliedCount() <= appliedCount()) {
      return;
    }
    Path copy = directory.resolve(Integer.toString(++snapshotInstalls));
    other.store.checkpoint(copy);
    MvccStore old = store;
    store = MvccStore.open(copy, MvccLimits.defaults());
    watch.restore();
    assertEquals(0, watch.stats().synced(), "synced watchers right after the restore");
    old.close();
  }

  int snapshotInstalls() {
    return snapshotInstalls;
  }

  /** Restarts the member, which closes all its streams. */
  void restart() {
    List.copyOf(clients).forEach(this::removeClient);
    runUntilIdle();
    checkNoLeaks();
    watch.close();
    store.close();
    Path newest = directory.resolve(Integer.toString(snapshotInstalls));
    store = MvccStore.open(newest, MvccLimits.defaults());
    watch = newWatch();
  }

  private static int step(WatchDispatcher shard) {
    return shard.doWork() + shard.stepCatchUpWorker();
  }

  /** Runs all shards until idle, without reading from any stream. */
  void runUntilIdle() {
    while (watch.dispatchers().stream().mapToInt(SimulatedWatchMember::step).sum() > 0) {}
  }

  /** Applies the whole log, then runs and reads all streams until idle. */
  void applyAndDrainAll() {
    while (isBehind()) {
      apply();
    }
    boolean more = true;
    while (more) {
      runUntilIdle();
      more = false;
      for (VerifyingWatchClient client : clients) {
        more |= client.drain();
      }
      // A poll may have resumed a victim, or made a progress notification valid.
      more |=
          watch.dispatchers().stream().mapToInt(SimulatedWatchMember::step).sum() > 0
              || clients.stream().anyMatch(VerifyingWatchClient::drain);
    }
  }

  void checkStats() {
    WatchStats now = watch.stats();
    assertEquals(now.watchers(), now.synced() + now.unsynced() + now.victims());
  }

  void checkNoLeaks() {
    WatchStats end = watch.stats();
    assertEquals(
        List.of(0, 0, 0, 0, 0),
        List.of(end.streams(), end.watchers(), end.synced(), end.unsynced(), end.victims()),
        () -> "gauges are not zero after all streams closed: " + end);
    assertEquals(0, end.queuedBytes());
    assertEquals(0, store.openViews());
    assertEquals(0, end.pendingEvents());
  }

  @Override
  public void close() {
    watch.close();
    store.close();
  }

  /**
   * Returns whether the client is connected to this member and was not disconnected by a restart.
   */
  boolean hasClient(@Nullable VerifyingWatchClient client) {
    return client != null && clients.contains(client);
  }
}
