package io.tidemark.server.standby;

import io.tidemark.api.etcdserverpb.AlarmMember;
import io.tidemark.api.etcdserverpb.AlarmRequest;
import io.tidemark.api.etcdserverpb.AlarmType;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;

/**
 * A CORRUPT alarm on the source, which stops its writes, compactions and expiries, and survives its
 * restarts. Methods block.
 *
 * @param id the member ID in the alarm, from {@link #newId}
 */
record Fence(SourceConnection source, long id) {
  /** The first digits of an ID tell a fence from the alarm of a corrupt member. */
  private static final long MARK = 0xfe2ce0L;

  private static final int RANDOM_BITS = 40;

  /** Returns the ID for a new standby. Its cluster ID could be that of another standby too. */
  static long newId() {
    return (MARK << RANDOM_BITS) | ThreadLocalRandom.current().nextLong(1L << RANDOM_BITS);
  }

  static Fence of(LocalCluster local, SourceConnection source) {
    return new Fence(source, local.standby().row().getSource().getFenceId());
  }

  /**
   * Returns whether this fence is up.
   *
   * @throws StandbyException if that of another standby is
   */
  boolean isRaised() {
    List<AlarmMember> alarms = source.alarm(AlarmRequest.newBuilder().setAlarm(AlarmType.CORRUPT));
    for (AlarmMember alarm : alarms) {
      if (alarm.getMemberID() != id && alarm.getMemberID() >>> RANDOM_BITS == MARK) {
        throw new StandbyException(
            "another standby has fenced the source, and may have been promoted. Follow that one with a new standby; or, if it is gone, run `etcdctl alarm disarm` on the source");
      }
    }
    return alarms.stream().anyMatch(alarm -> alarm.getMemberID() == id);
  }

  void raise() {
    // In etcd 3.5, the first alarm of each type replaces the effect of the other. A later NOSPACE
    // would thus admit deletions again.
    if (source.status().getVersion().startsWith("3.5.")) {
      activate(AlarmType.NOSPACE);
    }
    activate(AlarmType.CORRUPT);
  }

  private void activate(AlarmType type) {
    var unused =
        source.alarm(
            AlarmRequest.newBuilder()
                .setAction(AlarmRequest.AlarmAction.ACTIVATE)
                .setAlarm(type)
                .setMemberID(id));
  }
}
