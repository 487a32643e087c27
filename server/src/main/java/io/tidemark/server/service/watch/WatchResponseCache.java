package io.tidemark.server.service.watch;

import io.tidemark.server.rpc.CompositeMessage;
import io.tidemark.watch.model.EncodedEvent;
import io.tidemark.watch.model.WatchMessage;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Caches the last encoded watch response of one event loop. Streams that receive the same events in
 * succession, as the watchers of one range do, share a response whose bytes are assembled once.
 *
 * <p>Confined to that event loop. Retains the last event batch until {@link WatchSendScheduler} has
 * served all calls that are waiting to send.
 */
final class WatchResponseCache {
  private final WatchResponseEncoder encoder;
  private WatchMessage.@Nullable Events lastEvents;
  private long lastTerm;
  private @Nullable CompositeMessage lastResponse;
  private boolean shared;

  WatchResponseCache(WatchResponseEncoder encoder) {
    this.encoder = encoder;
  }

  CompositeMessage encode(WatchMessage message) {
    return message instanceof WatchMessage.Events batch
        ? encodeEvents(batch)
        : encoder.encode(message);
  }

  /** Drops the cached response, once no call that could share it is waiting to send. */
  void clear() {
    lastEvents = null;
    lastResponse = null;
  }

  private CompositeMessage encodeEvents(WatchMessage.Events batch) {
    CompositeMessage response = lastResponse;
    long term = encoder.term();
    if (response == null || lastEvents == null || term != lastTerm || !isSame(lastEvents, batch)) {
      response = encoder.encode(batch);
      shared = false;
      lastEvents = batch;
      lastTerm = term;
    } else if (!shared) {
      response = CompositeMessage.of(response.toByteString());
      shared = true;
    }
    lastResponse = response;
    return response;
  }

  /** Compares events by identity, which suffices because each event is encoded only once. */
  private static boolean isSame(WatchMessage.Events a, WatchMessage.Events b) {
    return a.watchId() == b.watchId()
        && a.revision() == b.revision()
        && a.fragment() == b.fragment()
        && isSame(a.events(), b.events());
  }

  @SuppressWarnings("ReferenceEquality")
  private static boolean isSame(List<EncodedEvent> a, List<EncodedEvent> b) {
    int size = a.size();
    if (size != b.size()) {
      return false;
    }
    for (int i = 0; i < size; i++) {
      if (a.get(i) != b.get(i)) {
        return false;
      }
    }
    return true;
  }
}
