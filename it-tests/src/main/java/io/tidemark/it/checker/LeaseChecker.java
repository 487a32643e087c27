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
  private static final Duration LATE_MAX = TimeoutScale.stretch(Duration.ofSeconds(1 + 3 + 2));

  private final Map<String, Long> goneAt = new HashMap<>();
  private final List<FaultRecord> excuses;
  private final long endedNanos;
  private final Duration lateMax;

  private LeaseChecker(
      MergedEventLog account, List<FaultRecord> faults, long endedNanos, Duration lateMax) {
    this.lateMax = lateMax;
    this.excuses =
        faults.stream().filter(fault -> fault.step().kind() != FaultKind.CLOCK_JUMP).toList();
    this.endedNanos = endedNanos;
    for (Event event : account.log().events()) {
      if (event.getType() == Event.EventType.DELETE) {
        Long told = account.firstTold().get(event.getKv().getModRevision());
        if (told != null) {
          goneAt.putIfAbsent(event.getKv().getKey().toStringUtf8(), told);
        }
      }
    }
  }

  /** Everything that is wrong. Keys of leases are used once. */
  public static List<Violation> check(
      MergedEventLog account,
      List<LeaseLifetimeRecord> leases,
      List<FaultRecord> faults,
      long endedNanos) {
    return check(account, leases, faults, endedNanos, LATE_MAX);
  }

  /** The same with another bound for being late. */
  static List<Violation> check(
      MergedEventLog account,
      List<LeaseLifetimeRecord> leases,
      List<FaultRecord> faults,
      long endedNanos,
      Duration lateMax) {
    LeaseChecker checker = new LeaseChecker(account, faults, endedNanos, lateMax);
    List<Violation> violations = new ArrayList<>();
    leases.forEach(lease -> checker.judge(lease, violations));
    return violations;
  }

  private void judge(LeaseLifetimeRecord lease, List<Violation> violations) {
    long ttl = Duration.ofSeconds(lease.ttlSeconds()).toNanos();
    long gone = goneAt.getOrDefault(lease.key(), endedNanos);
    boolean ended = goneAt.containsKey(lease.key());
    if (ended && gone - lease.answeredSentNanos() < ttl) {
      violations.add(
          new Violation(
              Violation.Kind.LEASE_EARLY,
              lease
                  + " ended "
                  + Duration.ofNanos(gone - lease.answeredSentNanos())
                  + " after its last answered renewal was sent"));
    }
    if (lease.deniedNanos() != 0 && lease.deniedNanos() - lease.answeredSentNanos() < ttl) {
      violations.add(
          new Violation(
              Violation.Kind.LEASE_EARLY,
              lease
                  + " was denied "
                  + Duration.ofNanos(lease.deniedNanos() - lease.answeredSentNanos())
                  + " after its last answered renewal was sent"));
    }
    long due = lease.lastTryNanos() + ttl;
    for (FaultRecord fault : excuses) {
      long ready = fault.readyNanos() == 0 ? Long.MAX_VALUE / 2 : fault.readyNanos();
      if (fault.beganNanos() <= due + lateMax.toNanos() && ready >= lease.lastTryNanos()) {
        due = Math.max(due, ready + ttl);
      }
    }
    if (gone - due > lateMax.toNanos()) {
      violations.add(
          new Violation(
              Violation.Kind.LEASE_LATE,
              lease
                  + (ended ? " ended " : " was there still ")
                  + Duration.ofNanos(gone - due)
                  + " after it was due"));
    }
  }
}
