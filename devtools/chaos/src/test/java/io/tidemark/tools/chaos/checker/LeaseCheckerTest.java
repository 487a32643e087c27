package io.tidemark.tools.chaos.checker;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
import io.tidemark.api.etcdserverpb.WatchCreateRequest;
import io.tidemark.api.etcdserverpb.WatchResponse;
import io.tidemark.api.mvccpb.Event;
import io.tidemark.api.mvccpb.KeyValue;
import io.tidemark.checker.Violation;
import io.tidemark.tools.chaos.load.LeaseLifetimeRecord;
import io.tidemark.tools.chaos.load.WatchRecording;
import io.tidemark.tools.chaos.nemesis.FaultKind;
import io.tidemark.tools.chaos.nemesis.FaultRecord;
import io.tidemark.tools.chaos.nemesis.ScheduledFault;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** Tests {@link LeaseChecker} with handwritten lease histories. Times are in seconds. */
class LeaseCheckerTest {
  private static final LeaseLifetimeRecord LEASE =
      new LeaseLifetimeRecord("life/1", 4, nanos(10), nanos(10), nanos(11), 0);

  private static final Duration MAX_EXPIRY_DELAY = Duration.ofSeconds(5);

  private static long nanos(double seconds) {
    return (long) (seconds * TimeUnit.SECONDS.toNanos(1));
  }

  /**
   * Returns a log in which the key is put at revision 2 and its deletion at revision 3 is observed
   * at the given time.
   */
  private static MergedEventLog expiredAt(double seconds) {
    ByteString key = ByteString.copyFromUtf8("life/1");
    Event put =
        Event.newBuilder()
            .setKv(
                KeyValue.newBuilder()
                    .setKey(key)
                    .setCreateRevision(2)
                    .setModRevision(2)
                    .setVersion(1))
            .build();
    Event delete =
        Event.newBuilder()
            .setType(Event.EventType.DELETE)
            .setKv(KeyValue.newBuilder().setKey(key).setModRevision(3))
            .build();
    WatchRecording.TimedResponse first =
        new WatchRecording.TimedResponse(
            nanos(9), WatchResponse.newBuilder().addEvents(put).build());
    WatchRecording.TimedResponse second =
        new WatchRecording.TimedResponse(
            nanos(seconds), WatchResponse.newBuilder().addEvents(delete).build());
    return MergedEventLog.of(
        List.of(
            new WatchRecording(
                0,
                WatchRecording.Purpose.EVENT_LOG,
                List.of(WatchCreateRequest.getDefaultInstance()),
                List.of(first, second),
                "",
                0)));
  }

  private static FaultRecord fault(double startSeconds, double recoveredSeconds) {
    return fault(FaultKind.PAUSE, startSeconds, recoveredSeconds);
  }

  private static FaultRecord fault(FaultKind kind, double startSeconds, double recoveredSeconds) {
    ScheduledFault scheduledFault =
        new ScheduledFault(1, kind, ScheduledFault.Role.LEADER, Duration.ofSeconds(1), 1);
    return new FaultRecord(
        scheduledFault,
        "m0",
        nanos(startSeconds),
        nanos(startSeconds + 1),
        nanos(recoveredSeconds),
        -1,
        "evidence");
  }

  private static List<Violation.Kind> check(
      MergedEventLog log, double endSeconds, FaultRecord... faults) {
    return LeaseChecker.check(
            log, List.of(LEASE), List.of(faults), nanos(endSeconds), MAX_EXPIRY_DELAY)
        .stream()
        .map(Violation::kind)
        .toList();
  }

  @Test
  void acceptsTimelyExpiry() {
    assertEquals(List.of(), check(expiredAt(14.1), 30));
    assertEquals(List.of(), check(expiredAt(19.9), 30));
  }

  @Test
  void detectsEarlyExpiry() {
    assertEquals(List.of(Violation.Kind.LEASE_EARLY), check(expiredAt(13.9), 30));
  }

  @Test
  void detectsEarlyKeepAliveRejection() {
    MergedEventLog log = expiredAt(14.1);
    LeaseLifetimeRecord denied =
        new LeaseLifetimeRecord("life/1", 4, nanos(10), nanos(10), nanos(11), nanos(13.9));
    assertEquals(
        List.of(Violation.Kind.LEASE_EARLY),
        LeaseChecker.check(log, List.of(denied), List.of(), nanos(30), MAX_EXPIRY_DELAY).stream()
            .map(Violation::kind)
            .toList());
    LeaseLifetimeRecord expired =
        new LeaseLifetimeRecord("life/1", 4, nanos(10), nanos(10), nanos(11), nanos(14));
    assertEquals(
        List.of(),
        LeaseChecker.check(log, List.of(expired), List.of(), nanos(30), MAX_EXPIRY_DELAY));
  }

  @Test
  void detectsEarlyExpiryDuringFault() {
    assertEquals(List.of(Violation.Kind.LEASE_EARLY), check(expiredAt(13.9), 30, fault(12, 20)));
  }

  @Test
  void countsFromTheResponseUnlessAFaultMayHaveHeldItUp() {
    List<LeaseLifetimeRecord> slow =
        List.of(new LeaseLifetimeRecord("life/1", 40, nanos(10), nanos(30), nanos(30), 0));
    for (FaultKind kind : List.of(FaultKind.DISK_STALL, FaultKind.PAUSE)) {
      List<FaultRecord> faults = List.of(fault(kind, 9, 31));
      assertEquals(
          kind == FaultKind.PAUSE ? 0 : 1,
          LeaseChecker.check(expiredAt(51), slow, faults, nanos(60), MAX_EXPIRY_DELAY).size());
    }
  }

  @Test
  void detectsANewLeaderThatGrantsLessThanTheTtl() {
    ScheduledFault kill = fault(FaultKind.KILL, 0, 0).scheduled();
    FaultRecord failover = new FaultRecord(kill, "m0", nanos(11), nanos(12), nanos(13), 900, "e");
    assertEquals(List.of(Violation.Kind.LEASE_EARLY), check(expiredAt(14.9), 30, failover));
    assertEquals(List.of(), check(expiredAt(15), 30, failover));
  }

  @Test
  void detectsLateExpiry() {
    assertEquals(List.of(Violation.Kind.LEASE_LATE), check(expiredAt(20.1), 30));
  }

  @Test
  void faultExtendsExpiryDeadline() {
    assertEquals(List.of(), check(expiredAt(28), 30, fault(14, 20)));
    assertEquals(List.of(Violation.Kind.LEASE_LATE), check(expiredAt(29.5), 30, fault(14, 20)));
    assertEquals(List.of(Violation.Kind.LEASE_LATE), check(expiredAt(28), 30, fault(2, 5)));
  }

  @Test
  void clockJumpDoesNotExtendExpiryDeadline() {
    FaultRecord jump = fault(FaultKind.CLOCK_JUMP, 14, 20);
    assertEquals(List.of(), check(expiredAt(19.9), 30, jump));
    assertEquals(List.of(Violation.Kind.LEASE_LATE), check(expiredAt(20.1), 30, jump));
  }

  @Test
  void detectsLeaseThatNeverExpires() {
    MergedEventLog emptyLog = MergedEventLog.of(List.of());
    assertEquals(List.of(Violation.Kind.LEASE_LATE), check(emptyLog, 30));
    assertEquals(List.of(), check(emptyLog, 19));
  }
}
