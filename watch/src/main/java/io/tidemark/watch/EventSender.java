package io.tidemark.watch;

import io.tidemark.watch.model.EncodedEvent;
import io.tidemark.watch.model.WatchLimits;
import io.tidemark.watch.model.WatchMessage;
import io.tidemark.watch.runtime.WatchInvariants;
import java.util.ArrayList;
import java.util.List;

/**
 * Queues event batches on the send queues of their streams, splitting them into fragments if
 * requested. Confined to the dispatcher thread. Compare etcd's {@code sendFragments}.
 */
final class EventSender {
  private final WatchLimits limits;
  private final WatchCounters counters;

  EventSender(WatchLimits limits, WatchCounters counters) {
    this.limits = limits;
    this.counters = counters;
  }

  /**
   * Queues one event batch for a watcher. The caller must then advance the watcher's {@code
   * minRev}.
   *
   * @param headerRevision the last revision that the batch covers
   * @param publishedNanos see {@link WatchMessage.Events}
   * @return false if the send queue is full, in which case nothing was queued
   */
  boolean trySend(
      Watcher watcher, List<EncodedEvent> events, long headerRevision, long publishedNanos) {
    EncodedEvent last = events.get(events.size() - 1);
    WatchInvariants.checkAtLeast(
        events.get(0).revision(), watcher.minRev(), "event revision is below the watcher's minRev");
    WatchInvariants.checkAtLeast(
        headerRevision, last.revision(), "header revision is below the last event's revision");
    boolean queued =
        offer(watcher, toFragments(watcher, events, headerRevision, publishedNanos), events.size());
    if (queued && watcher.spec.options().coalesce()) {
      watcher.stream.sendQueue().coalesceBacklog(watcher.queue(), limits);
    }
    return queued;
  }

  /**
   * Queues one fragment of a revision that is too large for memory and is therefore read and sent
   * piece by piece.
   *
   * @param more whether another fragment follows
   * @return false if the send queue is full, in which case nothing was queued
   */
  boolean trySendFragment(Watcher watcher, List<EncodedEvent> events, boolean more) {
    WatchMessage.Events fragment =
        new WatchMessage.Events(watcher.id, watcher.minRev(), events, more);
    return offer(watcher, List.of(fragment), events.size());
  }

  private boolean offer(Watcher watcher, List<WatchMessage.Events> messages, int events) {
    if (!watcher.stream.sendQueue().offer(watcher.queue(), messages)) {
      return false;
    }
    counters.events.add(events);
    watcher.eventsSinceTick = true;
    return true;
  }

  /**
   * Splits a batch into fragments. Each fragment copies its part of the list, so that a queued
   * fragment does not pin events that were already sent.
   */
  private List<WatchMessage.Events> toFragments(
      Watcher watcher, List<EncodedEvent> events, long headerRevision, long publishedNanos) {
    long fragmentBytes = limits.fragmentBytes();
    if (!watcher.spec.fragment() || events.size() == 1 || totalBytes(events) < fragmentBytes) {
      return List.of(
          new WatchMessage.Events(watcher.id, headerRevision, events, false, publishedNanos));
    }
    List<WatchMessage.Events> fragments = new ArrayList<>();
    int first = 0;
    long bytes = 0;
    for (int i = 0; i < events.size(); i++) {
      long size = events.get(i).size();
      if (i > first && bytes + size >= fragmentBytes) {
        List<EncodedEvent> fragment = List.copyOf(events.subList(first, i));
        fragments.add(
            new WatchMessage.Events(watcher.id, headerRevision, fragment, true, publishedNanos));
        first = i;
        bytes = 0;
      }
      bytes += size;
    }
    List<EncodedEvent> lastFragment = List.copyOf(events.subList(first, events.size()));
    fragments.add(
        new WatchMessage.Events(watcher.id, headerRevision, lastFragment, false, publishedNanos));
    return fragments;
  }

  private static long totalBytes(List<EncodedEvent> events) {
    long sum = 0;
    for (EncodedEvent event : events) {
      sum += event.size();
    }
    return sum;
  }
}
