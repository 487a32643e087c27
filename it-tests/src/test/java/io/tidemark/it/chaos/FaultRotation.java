package io.tidemark.it.chaos;

import static io.tidemark.it.nemesis.FaultKind.BLACKOUT;
import static io.tidemark.it.nemesis.FaultKind.BLOCK_INBOUND;
import static io.tidemark.it.nemesis.FaultKind.BLOCK_OUTBOUND;
import static io.tidemark.it.nemesis.FaultKind.BRIDGE;
import static io.tidemark.it.nemesis.FaultKind.CLOCK_JUMP;
import static io.tidemark.it.nemesis.FaultKind.CORRUPT_LOG;
import static io.tidemark.it.nemesis.FaultKind.DELAY;
import static io.tidemark.it.nemesis.FaultKind.DISK_STALL;
import static io.tidemark.it.nemesis.FaultKind.FSYNC_ERROR;
import static io.tidemark.it.nemesis.FaultKind.INSTALL;
import static io.tidemark.it.nemesis.FaultKind.ISOLATE;
import static io.tidemark.it.nemesis.FaultKind.KILL;
import static io.tidemark.it.nemesis.FaultKind.LOSS;
import static io.tidemark.it.nemesis.FaultKind.MISSING_FILES;
import static io.tidemark.it.nemesis.FaultKind.ONE_WAY;
import static io.tidemark.it.nemesis.FaultKind.PAUSE;
import static io.tidemark.it.nemesis.FaultKind.POWER_LOSS;
import static io.tidemark.it.nemesis.FaultKind.POWER_OUTAGE;
import static io.tidemark.it.nemesis.FaultKind.REPLACE;
import static io.tidemark.it.nemesis.FaultKind.ROLLING_RESTART;
import static io.tidemark.it.nemesis.FaultKind.SLOW_DISK;
import static io.tidemark.it.nemesis.FaultKind.SPLIT;
import static io.tidemark.it.nemesis.FaultKind.TORN_TAIL;

import io.tidemark.it.nemesis.FaultKind;
import java.util.List;

/**
 * The faults that the gate injects for one seed. Consecutive seeds take turns, and together cover
 * every kind that needs no root.
 *
 * @param members the size of the cluster
 * @param kinds each is injected once
 */
record FaultRotation(int members, List<FaultKind> kinds) {
  /** Each turn has a snapshot install or a power loss. */
  private static final List<FaultRotation> TURNS =
      List.of(
          new FaultRotation(
              3, List.of(POWER_OUTAGE, KILL, REPLACE, BLOCK_INBOUND, SLOW_DISK, MISSING_FILES)),
          new FaultRotation(
              3, List.of(INSTALL, BLACKOUT, PAUSE, BLOCK_OUTBOUND, CLOCK_JUMP, CORRUPT_LOG)),
          new FaultRotation(5, List.of(POWER_LOSS, SPLIT, BRIDGE, DELAY, LOSS)),
          new FaultRotation(
              3,
              List.of(
                  INSTALL, ONE_WAY, ROLLING_RESTART, ISOLATE, FSYNC_ERROR, DISK_STALL, TORN_TAIL)));

  static FaultRotation of(long seed) {
    return TURNS.get(Math.floorMod(seed, TURNS.size()));
  }
}
