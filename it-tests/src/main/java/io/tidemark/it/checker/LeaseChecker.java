package io.tidemark.it.checker;

import io.tidemark.api.mvccpb.Event;
import io.tidemark.checker.Violation;
import io.tidemark.it.load.LeaseLifetimeRecord;
import io.tidemark.it.nemesis.FaultKind;
import io.tidemark.it.nemesis.FaultRecord;
import io.tidemark.it.process.TimeoutScale;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Judges leases: none ends, or is denied, before its time to live has passed since its last
 * answered renewal was sent; none much later than that, unless a fault was on meanwhile: then its
 * time counts from when all members were ready again, as a renewal may have waited in one of them.
 * A wall clock that jumps is no such fault: nothing of a lease may depend on it.
 */
public final class LeaseChecker {
  /** The clock's interval in the log, an election, and two seconds. */
  private static final Duration MAX_EXPIRY_DELAY =
      TimeoutScale.scale(Duration.ofSeconds(1 + 3 + 2));

  private final Map<String, Long> deletedAtNanos = new HashMap<>();
  private final List<FaultRecord> delayingFaults;
  private final long endedNanos;
  private final Duration maxExpiryDelay;

  private LeaseChecker(
      MergedEventLog mergedLog,
      List<FaultRecord> faults,
      long endedNanos,
      Duration maxExpiryDelay) {
    this.maxExpiryDelay = maxExpiryDelay;
    this.delayingFaults =
        faults.stream().filter(fault -> fault.scheduled().kind() != FaultKind.CLOCK_JUMP).toList();
    this.endedNanos = endedNanos;
    for (Event event : mergedLog.log().events()) {
      if (event.getType() == Event.EventType.DELETE) {
        Long seenNanos = mergedLog.firstSeenNanos().get(event.getKv().getModRevision());
        if (seenNanos != null) {
          deletedAtNanos.putIfAbsent(event.getKv().getKey().toStringUtf8(), seenNanos);
        }
      }
    }
  }

  /** Everything that is wrong. Keys of leases are used once. */
  public static List<Violation> check(
      MergedEventLog mergedLog,
      List<LeaseLifetimeRecord> leases,
      List<FaultRecord> faults,
      long endedNanos) {
    return check(mergedLog, leases, faults, endedNanos, MAX_EXPIRY_DELAY);
  }

  /** The same with another bound for being late. */
  static List<Violation> check(
      MergedEventLog mergedLog,
      List<LeaseLifetimeRecord> leases,
      List<FaultRecord> faults,
      long endedNanos,
      Duration maxExpiryDelay) {
    LeaseChecker checker = new LeaseChecker(mergedLog, faults, endedNanos, maxExpiryDelay);
    List<Violation> violations = new ArrayList<>();
    leases.forEach(lease -> checker.checkLease(lease, violations));
    return violations;
  }

  private void checkLease(LeaseLifetimeRecord lease, List<Violation> violations) {
    long ttl = Duration.ofSeconds(lease.ttlSeconds()).toNanos();
    long deletedNanos = deletedAtNanos.getOrDefault(lease.key(), endedNanos);
    boolean expired = deletedAtNanos.containsKey(lease.key());
    if (expired && deletedNanos - lease.lastRenewalSentNanos() < ttl) {
      violations.add(
          new Violation(
              Violation.Kind.LEASE_EARLY,
              lease
                  + " ended "
                  + Duration.ofNanos(deletedNanos - lease.lastRenewalSentNanos())
                  + " after its last answered renewal was sent"));
    }
    if (lease.deniedNanos() != 0 && lease.deniedNanos() - lease.lastRenewalSentNanos() < ttl) {
      violations.add(
          new Violation(
              Violation.Kind.LEASE_EARLY,
              lease
                  + " was denied "
                  + Duration.ofNanos(lease.deniedNanos() - lease.lastRenewalSentNanos())
                  + " after its last answered renewal was sent"));
    }
    long dueNanos = lease.lastTryNanos() + ttl;
    for (FaultRecord fault : delayingFaults) {
      long ready = fault.readyNanos() == 0 ? Long.MAX_VALUE / 2 : fault.readyNanos();
      if (fault.startNanos() <= dueNanos + maxExpiryDelay.toNanos()
          && ready >= lease.lastTryNanos()) {
        dueNanos = Math.max(dueNanos, ready + ttl);
      }
    }
    if (deletedNanos - dueNanos > maxExpiryDelay.toNanos()) {
      violations.add(
          new Violation(
              Violation.Kind.LEASE_LATE,
              lease
                  + (expired ? " ended " : " was there still ")
                  + Duration.ofNanos(deletedNanos - dueNanos)
                  + " after it was due"));
    }
  }
}
