package io.tidemark.statemachine.alarm;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.tidemark.api.etcdserverpb.AlarmMember;
import io.tidemark.api.etcdserverpb.AlarmType;
import io.tidemark.mvcc.ReadView;
import io.tidemark.mvcc.model.SystemTable;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * The alarms that are raised, ascending by unsigned member id, then type. Immutable.
 *
 * <p>A row of the ALARM table has no value; its key is the member id and the number of the type, 8
 * and 4 bytes big-endian.
 */
public record ActiveAlarms(List<AlarmMember> all) {
  public static final ActiveAlarms NONE = new ActiveAlarms(List.of());

  public ActiveAlarms {
    all = List.copyOf(all);
  }

  /** Those of a view. */
  public static ActiveAlarms load(ReadView view) {
    List<AlarmMember> found = new ArrayList<>();
    view.tableScan(SystemTable.ALARM, (key, empty) -> found.add(decodeKey(key)));
    return new ActiveAlarms(found);
  }

  /** Whether a member has raised one of this type. */
  public boolean isActive(AlarmType type) {
    return all.stream().anyMatch(alarm -> alarm.getAlarm() == type);
  }

  /** Those of a type; NONE means all. */
  public List<AlarmMember> ofType(AlarmType type) {
    return type == AlarmType.NONE
        ? all
        : all.stream().filter(alarm -> alarm.getAlarm() == type).toList();
  }

  static ByteString encodeKey(AlarmMember alarm) {
    byte[] key = new byte[Long.BYTES + Integer.BYTES];
    ByteBuffer.wrap(key).putLong(alarm.getMemberID()).putInt(alarm.getAlarmValue());
    return UnsafeByteOperations.unsafeWrap(key);
  }

  private static AlarmMember decodeKey(ByteString key) {
    ByteBuffer bytes = key.asReadOnlyByteBuffer();
    return AlarmMember.newBuilder()
        .setMemberID(bytes.getLong())
        .setAlarmValue(bytes.getInt())
        .build();
  }
}
