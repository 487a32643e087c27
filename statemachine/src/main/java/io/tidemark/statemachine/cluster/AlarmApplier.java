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
      case ACTIVATE -> activate(toAlarmMember(request), false);
      case DEACTIVATE -> deactivate(toAlarmMember(request));
      case UNRECOGNIZED -> List.of();
    };
  }

  /** Activates an alarm for a member, unless it is already active. */
  public void raise(AlarmMember alarm) {
    if (!activeAlarms.all().contains(alarm)) {
      activate(alarm, true);
    }
  }

  /** Returns the alarm, or an empty list for type {@code NONE}. */
  private List<AlarmMember> activate(AlarmMember alarm, boolean raised) {
    if (alarm.getAlarm() == AlarmType.NONE) {
      return List.of();
    }
    txn.tablePut(
        SystemTable.ALARM,
        ActiveAlarms.encodeKey(alarm),
        raised ? ActiveAlarms.RAISED : ByteString.EMPTY);
    update(alarm, true, raised);
    return List.of(alarm);
  }

  private void update(AlarmMember alarm, boolean active, boolean raised) {
    List<AlarmMember> all = new ArrayList<>(activeAlarms.all());
    List<AlarmMember> byMembers = new ArrayList<>(activeAlarms.raised());
    all.remove(alarm);
    byMembers.remove(alarm);
    if (active) {
      all.add(alarm);
      all.sort(ORDER);
    }
    if (raised) {
      byMembers.add(alarm);
      byMembers.sort(ORDER);
    }
    activeAlarms = new ActiveAlarms(all, byMembers);
  }

  private List<AlarmMember> deactivate(AlarmMember alarm) {
    if (!activeAlarms.all().contains(alarm)) {
      return List.of();
    }
    txn.tableDelete(SystemTable.ALARM, ActiveAlarms.encodeKey(alarm));
    update(alarm, false, false);
    return List.of(alarm);
  }

  private static AlarmMember toAlarmMember(AlarmRequest request) {
    return AlarmMember.newBuilder()
        .setMemberID(request.getMemberID())
        .setAlarmValue(request.getAlarmValue())
        .build();
  }
}
