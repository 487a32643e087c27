package io.tidemark.statemachine.cluster;

import io.tidemark.api.etcdserverpb.AlarmMember;
import io.tidemark.api.etcdserverpb.AlarmType;
import java.util.OptionalLong;

/**
 * Recognizes a fence: the CORRUPT alarm with which a standby stops its source. The first digits of
 * the member ID tell a fence from the alarm of a corrupt member. The other digits are a random
 * number of the standby, plus the number of its attempt to promote. Stateless.
 */
public final class FenceAlarm {
  private static final long MARK = 0xfe2ce0L;
  private static final int NUMBER_BITS = 40;
  private static final long NUMBER_MASK = (1L << NUMBER_BITS) - 1;

  /** A fence that is further from a standby's first ID belongs to another standby. */
  private static final long MAX_ATTEMPTS = 1 << 20;

  private FenceAlarm() {}

  /** Returns the member ID of a fence with the last digits of {@code number}. */
  public static long id(long number) {
    return (MARK << NUMBER_BITS) | (number & NUMBER_MASK);
  }

  public static boolean isFence(AlarmMember alarm) {
    return alarm.getAlarm() == AlarmType.CORRUPT && alarm.getMemberID() >>> NUMBER_BITS == MARK;
  }

  /** Returns the attempt that has raised an alarm, if that was one of the standby with this ID. */
  public static OptionalLong attempt(AlarmMember alarm, long firstId) {
    long attempt = (alarm.getMemberID() - firstId) & NUMBER_MASK;
    return alarm.getMemberID() >>> NUMBER_BITS == MARK && attempt < MAX_ATTEMPTS
        ? OptionalLong.of(attempt)
        : OptionalLong.empty();
  }
}
