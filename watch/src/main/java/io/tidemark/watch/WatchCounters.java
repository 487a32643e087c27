package io.tidemark.watch;

import io.tidemark.common.flow.ClientAccount;
import io.tidemark.common.flow.ClientAccount.Usage;
import io.tidemark.watch.model.WatchStats;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.LongAdder;

/**
 * The counters and gauges behind {@link WatchStats}. A watcher is counted only under its current
 * state, so that the gauges cannot drift. Thread-safe.
 */
final class WatchCounters {
  final AtomicInteger synced = new AtomicInteger();
  final AtomicInteger unsynced = new AtomicInteger();
  final AtomicInteger victims = new AtomicInteger();

  final AtomicInteger streams = new AtomicInteger();

  final LongAdder cachedBytes = new LongAdder();
  final LongAdder pendingEvents = new LongAdder();
  final LongAdder events = new LongAdder();
  final LongAdder compactCancels = new LongAdder();
  final LongAdder progressAllSent = new LongAdder();
  final LongAdder progressAllSkipped = new LongAdder();
  final LongAdder victimTransitions = new LongAdder();
  final LongAdder revisionsReadFromDisk = new LongAdder();

  void onStateChange(ClientAccount client, WatcherState from, WatcherState to) {
    if (from != to) {
      add(client, from, -1);
      add(client, to, 1);
    }
  }

  private void add(ClientAccount client, WatcherState state, int delta) {
    switch (state) {
      case SYNCED -> {
        synced.addAndGet(delta);
        client.add(Usage.SYNCED_WATCHERS, delta);
      }
      case UNSYNCED -> {
        unsynced.addAndGet(delta);
        client.add(Usage.UNSYNCED_WATCHERS, delta);
      }
      case VICTIM -> {
        victims.addAndGet(delta);
        client.add(Usage.VICTIM_WATCHERS, delta);
      }
      case ENDED -> {}
    }
  }
}
