package io.tidemark.standby.promotion;

import io.tidemark.api.etcdserverpb.AlarmMember;
import io.tidemark.api.etcdserverpb.AlarmRequest;
import io.tidemark.api.etcdserverpb.AlarmType;
import io.tidemark.standby.cluster.SourceConnection;
import io.tidemark.standby.cluster.SourceMember;
import io.tidemark.statemachine.cluster.FenceAlarm;
import java.util.List;
import java.util.OptionalLong;

/**
 * The CORRUPT alarms with which this standby stops the writes, compactions and expiries of its
 * source. They survive the source's restarts. Methods block.
 */
record Fence(SourceConnection source) {
  /**
   * The source at one moment.
   *
   * @param isRaised whether the fence of the attempt is among the alarms
   * @param admission what became of a write, which is tried only if that fence is raised
   * @param hasVoid whether a fence of an earlier attempt is up
   * @param isForeign whether a fence of another standby is up
   * @param revision the source's revision after that write
   */
  record Report(
      boolean isRaised,
      SourceMember.Admission admission,
      boolean hasVoid,
      boolean isForeign,
      long revision) {
    /** In etcd 3.5, an alarm of another type can end the effect of a fence that is still listed. */
    boolean holds() {
      return isRaised && admission != SourceMember.Admission.ADMITTED;
    }
  }

  Report inspect(long attempt) {
    long revision = source.revision(); // the member now has all alarms
    List<AlarmMember> alarms = source.member().state().alarms();
    boolean isRaised = alarms.contains(alarm(attempt));
    return new Report(
        isRaised,
        isRaised ? source.member().probeWrite() : SourceMember.Admission.ADMITTED,
        alarms.stream().anyMatch(alarm -> isVoid(alarm, attempt)),
        alarms.stream().anyMatch(alarm -> FenceAlarm.isFence(alarm) && attemptOf(alarm).isEmpty()),
        isRaised ? source.revision() : revision);
  }

  void raise(long attempt) {
    source.member().alarm(AlarmRequest.AlarmAction.ACTIVATE, alarm(attempt));
  }

  /** Lowers a fence that has no effect, because only a new alarm takes effect in etcd 3.5. */
  void lower(long attempt) {
    source.member().alarm(AlarmRequest.AlarmAction.DEACTIVATE, alarm(attempt));
  }

  /** Lifts the fences of all attempts before one that this member has applied. */
  void liftBefore(long attempt) {
    var unused = source.revision();
    for (AlarmMember alarm : source.member().state().alarms()) {
      if (isVoid(alarm, attempt)) {
        source.member().alarm(AlarmRequest.AlarmAction.DEACTIVATE, alarm);
      }
    }
  }

  private boolean isVoid(AlarmMember alarm, long attempt) {
    return attemptOf(alarm).orElse(attempt) < attempt;
  }

  private OptionalLong attemptOf(AlarmMember alarm) {
    return FenceAlarm.attempt(alarm, firstId());
  }

  private AlarmMember alarm(long attempt) {
    return AlarmMember.newBuilder()
        .setMemberID(FenceAlarm.id(firstId() + attempt))
        .setAlarm(AlarmType.CORRUPT)
        .build();
  }

  private long firstId() {
    return source.local().progress().source().getFenceId();
  }
}
