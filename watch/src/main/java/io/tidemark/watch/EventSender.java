package io.tidemark.watch;

import static com.google.common.base.Preconditions.checkState;

import io.tidemark.watch.model.EncodedEvent;
import io.tidemark.watch.model.WatchLimits;
import io.tidemark.watch.model.WatchMessage;
import java.util.ArrayList;
import java.util.List;

/**
 * Queues event batches on the send queues of their streams, splitting them into fragments if
 * requested. Confined to the dispatcher thread. Compare etcd's {@code sendFragments}.
 */
final class EventSender {
  /** The most that a response takes besides its events. */
  private static final int HEADER_BYTES = 64;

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
    long first = events.get(0).revision();
    long last = events.get(events.size() - 1).revision();
    checkState(
        first >= watcher.minRev(),
        "event revision is below the watcher's minRev: %s < %s",
        first,
        watcher.minRev());
    checkState(
        headerRevision >= last,
        "header revision is below the last event's revision: %s < %s",
        headerRevision,
        last);
    // Coalesced events do not form whole revisions.
    boolean perRevision =
        watcher.state == WatcherState.SYNCED
            || (watcher.wasSynced && !watcher.spec.options().coalesce());
    WatchMessage.Events batch =
        new WatchMessage.Events(
            watcher.id, headerRevision, events, false, publishedNanos, perRevision);
    List<WatchMessage.Events> messages =
        watcher.spec.fragment() && totalBytes(events) >= limits.fragmentBytes()
            ? batch.responses().stream()
                .flatMap(response -> toFragments(response).stream())
                .toList()
            : List.of(batch);
    boolean queued = offer(watcher, messages, events);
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
    return offer(watcher, List.of(fragment), events);
  }

  private boolean offer(
      Watcher watcher, List<WatchMessage.Events> messages, List<EncodedEvent> events) {
    if (!watcher.stream.sendQueue().offer(watcher.queue(), messages)) {
      return false;
    }
    long count = 0;
    for (int i = 0; i < events.size(); i++) {
      count += events.get(i).count();
    }
    counters.events.add(count);
    watcher.eventsSinceTick = true;
    return true;
  }

  /**
   * Splits a batch into fragments. Each fragment copies its part of the list, so that a queued
   * fragment does not pin events that were already sent.
   */
  private List<WatchMessage.Events> toFragments(WatchMessage.Events response) {
    List<EncodedEvent> events = response.events();
    List<WatchMessage.Events> fragments = new ArrayList<>();
    int first = 0;
    long bytes = HEADER_BYTES;
    for (int i = 0; i < events.size(); i++) {
      long size = events.get(i).size();
      if (i > first && bytes + size >= limits.fragmentBytes()) {
        fragments.add(fragment(response, first, i));
        first = i;
        bytes = HEADER_BYTES;
      }
      bytes += size;
    }
    fragments.add(fragment(response, first, events.size()));
    return fragments;
  }

  private static WatchMessage.Events fragment(WatchMessage.Events response, int first, int end) {
    return new WatchMessage.Events(
        response.watchId(),
        response.revision(),
        List.copyOf(response.events().subList(first, end)),
        end < response.events().size(),
        response.publishedNanos(),
        false);
  }

  private static long totalBytes(List<EncodedEvent> events) {
    long sum = HEADER_BYTES;
    for (EncodedEvent event : events) {
      sum += event.size();
    }
    return sum;
  }
}
