package io.tidemark.it.checker;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.checker.Violation;
import io.tidemark.it.chaosrun.ChaosResult;
import io.tidemark.it.report.HtmlReport;
import io.tidemark.it.report.JsonReport;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * A recording is the same after it was a file, and so is its judgement; reports show what is wrong.
 */
class RecordingFileTest {
  @TempDir Path directory;

  @Test
  void whatIsReadIsWhatWasWritten() throws IOException {
    Path file = directory.resolve("history.jsonl.gz");
    RecordingFile.write(file, RecordingFixtures.GOOD);
    assertEquals(RecordingFixtures.GOOD, RecordingFile.read(file));
  }

  @Test
  void nothingIsWrongWithTheGoodOne() {
    assertEquals(List.of(), RecordingChecker.check(RecordingFixtures.GOOD));
    assertEquals(List.of(), RecordingChecker.check(RecordingFixtures.COMPACTED));
    assertEquals(List.of(), RecordingChecker.check(RecordingFixtures.COMPACTED_FIRST));
  }

  @Test
  void whatIsWrongIsFoundInTheFileToo() throws IOException {
    Path file = directory.resolve("history.jsonl.gz");
    for (RecordingFixtures.Bad bad : RecordingFixtures.BAD) {
      RecordingFile.write(file, bad.recording());
      assertEquals(
          bad.kind(), RecordingChecker.check(RecordingFile.read(file)).get(0).kind(), bad.name());
    }
  }

  @Test
  void anythingElseIsNoRecording() throws IOException {
    Path file = directory.resolve("other");
    Files.writeString(file, "{}");
    assertThrows(IOException.class, () -> RecordingFile.read(file));
  }

  @Test
  void reportsNameTheViolationWithTheLinesAroundIt() {
    RecordingFixtures.Bad bad = RecordingFixtures.BAD.get(0);
    List<Violation> violations = RecordingChecker.check(bad.recording());
    ChaosResult verdict = ChaosResult.of(bad.recording(), violations);
    String page = HtmlReport.of(bad.recording(), violations, verdict.line());
    assertTrue(page.contains("<h3 class='failed'>" + bad.kind() + "</h3>"), page);
    assertTrue(page.contains("class='violation'"), page);
    assertTrue(page.contains("m0 tells of PUT"), page);
    assertEquals(-1, page.indexOf("http-equiv"));
    String json = JsonReport.of(bad.recording(), violations, verdict.passed(), verdict);
    assertTrue(json.contains("\"passed\": false"), json);
    assertTrue(json.contains("\"kind\": \"" + bad.kind() + "\""), json);
  }

  @Test
  void verdictCountsEverything() {
    ChaosResult verdict = ChaosResult.of(RecordingFixtures.GOOD, List.of());
    assertEquals(
        "PASSED: seed 7: 1 faults took effect, 0 did nothing, 0 not recovered in time; 7 operations"
            + " (3 acknowledged changes, 1 unknown), 2 compare-and-swaps (1 succeeded),"
            + " 1 watch streams, 1 lock holds, 1 leases,"
            + " 2 changes of members (1 more failed), 1 backups (1 more failed), revision 8; 0 violations",
        verdict.line());
  }
}
