package io.tidemark.it.chaos;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.it.nemesis.FaultKind;
import java.util.EnumSet;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A new kind of fault must join the gate's rotation. */
class FaultRotationTest {
  @ParameterizedTest
  @ValueSource(longs = {-2, 0, 1_001})
  void fourConsecutiveCommitsCoverEveryKindThatNeedsNoRoot(long first) {
    EnumSet<FaultKind> covered = EnumSet.noneOf(FaultKind.class);
    for (long seed = first; seed < first + 4; seed++) {
      covered.addAll(FaultRotation.of(seed).kinds());
    }
    assertEquals(EnumSet.of(FaultKind.DISK_FULL), EnumSet.complementOf(covered));
  }
}
