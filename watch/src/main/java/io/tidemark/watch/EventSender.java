package io.tidemark.watch;

import io.tidemark.watch.model.EncodedEvent;
import io.tidemark.watch.model.WatchLimits;
import io.tidemark.watch.model.WatchMessage;
import io.tidemark.watch.runtime.WatchInvariants;
import java.util.ArrayList;
import java.util.List;

/** Hands lists of events to streams. Thread: dispatcher. */
final class EventSender {
  private final long fragmentBytes;
  private final WatchCounters counters;

  EventSender(WatchLimits limits, WatchCounters counters) {
    this.fragmentBytes = limits.fragmentBytes();
    this.counters = counters;
  }

  /**
   * Queues one list for a watcher, whose cursor the caller moves.
   *
   * @param headerRevision last revision that the list covers
   * @return false when the stream's queue is full; then nothing was queued
   */
  boolean trySend(Watcher watcher, List<EncodedEvent> events, long headerRevision) {
    EncodedEvent last = events.get(events.size() - 1);
    WatchInvariants.checkAtLeast(events.get(0).revision(), watcher.minRev(), "I2: event too old");
    WatchInvariants.checkAtLeast(headerRevision, last.revision(), "I6: header behind its events");
    return offer(watcher, toFragments(watcher, events, headerRevision), events.size());
  }

  /**
   * Queues one fragment of the revision that the watcher is streaming.
   *
   * @param more whether another fragment follows
   * @return false when the stream's queue is full; then nothing was queued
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

  /** Each piece is a list of its own, so that those sent don't stay for the sake of the others. */
  private List<WatchMessage.Events> toFragments(
      Watcher watcher, List<EncodedEvent> events, long headerRevision) {
    if (!watcher.spec.fragment() || events.size() == 1 || totalBytes(events) < fragmentBytes) {
      return List.of(new WatchMessage.Events(watcher.id, headerRevision, events, false));
    }
    List<WatchMessage.Events> fragments = new ArrayList<>();
    int first = 0;
    long bytes = 0;
    for (int i = 0; i < events.size(); i++) {
      long size = events.get(i).size();
      if (i > first && bytes + size >= fragmentBytes) {
        List<EncodedEvent> fragment = List.copyOf(events.subList(first, i));
        fragments.add(new WatchMessage.Events(watcher.id, headerRevision, fragment, true));
        first = i;
        bytes = 0;
      }
      bytes += size;
    }
    List<EncodedEvent> rest = List.copyOf(events.subList(first, events.size()));
    fragments.add(new WatchMessage.Events(watcher.id, headerRevision, rest, false));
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
