package io.tidemark.server.standby;

import io.tidemark.api.etcdserverpb.AlarmMember;
import io.tidemark.api.etcdserverpb.AlarmRequest;
import io.tidemark.api.etcdserverpb.AlarmType;
import java.util.List;

/**
 * A CORRUPT alarm on the source, which stops its writes, compactions and expiries, and survives its
 * restarts. Methods block.
 *
 * @param owner the member ID in the alarm: the standby's cluster ID, which tells it from other
 *     alarms
 */
record Fence(SourceConnection source, long owner) {
  /**
   * Returns whether the fence is up.
   *
   * @throws StandbyException if the source has another CORRUPT alarm
   */
  boolean isRaised() {
    List<AlarmMember> alarms = source.alarm(request(AlarmRequest.AlarmAction.GET).setMemberID(0));
    for (AlarmMember alarm : alarms) {
      if (alarm.getMemberID() != owner) {
        throw new StandbyException(
            "the source has a CORRUPT alarm for %x: that member is corrupt, or the standby with that cluster ID has been promoted. If neither is so, run `etcdctl alarm disarm` on the source"
                .formatted(alarm.getMemberID()));
      }
    }
    return !alarms.isEmpty();
  }

  void raise() {
    var unused = source.alarm(request(AlarmRequest.AlarmAction.ACTIVATE));
  }

  private AlarmRequest.Builder request(AlarmRequest.AlarmAction action) {
    return AlarmRequest.newBuilder()
        .setAction(action)
        .setAlarm(AlarmType.CORRUPT)
        .setMemberID(owner);
  }
}
