package io.tidemark.it.chaos;

import io.tidemark.it.chaosrun.ChaosPlan;
import io.tidemark.it.nemesis.FaultKind;
import io.tidemark.it.support.CommitSeed;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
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
 * the faults of a run.
 */
class ChaosIT {
  /** The gate shares its cores with other tests. */
  private static final Duration LIGHT_LOAD = Duration.ofMillis(80);

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  Path directory;

  @Test
  @Tag("chaos")
  @Timeout(value = 8, unit = TimeUnit.MINUTES)
  void faultsOfThisCommit() throws IOException {
    long seed = CommitSeed.get();
    FaultRotation turn = FaultRotation.of(seed);
    CheckedChaosRun.run(seed, turn.members(), turn.kinds(), LIGHT_LOAD, directory);
  }

  @ParameterizedTest(name = "{0} members")
  @ValueSource(ints = {3, 5})
  @Tag("long")
  @Timeout(value = 20, unit = TimeUnit.MINUTES)
  void everyFaultWithAFreshSeed(int members) throws IOException {
    List<FaultKind> all = List.of(FaultKind.values());
    CheckedChaosRun.run(CheckedChaosRun.freshSeed(), members, all, ChaosPlan.FULL_LOAD, directory);
  }
}
