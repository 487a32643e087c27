package io.tidemark.statemachine.cluster;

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
 * The active alarms, sorted by unsigned member ID and then by type. Immutable.
 *
 * <p>Each alarm is a row of the ALARM table. The key is the member ID (8 bytes) followed by the
 * alarm type (4 bytes), big-endian. The value is empty if a client has activated the alarm.
 *
 * @param raised those that a member has raised, and no client has activated
 */
public record ActiveAlarms(List<AlarmMember> all, List<AlarmMember> raised) {
  static final ByteString RAISED = ByteString.copyFrom(new byte[] {1});

  public static final ActiveAlarms NONE = new ActiveAlarms(List.of(), List.of());

  public ActiveAlarms {
    all = List.copyOf(all);
    raised = List.copyOf(raised);
  }

  /** Loads the alarms from a view of the store. */
  public static ActiveAlarms load(ReadView view) {
    List<AlarmMember> found = new ArrayList<>();
    List<AlarmMember> raised = new ArrayList<>();
    view.tableScan(
        SystemTable.ALARM,
        (key, value) -> {
          found.add(decodeKey(key));
          if (value.equals(RAISED)) {
            raised.add(decodeKey(key));
          }
        });
    return new ActiveAlarms(found, raised);
  }

  /** Returns whether an alarm of this type is active for any member. */
  public boolean isActive(AlarmType type) {
    return all.stream().anyMatch(alarm -> alarm.getAlarm() == type);
  }

  /** Returns whether a standby of this cluster has fenced it. */
  public boolean isFenced() {
    return !all.isEmpty() && all.stream().anyMatch(FenceAlarm::isFence);
  }

  /** Returns the alarms of the given type, or all alarms for {@code NONE}. */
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
