package io.tidemark.tools.chaos.checker;

import io.tidemark.api.mvccpb.Event;
import io.tidemark.checker.EventLog;
import io.tidemark.checker.Violation;
import io.tidemark.tools.chaos.load.LockHoldRecord;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Checks that a lock provides mutual exclusion.
 *
 * <p>In revision order: when a client acquires the lock, its key must be in the wait queue, all
 * older keys must have been deleted, and no other client may hold the lock. In real time: the
 * deletion of a holder's key must not be observed before the holder releases the lock. Runs in O(n
 * log n).
 */
final class LockChecker {
  /** The revisions during which a client's lock key existed; {@code deleted} is exclusive. */
  private record KeyLifetime(long created, long deleted) {}

  private final Map<String, NavigableMap<Long, KeyLifetime>> byKey = new HashMap<>();

  /**
   * Maps a lock key's create revision to the revision by which that key and all older ones had been
   * deleted, which is the earliest at which the next waiter may acquire the lock.
   */
  private final NavigableMap<Long, Long> deletedByRevision = new TreeMap<>();

  private LockChecker(EventLog log, String prefix) {
    Map<String, Long> open = new HashMap<>();
    for (Event event : log.events()) {
      String key = event.getKv().getKey().toStringUtf8();
      if (key.startsWith(prefix)) {
        long revision = event.getKv().getModRevision();
        if (event.getType() == Event.EventType.PUT) {
          open.putIfAbsent(key, revision);
        } else {
          Long created = open.remove(key);
          addLifetime(key, created == null ? 0 : created, revision);
        }
      }
    }
    open.forEach((key, created) -> addLifetime(key, created, Long.MAX_VALUE));
    long maxDeleted = 0;
    for (Map.Entry<Long, Long> entry : deletedByRevision.entrySet()) {
      maxDeleted = Math.max(maxDeleted, entry.getValue());
      entry.setValue(maxDeleted);
    }
  }

  private void addLifetime(String key, long created, long deleted) {
    byKey
        .computeIfAbsent(key, k -> new TreeMap<>())
        .put(created, new KeyLifetime(created, deleted));
    deletedByRevision.merge(created, deleted, Math::max);
  }

  /** Returns all mutual exclusion violations of the lock whose keys start with {@code prefix}. */
  static List<Violation> check(
      MergedEventLog mergedLog, String prefix, List<LockHoldRecord> holds) {
    LockChecker checker = new LockChecker(mergedLog.log(), prefix);
    List<Violation> violations = new ArrayList<>();
    long releasedRevision = 0;
    for (LockHoldRecord lockHoldRecord :
        holds.stream().sorted(Comparator.comparingLong(LockHoldRecord::fromRevision)).toList()) {
      Optional<KeyLifetime> lifetime = checker.lifetimeOf(lockHoldRecord);
      if (lifetime.isEmpty()) {
        violations.add(
            violation(lockHoldRecord + " acquired the lock without a key in the wait queue"));
        continue;
      }
      Map.Entry<Long, Long> before = checker.deletedByRevision.lowerEntry(lifetime.get().created());
      if (before != null && before.getValue() > lockHoldRecord.fromRevision()) {
        violations.add(
            violation(lockHoldRecord + " acquired the lock before all older keys were deleted"));
      }
      if (lockHoldRecord.fromRevision() < releasedRevision) {
        violations.add(
            violation(
                lockHoldRecord
                    + " acquired the lock while another client held it until revision "
                    + releasedRevision));
      }
      Long deletionSeenNanos = mergedLog.firstSeenNanos().get(lifetime.get().deleted());
      if (deletionSeenNanos != null && deletionSeenNanos - lockHoldRecord.endNanos() < 0) {
        violations.add(
            violation(
                lockHoldRecord
                    + " lost its key at revision "
                    + lifetime.get().deleted()
                    + " while holding the lock"));
      }
      releasedRevision = Math.max(releasedRevision, lifetime.get().deleted());
    }
    return violations;
  }

  private Optional<KeyLifetime> lifetimeOf(LockHoldRecord lockHoldRecord) {
    NavigableMap<Long, KeyLifetime> lifetimes = byKey.get(lockHoldRecord.key());
    Map.Entry<Long, KeyLifetime> entry =
        lifetimes == null ? null : lifetimes.floorEntry(lockHoldRecord.fromRevision());
    return entry == null || entry.getValue().deleted() <= lockHoldRecord.fromRevision()
        ? Optional.empty()
        : Optional.of(entry.getValue());
  }

  private static Violation violation(String detail) {
    return new Violation(Violation.Kind.TWO_HOLDERS, detail);
  }
}
