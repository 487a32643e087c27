package io.tidemark.it.chaos;

import io.tidemark.it.support.ResourceIntensive;
import io.tidemark.tools.chaos.ChaosConfig;
import io.tidemark.tools.chaos.nemesis.FaultKind;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * {@code scripts/chaos} as a test: faults are injected under transactions, watches, locks, leases
 * and compactions, and the recorded history must pass every checker. {@code -Dit.seed=N} replays
 * the faults of a run. The initial members size their thread pools for 16 processors.
 */
@ResourceIntensive
class ChaosIT {
  /** A longer think time, because the default test run shares the CPU with other tests. */
  private static final Duration LIGHT_LOAD_THINK_TIME = Duration.ofMillis(80);

  /**
   * A sample of process, network, clock, disk and membership faults. The tests tagged {@code long}
   * inject every kind.
   */
  private static final List<FaultKind> COMMON_FAULTS =
      List.of(
          FaultKind.KILL,
          FaultKind.PAUSE,
          FaultKind.ONE_WAY,
          FaultKind.CLOCK_JUMP,
          FaultKind.POWER_OUTAGE,
          FaultKind.TORN_TAIL,
          FaultKind.INSTALL,
          FaultKind.REPLACE);

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  Path directory;

  @Test
  @Tag("chaos")
  @Timeout(value = 8, unit = TimeUnit.MINUTES)
  void commonFaultsWithAFixedSeed() throws IOException {
    ChaosTestRunner.run(
        Long.getLong("it.seed", 1), 3, COMMON_FAULTS, LIGHT_LOAD_THINK_TIME, directory);
  }

  @ParameterizedTest(name = "{0} members")
  @ValueSource(ints = {3, 5})
  @Tag("long")
  @Timeout(value = 60, unit = TimeUnit.MINUTES)
  void historyPassesCheckersUnderAllFaults(int members) throws IOException {
    List<FaultKind> all = List.of(FaultKind.values());
    ChaosTestRunner.run(
        ChaosTestRunner.newSeed(), members, all, ChaosConfig.FULL_LOAD_THINK_TIME, directory);
  }

  @Test
  @Tag("long")
  @Timeout(value = 20, unit = TimeUnit.MINUTES)
  void historyPassesCheckersWhileDisksAreWiped() throws IOException {
    List<FaultKind> faults = new ArrayList<>(Collections.nCopies(6, FaultKind.WIPE));
    faults.addAll(List.of(FaultKind.KILL, FaultKind.SPLIT, FaultKind.BLACKOUT));
    ChaosTestRunner.run(
        ChaosTestRunner.newSeed(), 3, faults, ChaosConfig.FULL_LOAD_THINK_TIME, directory);
  }

  @Test
  @Tag("long")
  @Timeout(value = 20, unit = TimeUnit.MINUTES)
  void historyPassesCheckersWithADistantReadReplica() throws IOException {
    ChaosTestRunner.runWithReadReplica(
        ChaosTestRunner.newSeed(),
        List.of(
            FaultKind.KILL,
            FaultKind.PAUSE,
            FaultKind.ISOLATE,
            FaultKind.ONE_WAY,
            FaultKind.INSTALL,
            FaultKind.BLACKOUT),
        directory);
  }
}
