package io.tidemark.tools.chaos.checker;

import io.tidemark.api.mvccpb.Event;
import io.tidemark.checker.Violation;
import io.tidemark.tools.chaos.load.LeaseLifetimeRecord;
import io.tidemark.tools.chaos.nemesis.FaultKind;
import io.tidemark.tools.chaos.nemesis.FaultRecord;
import io.tidemark.tools.process.TimeoutScale;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Checks that leases expire neither early nor late.
 *
 * <p>A lease must not expire, or be reported as not found, less than one TTL after the response to
 * its last keep-alive. A new leader must grant it the full TTL, unless it may have a checkpoint. It
 * must expire within a bounded delay after its deadline. If a fault overlaps that period, the TTL
 * counts from when all members were ready again, because a keep-alive may have been queued in a
 * member. Clock jumps do not extend the deadline, because lease expiry must not depend on the wall
 * clock.
 */
final class LeaseChecker {
  /**
   * How late a lease may expire: one election that no fault has caused (3 s), the TTL and the
   * election timeout that its winner grants (6 s), and a margin (2 s).
   */
  private static final Duration MAX_EXPIRY_DELAY =
      TimeoutScale.scale(Duration.ofSeconds(3 + 6 + 2));

  /** The time that a response may take on a busy machine, beyond what the leader allows for. */
  private static final Duration MAX_RESPONSE_DELAY = TimeoutScale.scale(Duration.ofMillis(500));

  /** Other faults can hold up a response that has been sent. */
  private static final Set<FaultKind> PROMPT_FAULTS =
      EnumSet.of(FaultKind.KILL, FaultKind.SLOW_DISK, FaultKind.DISK_STALL, FaultKind.DISK_FULL);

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
    long promisedNanos = startNanos(lease, ttl) + ttl;
    if (expired) {
      checkNotEarly(lease + " expired ", promisedNanos - deletedNanos, violations);
    }
    if (lease.notFoundNanos() != 0) {
      checkNotEarly(lease + " was not found ", promisedNanos - lease.notFoundNanos(), violations);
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

  /** Returns the latest time from which the lease is known to have had its full TTL. */
  private long startNanos(LeaseLifetimeRecord lease, long ttl) {
    long sent = lease.lastRenewalSentNanos();
    long byResponse = Math.max(sent, lease.lastResponseNanos() - MAX_RESPONSE_DELAY.toNanos());
    long byElection = sent;
    for (FaultRecord fault : delayingFaults) {
      long start = fault.startNanos();
      boolean during = fault.readyNanos() == 0 || fault.readyNanos() >= sent;
      if (during
          && start <= lease.lastResponseNanos()
          && !PROMPT_FAULTS.contains(fault.scheduled().kind())) {
        byResponse = sent;
      }
      // A checkpoint has no effect within half of the TTL.
      long elected = start + Duration.ofMillis(fault.failoverMillis()).toNanos();
      if (fault.failoverMillis() >= 0 && start < sent + ttl / 2 && elected < sent + ttl) {
        byElection = Math.max(byElection, start);
      }
    }
    return Math.max(byResponse, byElection);
  }

  private static void checkNotEarly(String what, long earlyNanos, List<Violation> violations) {
    if (earlyNanos > 0) {
      violations.add(
          new Violation(
              Violation.Kind.LEASE_EARLY, what + Duration.ofNanos(earlyNanos) + " early"));
    }
  }
}
