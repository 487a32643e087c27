package io.tidemark.member.maintenance;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.api.etcdserverpb.AlarmMember;
import io.tidemark.api.etcdserverpb.AlarmType;
import io.tidemark.api.etcdserverpb.Member;
import io.tidemark.api.tidemarkpb.MemberStatus;
import io.tidemark.api.tidemarkpb.MemberView;
import io.tidemark.statemachine.cluster.ActiveAlarms;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

final class QuotaAlarmMonitorTest {
  private static final AlarmMember RAISED = alarm(1, AlarmType.NOSPACE);
  private static final AlarmMember ACTIVATED = alarm(2, AlarmType.NOSPACE);
  private static final AlarmMember CORRUPT = alarm(3, AlarmType.CORRUPT);

  private final List<Long> disarmed = new ArrayList<>();
  private ActiveAlarms alarms =
      new ActiveAlarms(List.of(RAISED, ACTIVATED, CORRUPT), List.of(RAISED, CORRUPT));
  private List<MemberView> members = List.of();
  private final QuotaAlarmMonitor monitor =
      new QuotaAlarmMonitor(
          () -> alarms,
          () -> CompletableFuture.completedFuture(members),
          command ->
              CompletableFuture.completedFuture(
                  disarmed.add(command.toMessage().getAlarm().getMemberID())),
          Runnable::run);

  private static AlarmMember alarm(long member, AlarmType type) {
    return AlarmMember.newBuilder().setMemberID(member).setAlarm(type).build();
  }

  private static MemberView down(long id) {
    return MemberView.newBuilder().setMember(Member.newBuilder().setID(id)).build();
  }

  private static MemberView up(long id, long size, long quota) {
    return down(id).toBuilder()
        .setStatus(MemberStatus.newBuilder().setDbSizeInUse(size).setQuotaBytes(quota))
        .build();
  }

  private List<Long> check(MemberView... views) {
    members = List.of(views);
    disarmed.clear();
    assertTrue(monitor.tick());
    return disarmed;
  }

  @Test
  void disarmsOnlyWhatTheQuotaRaisedOnceEveryMemberIsClearlyBelowIt() {
    assertEquals(List.of(), check(up(1, 10, 100), up(2, 86, 100)));
    assertEquals(List.of(), check(up(1, 80, 1000), up(2, 80, 90)));
    assertEquals(List.of(1L), check(up(1, 84, 100), up(2, 84, -1)));

    alarms = new ActiveAlarms(List.of(ACTIVATED, CORRUPT), List.of(CORRUPT));
    assertFalse(monitor.tick());
  }

  @Test
  void judgesAMemberThatIsDownByItsLastQuota() {
    assertEquals(List.of(), check(up(1, 99, 100), up(2, 99, 1000), down(3)));
    assertEquals(List.of(), check(down(1), up(2, 99, 1000), down(3)));
    assertEquals(List.of(1L), check(down(1), up(2, 50, 1000), down(3)));
  }

  @Test
  void ignoresReadReplicas() {
    MemberView replica = up(2, 50, 10).toBuilder().setIsReadReplica(true).build();
    assertEquals(List.of(1L), check(up(1, 50, 100), replica));
  }

  @Test
  void waitsUntilTheWriteThatRaisedTheAlarmWouldFit() {
    assertEquals(List.of(), check(rejecting(up(1, 60, 100), 40)));
    assertEquals(List.of(1L), check(rejecting(up(1, 59, 100), 40), rejecting(up(2, 59, 100), 90)));
  }

  private static MemberView rejecting(MemberView member, long bytes) {
    return member.toBuilder()
        .setStatus(member.getStatus().toBuilder().setRejectedWriteBytes(bytes))
        .build();
  }
}
