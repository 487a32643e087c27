package io.tidemark.watch;

import static io.tidemark.watch.WatcherListing.MAX_ENTRIES;

import io.tidemark.mvcc.model.KeyRange;
import java.util.Queue;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.stream.IntStream;

/**
 * Lists the watchers of one shard. Any thread may call {@link #request}, and the thread that owns
 * the watchers calls {@link #runNext}.
 */
final class WatcherLister {
  static final int MAX_PENDING_REQUESTS = 8;

  private final Queue<Scan> pending = new ArrayBlockingQueue<>(MAX_PENDING_REQUESTS);

  /** Returns a future that {@link #runNext} completes, or a failed one if the queue is full. */
  CompletableFuture<WatcherListing> request(KeyRange range) {
    Scan scan = new Scan(range);
    return pending.offer(scan)
        ? scan.result
        : CompletableFuture.failedFuture(
            new RejectedExecutionException("too many pending listings of watchers"));
  }

  /** Serves at most one request, so that events are delivered in between, and returns how many. */
  int runNext(WatcherRegistry registry) {
    Scan scan = pending.poll();
    if (scan == null) {
      return 0;
    }
    scan.run(registry);
    return 1;
  }

  /** Keeps the slowest watchers in sorted arrays, so that it allocates nothing for the others. */
  private static final class Scan {
    private final KeyRange range;
    private final CompletableFuture<WatcherListing> result = new CompletableFuture<>();

    /** The last element of each array receives the watcher that drops out. */
    private final Watcher[] watchers = new Watcher[MAX_ENTRIES + 1];

    private final long[] nextRevisions = new long[MAX_ENTRIES + 1];
    private int count;

    Scan(KeyRange range) {
      this.range = range;
    }

    void run(WatcherRegistry registry) {
      if (!range.isEmpty()) {
        long next = registry.notifiedRevision() + 1;
        registry.unsynced().forEach(range, watcher -> add(watcher, watcher.minRev()));
        registry.synced().forEach(range, watcher -> add(watcher, Math.max(watcher.minRev(), next)));
      }
      result.complete(
          new WatcherListing(
              count,
              IntStream.range(0, Math.min(count, MAX_ENTRIES)).mapToObj(this::entry).toList()));
    }

    private void add(Watcher watcher, long nextToMatch) {
      long next = nextToMatch;
      for (PendingBatch batch = watcher.pending; batch != null; batch = batch.next) {
        next = batch.events.isEmpty() ? next : Math.min(next, batch.nextRevision());
      }
      int slot = Math.min(count++, MAX_ENTRIES);
      for (; slot > 0 && nextRevisions[slot - 1] > next; slot--) {
        watchers[slot] = watchers[slot - 1];
        nextRevisions[slot] = nextRevisions[slot - 1];
      }
      watchers[slot] = watcher;
      nextRevisions[slot] = next;
    }

    private WatcherListing.Entry entry(int slot) {
      Watcher watcher = watchers[slot];
      WatchStream stream = watcher.stream;
      int events = 0;
      for (PendingBatch batch = watcher.pending; batch != null; batch = batch.next) {
        events += batch.remainingEvents();
      }
      return new WatcherListing.Entry(
          stream.owner(),
          stream.authorizer.user(),
          watcher.id,
          watcher.spec.range(),
          watcher.state,
          nextRevisions[slot],
          events);
    }
  }
}
