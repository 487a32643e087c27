package io.tidemark.tools.chaos.checker;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.checker.Violation;
import io.tidemark.tools.chaos.ChaosResult;
import io.tidemark.tools.chaos.report.JsonReport;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests that a recording and its violations survive a round trip through a file, and that the
 * reports show the violations.
 */
class RecordingFileTest {
  @TempDir Path directory;

  @Test
  void roundTripsThroughFile() throws IOException {
    Path file = directory.resolve("history.jsonl.gz");
    RecordingFile.write(file, RecordingFixtures.VALID);
    assertEquals(RecordingFixtures.VALID, RecordingFile.read(file));
  }

  @Test
  void validRecordingsHaveNoViolations() {
    assertEquals(List.of(), RecordingChecker.check(RecordingFixtures.VALID));
    assertEquals(List.of(), RecordingChecker.check(RecordingFixtures.COMPACTED));
    assertEquals(List.of(), RecordingChecker.check(RecordingFixtures.COMPACTED_FIRST));
  }

  @Test
  void violationsSurviveRoundTrip() throws IOException {
    Path file = directory.resolve("history.jsonl.gz");
    for (RecordingFixtures.InvalidRecording invalid : RecordingFixtures.INVALID) {
      RecordingFile.write(file, invalid.runRecording());
      assertEquals(
          invalid.kind(),
          RecordingChecker.check(RecordingFile.read(file)).get(0).kind(),
          invalid.name());
    }
  }

  @Test
  void rejectsOtherFileFormats() throws IOException {
    Path file = directory.resolve("other");
    Files.writeString(file, "{}");
    assertThrows(IOException.class, () -> RecordingFile.read(file));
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
