package io.tidemark.tools.chaos.checker;

import io.tidemark.api.mvccpb.KeyValue;
import io.tidemark.checker.Violation;
import io.tidemark.tools.process.TimeoutScale;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Compares the members' leases at the end of a run: every member has the same leases, with the same
 * granted TTL and expiry, and each lease has exactly the keys whose key-value pairs name it.
 */
final class LeaseStateChecker {
  /** How far members may disagree on when a lease expires. They all ask the leader. */
  private static final Duration MAX_CLOCK_LAG = TimeoutScale.scale(Duration.ofSeconds(2));

  private final List<MemberState> members;
  private final List<Violation> violations = new ArrayList<>();

  private LeaseStateChecker(List<MemberState> members) {
    this.members = members;
  }

  /** Returns all violations, or an empty list if the members agree. */
  static List<Violation> check(List<MemberState> members, List<MemberLeaseState> leases) {
    Map<Long, List<MemberLeaseState>> byId = new TreeMap<>();
    leases.forEach(lease -> byId.computeIfAbsent(lease.id(), id -> new ArrayList<>()).add(lease));
    LeaseStateChecker checker = new LeaseStateChecker(members);
    byId.values().forEach(checker::compare);
    for (MemberState member : members) {
      for (KeyValue kv : member.kvs()) {
        if (kv.getLease() != 0 && !byId.containsKey(kv.getLease())) {
          checker.report("m" + member.member() + " has a key without its lease: " + kv);
        }
      }
    }
    return checker.violations;
  }

  /** Compares the members' views of one lease. */
  private void compare(List<MemberLeaseState> copies) {
    if (copies.size() != members.size()) {
      report("only some members have the lease: " + copies);
    }
    if (copies.stream().map(MemberLeaseState::grantedTtlSeconds).distinct().count() > 1) {
      report("granted TTLs differ: " + copies);
    }
    if (copies.stream().anyMatch(one -> copies.stream().anyMatch(other -> outlives(one, other)))) {
      report("remaining TTLs differ: " + copies);
    }
    for (MemberLeaseState copy : copies) {
      String attached =
          MemberLeaseState.joinKeys(
              members.get(copy.member()).kvs().stream()
                  .filter(kv -> kv.getLease() == copy.id())
                  .map(KeyValue::getKey));
      if (!attached.equals(copy.keys())) {
        report(copy + " should have the keys [" + attached + "]");
      }
    }
  }

  /**
   * Returns whether the earliest possible expiry of {@code one} is more than {@link #MAX_CLOCK_LAG}
   * after the latest possible expiry of {@code other}.
   */
  private static boolean outlives(MemberLeaseState one, MemberLeaseState other) {
    Duration earliest = Duration.ofNanos(one.startNanos()).plusSeconds(one.remainingTtlSeconds());
    Duration latest =
        Duration.ofNanos(other.endNanos()).plusSeconds(other.remainingTtlSeconds() + 1);
    return earliest.minus(latest).compareTo(MAX_CLOCK_LAG) > 0;
  }

  private void report(String detail) {
    violations.add(new Violation(Violation.Kind.LEASES_DIFFER, detail));
  }
}
