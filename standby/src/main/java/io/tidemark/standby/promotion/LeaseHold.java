package io.tidemark.standby.promotion;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.time.Duration;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.OptionalLong;
import java.util.Set;

/**
 * Decides when a copied lease may expire after the promotion. A fenced etcd still renews leases, so
 * a client that has stayed there may believe that it holds a lock. The lease is therefore held
 * until the source has let it run out, or has been silent for its whole TTL. Thread-safe; has no
 * clock.
 */
final class LeaseHold {
  /** The leases that wait for a word of the source. Each is a lease of the store. */
  @GuardedBy("this")
  private final Set<Long> due = new LinkedHashSet<>();

  @GuardedBy("this")
  private final Set<Long> endedAtSource = new HashSet<>();

  @GuardedBy("this")
  private OptionalLong silentSinceNanos = OptionalLong.empty();

  synchronized boolean mayExpire(long id, long ttlMillis, long nowNanos) {
    boolean may =
        endedAtSource.remove(id)
            || (silentSinceNanos.isPresent()
                && Duration.ofNanos(nowNanos - silentSinceNanos.getAsLong()).toMillis()
                    >= ttlMillis);
    if (may) {
      due.remove(id);
    } else {
      due.add(id);
    }
    return may;
  }

  /** Returns the leases about which the source must be asked. */
  synchronized List<Long> takeDue() {
    List<Long> ids = List.copyOf(due);
    due.clear();
    return ids;
  }

  synchronized void onEndedAtSource(long id) {
    endedAtSource.add(id);
  }

  synchronized void onSourceResponded() {
    silentSinceNanos = OptionalLong.empty();
  }

  synchronized void onSourceSilent(long nowNanos) {
    if (silentSinceNanos.isEmpty()) {
      silentSinceNanos = OptionalLong.of(nowNanos);
    }
  }

  /** Forgets everything, because another leader looks at the source now. */
  synchronized void reset() {
    due.clear();
    endedAtSource.clear();
    silentSinceNanos = OptionalLong.empty();
  }
}
