package io.tidemark.standby.copy;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.api.logpb.StandbyCommand;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class CatchUpPolicyTest {
  private static final long MIB = 1 << 20;

  private final CatchUpPolicy policy = new CatchUpPolicy(32 * MIB);

  private static StandbyCommand.Source.Builder source(long revision, long bytes) {
    return StandbyCommand.Source.newBuilder().setRevision(revision).setSizeInUse(bytes);
  }

  /** The standby is at revision 100, at which the source had 1,000 MiB. */
  private static CatchUpPolicy.Tail tail(int lastEvents, long recentBytes) {
    return new CatchUpPolicy.Tail(100, lastEvents, recentBytes, source(100, 1000 * MIB).build());
  }

  @ParameterizedTest(name = "{0}")
  @CsvSource({
    "a failover,                        5000, 2000,   1010, false",
    "a few large values,                40,   100,    1040, true",
    "many small values,                 70000, 50,    1005, true",
    "a compaction has hidden the growth, 5000, 10000, 500,  true",
    "nothing is missing,                0,    1000000, 2000, false"
  })
  void etcdIsAskedForASnapshotIfAWatchWouldCostItMuch(
      String name, long missed, long recentBytes, long mebibytes, boolean loads) {
    StandbyCommand.Source.Builder now = source(100 + missed, mebibytes * MIB);
    assertEquals(
        loads, policy.next(tail(1, recentBytes), now.build()) instanceof CatchUpPolicy.Load, name);
    assertEquals(
        new CatchUpPolicy.Watch(100),
        policy.next(tail(1, recentBytes), now.setTimeline("tidemark").build()));
  }

  @Test
  void aLargeRevisionIsNotAskedForAgain() {
    assertEquals(
        new CatchUpPolicy.Watch(101),
        policy.next(tail(RevisionBatcher.BATCH_EVENTS, 30), source(100, 0).build()));
  }

  @Test
  void aWatchFromBeforeASnapshotDoesNotCauseAnother() {
    StandbyCommand.Source now = source(101, 1000 * MIB).build();
    assertEquals(new CatchUpPolicy.Load("the store is incomplete"), policy.next(null, now));
    policy.onWatchBroken("too large", false);
    assertEquals(new CatchUpPolicy.Watch(100), policy.next(tail(1, 1), now));
    policy.onWatchBroken("compacted", false);
    assertEquals(new CatchUpPolicy.Load("compacted"), policy.next(tail(1, 1), now));
  }
}
