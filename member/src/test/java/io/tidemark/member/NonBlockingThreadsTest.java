package io.tidemark.member;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.member.testing.TestCluster;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.regex.Pattern;
import jdk.jfr.Recording;
import jdk.jfr.consumer.RecordedEvent;
import jdk.jfr.consumer.RecordingFile;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Observes with JFR which threads use the data directory. JFR does not see RocksDB's files. */
@Timeout(120)
@Tag("slow")
class NonBlockingThreadsTest {
  private static final Pattern NON_BLOCKING =
      Pattern.compile("tidemark-.*-(timer|complete|lease|peer-io|peer-out).*");

  @TempDir Path directory;

  @Test
  void timersAndEventLoopsUseNoFileDuringBootstrapFailoverAndRestart() throws Exception {
    Path dump = directory.resolve("files.jfr");
    try (Recording recording = new Recording();
        TestCluster cluster = new TestCluster(directory, 3).withTimelines()) {
      for (String event : List.of("jdk.FileRead", "jdk.FileWrite", "jdk.FileForce")) {
        recording.enable(event).withThreshold(Duration.ZERO).with("throttle", "off");
      }
      recording.start();
      int first = cluster.startAll().awaitLeader(-1);
      cluster.putSync((first + 1) % 3, "k", "before");
      cluster.abort(first);
      cluster.putSync(cluster.awaitLeader(first), "k", "after");
      assertTrue(cluster.start(first).awaitReady(Duration.ofSeconds(60)));
      assertEquals("after", cluster.read(first, "k"));
      recording.dump(dump);
    }

    List<RecordedEvent> events =
        RecordingFile.readAllEvents(dump).stream()
            .filter(
                event -> String.valueOf(event.getString("path")).startsWith(directory.toString()))
            .toList();
    assertFalse(events.isEmpty());
    assertEquals(
        List.of(),
        events.stream()
            .filter(event -> NON_BLOCKING.matcher(event.getThread().getJavaName()).matches())
            .toList());
  }
}
