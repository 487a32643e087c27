package io.tidemark.tools.chaos.checker;

import io.tidemark.api.mvccpb.Event;
import io.tidemark.checker.Violation;
import io.tidemark.tools.chaos.load.LeaseLifetimeRecord;
import io.tidemark.tools.chaos.nemesis.FaultKind;
import io.tidemark.tools.chaos.nemesis.FaultRecord;
import io.tidemark.tools.process.TimeoutScale;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Checks that leases expire neither early nor late.
 *
 * <p>A lease must not expire, or be reported as not found, less than one TTL after its last
 * acknowledged keep-alive was sent. It must expire within a bounded delay after its deadline. If a
 * fault overlaps that period, the TTL counts from when all members were ready again, because a
 * keep-alive may have been queued in a member. Clock jumps do not extend the deadline, because
 * lease expiry must not depend on the wall clock.
 */
final class LeaseChecker {
  /**
   * How late a lease may expire: the interval at which the leader writes its elapsed lease time to
   * the Raft log (1 s), plus one election (3 s) and a margin (2 s).
   */
  private static final Duration MAX_EXPIRY_DELAY =
      TimeoutScale.scale(Duration.ofSeconds(1 + 3 + 2));

  private final Map<String, Long> deletedAtNanos = new HashMap<>();
  private final List<FaultRecord> delayingFaults;
  private final long endNanos;
  private final Duration maxExpiryDelay;

  private LeaseChecker(
      MergedEventLog mergedLog, List<FaultRecord> faults, long endNanos, Duration maxExpiryDelay) {
    this.maxExpiryDelay = maxExpiryDelay;
    this.delayingFaults =
        faults.stream().filter(fault -> fault.scheduled().kind() != FaultKind.CLOCK_JUMP).toList();
    this.endNanos = endNanos;
    for (Event event : mergedLog.log().events()) {
      if (event.getType() == Event.EventType.DELETE) {
        Long seenNanos = mergedLog.firstSeenNanos().get(event.getKv().getModRevision());
        if (seenNanos != null) {
          deletedAtNanos.putIfAbsent(event.getKv().getKey().toStringUtf8(), seenNanos);
        }
      }
    }
  }

  /** Returns all lease expiry violations. Each lease must have a unique key. */
  static List<Violation> check(
      MergedEventLog mergedLog,
      List<LeaseLifetimeRecord> leases,
      List<FaultRecord> faults,
      long endNanos) {
    return check(mergedLog, leases, faults, endNanos, MAX_EXPIRY_DELAY);
  }

  /**
   * Returns all lease expiry violations, allowing a lease to expire {@code maxExpiryDelay} late.
   */
  static List<Violation> check(
      MergedEventLog mergedLog,
      List<LeaseLifetimeRecord> leases,
      List<FaultRecord> faults,
      long endNanos,
      Duration maxExpiryDelay) {
    LeaseChecker checker = new LeaseChecker(mergedLog, faults, endNanos, maxExpiryDelay);
    List<Violation> violations = new ArrayList<>();
    leases.forEach(lease -> checker.checkLease(lease, violations));
    return violations;
  }

  private void checkLease(LeaseLifetimeRecord lease, List<Violation> violations) {
    long ttl = Duration.ofSeconds(lease.ttlSeconds()).toNanos();
    long deletedNanos = deletedAtNanos.getOrDefault(lease.key(), endNanos);
    boolean expired = deletedAtNanos.containsKey(lease.key());
    if (expired && deletedNanos - lease.lastRenewalSentNanos() < ttl) {
      violations.add(
          new Violation(
              Violation.Kind.LEASE_EARLY,
              lease
                  + " expired "
                  + Duration.ofNanos(deletedNanos - lease.lastRenewalSentNanos())
                  + " after its last acknowledged keep-alive was sent"));
    }
    if (lease.notFoundNanos() != 0 && lease.notFoundNanos() - lease.lastRenewalSentNanos() < ttl) {
      violations.add(
          new Violation(
              Violation.Kind.LEASE_EARLY,
              lease
                  + " was reported as not found "
                  + Duration.ofNanos(lease.notFoundNanos() - lease.lastRenewalSentNanos())
                  + " after its last acknowledged keep-alive was sent"));
    }
    long dueNanos = lease.lastAttemptNanos() + ttl;
    for (FaultRecord fault : delayingFaults) {
      long ready = fault.readyNanos() == 0 ? Long.MAX_VALUE / 2 : fault.readyNanos();
      if (fault.startNanos() <= dueNanos + maxExpiryDelay.toNanos()
          && ready >= lease.lastAttemptNanos()) {
        dueNanos = Math.max(dueNanos, ready + ttl);
      }
    }
    if (deletedNanos - dueNanos > maxExpiryDelay.toNanos()) {
      violations.add(
          new Violation(
              Violation.Kind.LEASE_LATE,
              lease
                  + (expired ? " expired " : " still existed ")
                  + Duration.ofNanos(deletedNanos - dueNanos)
                  + " after its deadline"));
    }
  }
}
