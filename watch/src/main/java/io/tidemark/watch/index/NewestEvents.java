package io.tidemark.watch.index;

import com.google.protobuf.ByteString;
import io.tidemark.mvcc.model.KeyComparator;
import io.tidemark.watch.model.EncodedEvent;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * The newest event of each key among the events of consecutive revisions, in revision order. It has
 * the same effect on a client's copy of the keys as all those events. Immutable, so watchers that
 * are equally far behind share one instance.
 */
public final class NewestEvents {
  public static final NewestEvents EMPTY = new NewestEvents(List.of(), List.of(), 0);

  /** The heap overhead of an event, and that of the view of its key. */
  private static final int OVERHEAD_BYTES = 120;

  private final List<EncodedEvent> events;
  private final List<Key> keys;
  private final long bytes;

  /** Comparable, so that a hash map stays fast if a client chooses keys with equal hash codes. */
  private record Key(ByteString bytes) implements Comparable<Key> {
    @Override
    public int compareTo(Key other) {
      return KeyComparator.compare(bytes, other.bytes);
    }
  }

  private NewestEvents(List<EncodedEvent> events, List<Key> keys, long bytes) {
    this.events = events;
    this.keys = keys;
    this.bytes = bytes;
  }

  /** Returns the result of appending the events of the following revisions. */
  NewestEvents plus(List<EncodedEvent> later) {
    if (later.isEmpty()) {
      return this;
    }
    Map<Key, EncodedEvent> newest = new LinkedHashMap<>();
    for (EncodedEvent event : later) {
      Key key = new Key(event.key());
      newest.remove(key); // moves the key to the end
      newest.put(key, event);
    }
    List<EncodedEvent> mergedEvents = new ArrayList<>();
    List<Key> mergedKeys = new ArrayList<>();
    for (int i = 0; i < keys.size(); i++) {
      if (!newest.containsKey(keys.get(i))) {
        mergedEvents.add(events.get(i));
        mergedKeys.add(keys.get(i));
      }
    }
    mergedEvents.addAll(newest.values());
    mergedKeys.addAll(newest.keySet());
    return new NewestEvents(
        List.copyOf(mergedEvents),
        List.copyOf(mergedKeys),
        mergedEvents.stream().mapToLong(EncodedEvent::size).sum());
  }

  public List<EncodedEvent> events() {
    return events;
  }

  /** Returns the bytes that the events take in a response. */
  public long bytes() {
    return bytes;
  }

  public long heapBytes() {
    return bytes + (long) OVERHEAD_BYTES * events.size();
  }
}
