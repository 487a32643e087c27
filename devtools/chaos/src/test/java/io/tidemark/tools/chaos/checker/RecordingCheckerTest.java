package io.tidemark.tools.chaos.checker;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.tools.chaos.ChaosResult;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import javax.xml.parsers.DocumentBuilderFactory;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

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
  void reportsShowViolationWithContext(@TempDir Path directory) throws IOException {
    RecordingFixtures.InvalidRecording invalid = RecordingFixtures.INVALID.get(0);
    ChaosResult.of(invalid.runRecording()).writeTo(directory);

    String json = Files.readString(directory.resolve("result.json"));
    assertTrue(json.contains("\"passed\": false"), json);
    assertTrue(json.contains("m0 delivered PUT"), json);
    assertTrue(json.contains("\"kind\": \"" + invalid.kind() + "\""), json);
  }

  @Test
  void summarySaysWhatHappenedAndWhatWasChecked() {
    assertEquals(
        """
        Writes stopped for 3.00 s when leader m1 was killed.
        m0 restored a snapshot: 5 or more watchers became unsynced, and were synced again after 0.04 s.

        The run checked that:
        - 6 responses fit one linearizable history, and none of the 3 acknowledged writes was lost;
        - 3 watchers received each of their events once and in order;
        - a lock that was acquired 1 times never had two holders;
        - 1 leases expired neither early nor late;
        - 1 backups and 2 membership changes matched the cluster's state;
        - all 2 members ended with the same keys, leases and member list.

        PASSED: every check held, and the cluster recovered from every fault (seed 7).\
        """,
        ChaosResult.of(RecordingFixtures.VALID).summary());
  }

  @Test
  void pictureShowsFaultsAndSnapshotRestores(@TempDir Path directory) throws Exception {
    ChaosResult.of(RecordingFixtures.VALID).writeTo(directory);

    String text =
        DocumentBuilderFactory.newInstance()
            .newDocumentBuilder()
            .parse(directory.resolve("run.svg").toFile())
            .getDocumentElement()
            .getTextContent();
    assertTrue(text.contains("leader m1 was killed\nno writes for 3.00 s"), text);
    assertEquals(1, text.lines().filter("snapshot restored"::equals).count(), text);
  }
}
