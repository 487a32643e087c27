package io.tidemark.watch.index;

import com.google.protobuf.ByteString;
import io.tidemark.mvcc.model.KeyComparator;
import io.tidemark.watch.model.EncodedEvent;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Coalesces the events of consecutive revisions. For each key it keeps the newest event and the
 * newest delete, so a client still learns that a key was deleted before it was created again. The
 * result has the same effect on a client's copy of the keys as all the events. Not thread-safe.
 */
public final class NewestEvents {
  private final ArrayDeque<EncodedEvent> events = new ArrayDeque<>();

  /** The oldest event that is kept for each key. */
  private final Map<Key, EncodedEvent> oldest = new HashMap<>();

  private long bytes;

  /** Comparable, so that a hash map stays fast if a client chooses keys with equal hash codes. */
  private record Key(ByteString bytes) implements Comparable<Key> {
    @Override
    public int compareTo(Key other) {
      return KeyComparator.compare(bytes, other.bytes);
    }
  }

  /**
   * Adds the events that precede those added so far.
   *
   * @param maxBytes the limit on the result; the first batch that is added may exceed it
   * @return false if the result would grow beyond the limit. It is then unchanged, and this method
   *     must not be called again
   */
  public boolean tryPrepend(List<EncodedEvent> earlier, long maxBytes) {
    int sizeBefore = events.size();
    for (int i = earlier.size() - 1; i >= 0; i--) {
      EncodedEvent event = earlier.get(i);
      Key key = new Key(event.key());
      EncodedEvent later = oldest.get(key);
      // A concatenation also has events of other keys.
      if (later == null || event.count() > 1 || (event.isDelete() && !later.isDelete())) {
        oldest.put(key, event);
        events.addFirst(event);
        bytes += event.size();
      }
    }
    boolean fits = bytes <= maxBytes || sizeBefore == 0 || events.size() == sizeBefore;
    while (!fits && events.size() > sizeBefore) {
      bytes -= events.removeFirst().size();
    }
    return fits;
  }

  /** Returns the events that are kept, in revision order. */
  public List<EncodedEvent> events() {
    return List.copyOf(events);
  }
}
