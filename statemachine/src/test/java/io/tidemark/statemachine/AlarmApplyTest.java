package io.tidemark.statemachine;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.AlarmMember;
import io.tidemark.api.etcdserverpb.AlarmRequest;
import io.tidemark.api.etcdserverpb.AlarmRequest.AlarmAction;
import io.tidemark.api.etcdserverpb.AlarmResponse;
import io.tidemark.api.etcdserverpb.AlarmType;
import io.tidemark.api.etcdserverpb.DowngradeInfo;
import io.tidemark.api.etcdserverpb.RequestOp;
import io.tidemark.api.etcdserverpb.ResponseHeader;
import io.tidemark.api.etcdserverpb.TxnRequest;
import io.tidemark.api.logpb.HoldFeatureLevelRequest;
import io.tidemark.mvcc.ReadView;
import io.tidemark.statemachine.cluster.ActiveAlarms;
import io.tidemark.statemachine.command.Command;
import io.tidemark.statemachine.command.CommandResult;
import io.tidemark.statemachine.feature.ClusterVersion;
import io.tidemark.statemachine.feature.SupportedLevels;
import io.tidemark.statemachine.testing.TestRequests;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests activating, listing and deactivating alarms, and the commands that each alarm rejects. */
class AlarmApplyTest {
  private final StateMachineFixture fixture = new StateMachineFixture();

  @AfterEach
  void close() {
    fixture.close();
  }

  private static AlarmMember alarm(long member, AlarmType type) {
    return AlarmMember.newBuilder().setMemberID(member).setAlarm(type).build();
  }

  private List<AlarmMember> applyAlarm(AlarmAction action, long member, AlarmType type) {
    AlarmRequest request =
        AlarmRequest.newBuilder().setAction(action).setMemberID(member).setAlarm(type).build();
    CommandResult result = fixture.apply(Command.of(m -> m.setAlarm(request))).results().get(0);
    AlarmResponse response = StateMachineFixture.parse(result, AlarmResponse::parseFrom);
    assertEquals(
        ResponseHeader.newBuilder().setRevision(fixture.store().revision()).build(),
        response.getHeader());
    return response.getAlarmsList();
  }

  @Test
  void alarmCountsAsRaisedUnlessAClientHasActivatedIt() {
    AlarmMember first = alarm(1, AlarmType.NOSPACE);
    AlarmMember second = alarm(2, AlarmType.NOSPACE);
    fixture.apply(
        Command.of(m -> m.setRaiseAlarm(first)), Command.of(m -> m.setRaiseAlarm(second)));
    applyAlarm(AlarmAction.ACTIVATE, 2, AlarmType.NOSPACE);
    fixture.apply(Command.of(m -> m.setRaiseAlarm(second)));
    ActiveAlarms expected = new ActiveAlarms(List.of(first, second), List.of(first));
    assertEquals(expected, fixture.stateMachine().alarms());
    fixture.reopen();
    assertEquals(expected, fixture.stateMachine().alarms());
    applyAlarm(AlarmAction.DEACTIVATE, 1, AlarmType.NOSPACE);
    assertEquals(List.of(), fixture.stateMachine().alarms().raised());
  }

  @Test
  void alarmStaysActiveUntilDeactivated() {
    AlarmMember space = alarm(-1, AlarmType.NOSPACE);
    AlarmMember corrupt = alarm(2, AlarmType.CORRUPT);
    assertEquals(List.of(), applyAlarm(AlarmAction.GET, 0, AlarmType.NONE));
    assertEquals(List.of(), applyAlarm(AlarmAction.ACTIVATE, -1, AlarmType.NONE));
    assertEquals(List.of(space), applyAlarm(AlarmAction.ACTIVATE, -1, AlarmType.NOSPACE));
    assertEquals(List.of(space), applyAlarm(AlarmAction.ACTIVATE, -1, AlarmType.NOSPACE));
    assertEquals(List.of(corrupt), applyAlarm(AlarmAction.ACTIVATE, 2, AlarmType.CORRUPT));
    assertEquals(List.of(corrupt, space), applyAlarm(AlarmAction.GET, 7, AlarmType.NONE));
    assertEquals(List.of(space), applyAlarm(AlarmAction.GET, 0, AlarmType.NOSPACE));
    fixture.reopen();
    assertEquals(List.of(corrupt, space), fixture.stateMachine().alarms().all());
    assertEquals(List.of(), applyAlarm(AlarmAction.DEACTIVATE, 2, AlarmType.NOSPACE));
    assertEquals(List.of(space), applyAlarm(AlarmAction.DEACTIVATE, -1, AlarmType.NOSPACE));
    assertEquals(List.of(), applyAlarm(AlarmAction.DEACTIVATE, -1, AlarmType.NOSPACE));
    assertEquals(List.of(corrupt), fixture.stateMachine().alarms().all());
    fixture.reopen();
    assertEquals(List.of(corrupt), fixture.stateMachine().alarms().all());
    assertEquals(1, fixture.store().revision());
  }

  @Test
  void noSpaceAlarmRejectsPuts() {
    fixture.put("kept", "1");
    applyAlarm(AlarmAction.ACTIVATE, 9, AlarmType.NOSPACE);
    assertEquals(EtcdError.NO_SPACE, fixture.applyExpectingError(put()));
    assertEquals(EtcdError.NO_SPACE, fixture.applyExpectingError(txn(true, putOp())));
    assertEquals(
        EtcdError.NO_SPACE,
        fixture.applyExpectingError(txn(false, putOp())),
        "a put in the failure branch is rejected too");
    assertEquals(EtcdError.NO_SPACE, fixture.applyExpectingError(txn(true, nested(putOp()))));
    fixture.txn(txnRequest(true, nested(deleteOp("absent"))));
    assertEquals(1, fixture.txn(txnRequest(true, deleteOp("kept"))).getResponsesCount());
    assertEquals(3, fixture.store().revision());
    assertEquals(0, fixture.delete(TestRequests.delete("kept")).getDeleted());
    fixture.compact(3);
    applyAlarm(AlarmAction.DEACTIVATE, 9, AlarmType.NOSPACE);
    assertEquals(4, fixture.put("again", "1").getHeader().getRevision());
  }

  @Test
  void corruptAlarmRejectsAllKeyMutations() {
    fixture.put("kept", "1");
    applyAlarm(AlarmAction.ACTIVATE, 9, AlarmType.CORRUPT);
    applyAlarm(AlarmAction.ACTIVATE, 9, AlarmType.NOSPACE);
    assertEquals(EtcdError.CORRUPT, fixture.applyExpectingError(put()));
    assertEquals(EtcdError.CORRUPT, fixture.applyExpectingError(txn(true, deleteOp("kept"))));
    assertEquals(
        EtcdError.CORRUPT,
        fixture.applyExpectingError(Command.deleteRange(TestRequests.delete("kept"))));
    assertEquals(
        EtcdError.CORRUPT,
        fixture.applyExpectingError(Command.of(m -> m.setCompact(TestRequests.compact(2)))));
    applyAlarm(AlarmAction.DEACTIVATE, 9, AlarmType.CORRUPT);
    assertEquals(EtcdError.NO_SPACE, fixture.applyExpectingError(put()));
    assertEquals(1, fixture.delete(TestRequests.delete("kept")).getDeleted());
  }

  @Test
  void memberRaisesAlarmIdempotently() {
    AlarmMember mine = alarm(3, AlarmType.NOSPACE);
    fixture.apply(Command.of(m -> m.setRaiseAlarm(mine)), Command.of(m -> m.setRaiseAlarm(mine)));
    assertEquals(List.of(mine), fixture.stateMachine().alarms().all());
    assertEquals(EtcdError.NO_SPACE, fixture.applyExpectingError(put()));
  }

  @Test
  void unknownFieldsAreNotPartOfAnAlarm() throws Exception {
    AlarmMember alarm = alarm(3, AlarmType.NOSPACE);
    ByteString unknownField = ByteString.fromHex("f87f01");
    AlarmMember extended = alarm.toBuilder().mergeFrom(unknownField).build();
    fixture.apply(Command.of(m -> m.setRaiseAlarm(extended)));
    assertEquals(List.of(alarm), applyAlarm(AlarmAction.DEACTIVATE, 3, AlarmType.NOSPACE));
    assertEquals(List.of(), fixture.stateMachine().alarms().all());
  }

  @Test
  void alarmAppliesToLaterCommandsOfSameEntry() {
    AlarmRequest raise =
        AlarmRequest.newBuilder()
            .setAction(AlarmAction.ACTIVATE)
            .setMemberID(1)
            .setAlarm(AlarmType.NOSPACE)
            .build();
    List<CommandResult> results =
        fixture.apply(put(), Command.of(m -> m.setAlarm(raise)), put()).results();
    assertEquals(EtcdError.NO_SPACE, StateMachineFixture.error(results.get(2)));
    assertEquals(2, fixture.store().revision());
  }

  @Test
  void downgradeInfoSurvivesRestart() {
    DowngradeInfo info =
        DowngradeInfo.newBuilder().setEnabled(true).setTargetVersion("3.6.0").build();
    fixture.apply(
        Command.of(m ->
            m.setDowngrade(HoldFeatureLevelRequest.newBuilder().setLevel(1).setDowngrade(info))));
    fixture.reopen();
    try (ReadView view = fixture.store().view()) {
      assertEquals(info, ClusterVersion.load(view, SupportedLevels.IMPLEMENTED).downgrade());
    }
    fixture.apply(
        Command.of(m ->
            m.setDowngrade(
                HoldFeatureLevelRequest.newBuilder()
                    .setLevel(1)
                    .setDowngrade(DowngradeInfo.getDefaultInstance()))));
    try (ReadView view = fixture.store().view()) {
      assertEquals(
          DowngradeInfo.getDefaultInstance(),
          ClusterVersion.load(view, SupportedLevels.IMPLEMENTED).downgrade());
    }
  }

  private static Command put() {
    return Command.put(TestRequests.put("new", "1"));
  }

  private static Command txn(boolean success, RequestOp operation) {
    return Command.txn(txnRequest(success, operation));
  }

  private static TxnRequest txnRequest(boolean success, RequestOp operation) {
    TxnRequest.Builder txn = TxnRequest.newBuilder();
    return (success ? txn.addSuccess(operation) : txn.addFailure(operation)).build();
  }

  private static RequestOp putOp() {
    return TestRequests.op(TestRequests.put("new", "1"));
  }

  private static RequestOp deleteOp(String key) {
    return TestRequests.op(TestRequests.delete(key));
  }

  private static RequestOp nested(RequestOp operation) {
    return TestRequests.op(txnRequest(true, operation));
  }
}
