package io.tidemark.tools.chaos.checker;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.checker.Violation;
import io.tidemark.tools.chaos.ChaosResult;
import io.tidemark.tools.chaos.JsonReport;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests that the checkers find the violation in each recording, and that the reports show it. */
class RecordingCheckerTest {
  @Test
  void validRecordingsHaveNoViolations() {
    assertEquals(List.of(), RecordingChecker.check(RecordingFixtures.VALID));
    assertEquals(List.of(), RecordingChecker.check(RecordingFixtures.COMPACTED));
    assertEquals(List.of(), RecordingChecker.check(RecordingFixtures.COMPACTED_FIRST));
  }

  @Test
  void invalidRecordingsHaveTheirViolations() {
    for (RecordingFixtures.InvalidRecording invalid : RecordingFixtures.INVALID) {
      assertEquals(
          invalid.kind(),
          RecordingChecker.check(invalid.runRecording()).get(0).kind(),
          invalid.name());
    }
  }

  @Test
  void reportsShowViolationWithContext() {
    RecordingFixtures.InvalidRecording invalid = RecordingFixtures.INVALID.get(0);
    List<Violation> violations = RecordingChecker.check(invalid.runRecording());
    ChaosResult result = ChaosResult.of(invalid.runRecording(), violations);

    String json = JsonReport.of(invalid.runRecording(), violations, result.passed(), result);
    assertTrue(json.contains("\"passed\": false"), json);
    assertTrue(json.contains("m0 delivered PUT"), json);
    assertTrue(json.contains("\"kind\": \"" + invalid.kind() + "\""), json);
  }

  @Test
  void summaryCountsEverything() {
    ChaosResult result = ChaosResult.of(RecordingFixtures.VALID, List.of());
    assertEquals(
        "PASSED: seed 7: 1 faults took effect, 0 had no effect, 0 not recovered in time; 7"
            + " operations (3 acknowledged writes, 1 indeterminate), 2 compare-and-swaps (1"
            + " succeeded), 1 watch streams, 1 lock holds, 1 leases, 2 membership changes (1 more"
            + " failed), 1 backups (1 more failed), revision 8; 0 violations",
        result.summary());
  }
}
