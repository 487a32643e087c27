package io.tidemark.watch.index;

import io.tidemark.mvcc.model.HashedKey;
import io.tidemark.watch.model.EncodedEvent;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Coalesces the events of consecutive revisions. For each key it keeps the newest event and the
 * newest delete, so a client still learns that a key was deleted before it was created again. The
 * result has the same effect on a client's copy of the keys as all the events, and so has each
 * suffix of it. Not thread-safe.
 */
final class NewestEvents {
  private final Set<EncodedEvent> events = new LinkedHashSet<>();
  private final Map<HashedKey, EncodedEvent> puts = new HashMap<>();
  private final Map<HashedKey, EncodedEvent> deletes = new HashMap<>();

  /** Returns about the bytes that adding the events of the next revision would remove. */
  long supersededBytes(List<EncodedEvent> later) {
    long bytes = 0;
    for (EncodedEvent event : later) {
      HashedKey key = new HashedKey(event.key());
      bytes += size(puts.get(key)) + (event.isDelete() ? size(deletes.get(key)) : 0);
    }
    return bytes;
  }

  /** Adds the events of the next revision, and returns the bytes of those that it supersedes. */
  long add(List<EncodedEvent> later) {
    long bytes = 0;
    for (EncodedEvent event : later) {
      HashedKey key = new HashedKey(event.key());
      bytes += remove(event.isDelete() ? puts.remove(key) : puts.put(key, event));
      bytes += event.isDelete() ? remove(deletes.put(key, event)) : 0;
      events.add(event);
    }
    return bytes;
  }

  private long remove(@Nullable EncodedEvent event) {
    events.remove(event);
    return size(event);
  }

  private static long size(@Nullable EncodedEvent event) {
    return event == null ? 0 : event.size();
  }

  /** Returns the events that are kept, in revision order. */
  List<EncodedEvent> events() {
    return List.copyOf(events);
  }
}
