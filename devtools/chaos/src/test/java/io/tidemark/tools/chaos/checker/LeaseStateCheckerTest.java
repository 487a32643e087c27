package io.tidemark.tools.chaos.checker;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
import io.tidemark.api.mvccpb.KeyValue;
import io.tidemark.checker.Violation;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

/**
 * Tests {@link LeaseStateChecker} with two members that both have the keys a and b attached to
 * lease 7.
 */
class LeaseStateCheckerTest {
  private static final List<MemberState> MEMBERS = List.of(member(0), member(1));
  private static final MemberLeaseState FIRST = lease(0, 7, 600, 500, "a b", 0);
  private static final MemberLeaseState SECOND = lease(1, 7, 600, 500, "a b", 0);

  private static MemberState member(int member) {
    return new MemberState(member, 3, 0, "", "", List.of(leased("a"), leased("b")));
  }

  private static KeyValue leased(String key) {
    return KeyValue.newBuilder().setKey(ByteString.copyFromUtf8(key)).setLease(7).build();
  }

  private static MemberLeaseState lease(
      int member, long id, long granted, long remaining, String keys, long readAtSeconds) {
    long nanos = Duration.ofSeconds(readAtSeconds).toNanos();
    return new MemberLeaseState(member, id, granted, remaining, keys, nanos, nanos);
  }

  private static List<Violation.Kind> check(MemberLeaseState... leases) {
    return LeaseStateChecker.check(MEMBERS, List.of(leases)).stream()
        .map(Violation::kind)
        .distinct()
        .toList();
  }

  private static void assertViolation(MemberLeaseState... leases) {
    assertEquals(List.of(Violation.Kind.LEASES_DIFFER), check(leases));
  }

  @Test
  void acceptsEqualLeasesWheneverTheyAreRead() {
    assertEquals(List.of(), check(FIRST, SECOND));
    assertEquals(List.of(), check(FIRST, lease(1, 7, 600, 499, "a b", 0)));
    assertEquals(List.of(), check(FIRST, lease(1, 7, 600, 440, "a b", 60)));
  }

  @Test
  void memberMissedAGrant() {
    assertViolation(FIRST);
  }

  @Test
  void memberMissedARevoke() {
    assertViolation(FIRST, SECOND, lease(1, 8, 600, 500, "", 0));
  }

  @Test
  void memberMissedARenewal() {
    assertViolation(FIRST, lease(1, 7, 600, 440, "a b", 0));
    assertViolation(lease(0, 7, 600, 440, "a b", 0), SECOND);
  }

  @Test
  void grantedTtlsDiffer() {
    assertViolation(FIRST, lease(1, 7, 601, 500, "a b", 0));
  }

  @Test
  void leaseLacksAKey() {
    assertViolation(FIRST, lease(1, 7, 600, 500, "a", 0));
  }

  @Test
  void leaseKeepsADetachedKeyOnAllMembers() {
    assertViolation(lease(0, 7, 600, 500, "a b c", 0), lease(1, 7, 600, 500, "a b c", 0));
  }

  @Test
  void keysOutliveTheirLeaseOnAllMembers() {
    assertViolation();
  }
}
