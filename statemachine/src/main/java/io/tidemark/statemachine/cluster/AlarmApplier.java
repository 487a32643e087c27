package io.tidemark.statemachine.cluster;

import com.google.protobuf.ByteString;
import io.tidemark.api.etcdserverpb.AlarmMember;
import io.tidemark.api.etcdserverpb.AlarmRequest;
import io.tidemark.api.etcdserverpb.AlarmType;
import io.tidemark.mvcc.WriteTxn;
import io.tidemark.mvcc.model.SystemTable;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/**
 * Applies the alarm commands of one log entry. Confined to the apply thread. Compare etcd's {@code
 * AlarmStore}.
 */
public final class AlarmApplier {
  private static final Comparator<AlarmMember> ORDER =
      Comparator.comparing(AlarmMember::getMemberID, Long::compareUnsigned)
          .thenComparingInt(AlarmMember::getAlarmValue);

  private final WriteTxn txn;
  private ActiveAlarms activeAlarms;

  public AlarmApplier(WriteTxn txn, ActiveAlarms activeAlarms) {
    this.txn = txn;
    this.activeAlarms = activeAlarms;
  }

  /** Returns the active alarms after the commands applied so far. */
  public ActiveAlarms alarms() {
    return activeAlarms;
  }

  /**
   * Applies a request and returns the alarms for its response: the matching alarms for GET, or the
   * alarm that was activated or deactivated.
   */
  public List<AlarmMember> apply(AlarmRequest request) {
    return switch (request.getAction()) {
      case GET -> activeAlarms.ofType(request.getAlarm());
      case ACTIVATE -> activate(toAlarmMember(request));
      case DEACTIVATE -> deactivate(toAlarmMember(request));
      case UNRECOGNIZED -> List.of();
    };
  }

  /**
   * Activates an alarm unless it is already active. Returns that alarm, or an empty list for type
   * {@code NONE}.
   */
  public List<AlarmMember> activate(AlarmMember alarm) {
    if (alarm.getAlarm() == AlarmType.NONE) {
      return List.of();
    }
    if (!activeAlarms.all().contains(alarm)) {
      txn.tablePut(SystemTable.ALARM, ActiveAlarms.encodeKey(alarm), ByteString.EMPTY);
      List<AlarmMember> updated = new ArrayList<>(activeAlarms.all());
      updated.add(alarm);
      updated.sort(ORDER);
      activeAlarms = new ActiveAlarms(updated);
    }
    return List.of(alarm);
  }

  private List<AlarmMember> deactivate(AlarmMember alarm) {
    if (!activeAlarms.all().contains(alarm)) {
      return List.of();
    }
    txn.tableDelete(SystemTable.ALARM, ActiveAlarms.encodeKey(alarm));
    activeAlarms =
        new ActiveAlarms(
            activeAlarms.all().stream().filter(raised -> !raised.equals(alarm)).toList());
    return List.of(alarm);
  }

  private static AlarmMember toAlarmMember(AlarmRequest request) {
    return AlarmMember.newBuilder()
        .setMemberID(request.getMemberID())
        .setAlarmValue(request.getAlarmValue())
        .build();
  }
}
