package io.tidemark.watch.index;

import io.tidemark.mvcc.model.RevisionBatch;
import java.lang.ref.WeakReference;
import java.util.concurrent.atomic.AtomicReferenceArray;
import org.jspecify.annotations.Nullable;

/**
 * Lets several dispatchers share the encoded events of recent revisions. The cache holds them
 * weakly, so it keeps nothing alive that a memory limit would have to count. A dispatcher that
 * arrives after a garbage collection, or far behind the others, encodes the events again.
 * Thread-safe.
 */
public final class RevisionEventsCache {
  private static final int SLOTS = 1024;

  private final AtomicReferenceArray<@Nullable WeakReference<RevisionEvents>> slots =
      new AtomicReferenceArray<>(SLOTS);

  /** Returns the events of a batch, creating them unless another caller already has. */
  public RevisionEvents get(RevisionBatch batch) {
    int slot = (int) (batch.revision() % SLOTS);
    while (true) {
      WeakReference<RevisionEvents> reference = slots.get(slot);
      RevisionEvents cached = reference == null ? null : reference.get();
      if (cached != null && cached.revision() == batch.revision()) {
        return cached;
      }
      RevisionEvents created = new RevisionEvents(batch);
      if (slots.compareAndSet(slot, reference, new WeakReference<>(created))) {
        return created;
      }
    }
  }
}
