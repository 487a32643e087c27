package io.tidemark.raftcore.ratis.election;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.raftcore.fixtures.FakeRaftPeer;
import io.tidemark.raftcore.testing.ToyCluster;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import jdk.jfr.Event;
import jdk.jfr.Recording;
import jdk.jfr.consumer.RecordedEvent;
import jdk.jfr.consumer.RecordingFile;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests that the term and vote are durable before a member responds. Ratis writes them to a new
 * file and renames it, and the rename is durable only after the directory is fsynced. The test
 * observes the order of the fsyncs with JFR.
 */
@Timeout(120)
@Tag("slow")
final class VoteDurabilityTest {
  private static final String FSYNC_EVENT = "jdk.FileForce";
  private static final String FILE = "raft-meta.tmp";
  private static final String DIRECTORY = "current";
  private static final String RESPONSE = "response";

  @TempDir Path directory;

  @Test
  void fsyncsVoteBeforeGrantingIt() throws Exception {
    assertFsyncedBeforeResponse(
        List.of(FILE, DIRECTORY, RESPONSE),
        other -> other.requestVote(1, 1).thenApply(vote -> vote.getServerReply().getSuccess()));
  }

  @Test
  void fsyncsTermBeforeAcknowledgingItsFirstEntry() throws Exception {
    // A new term also rolls the log, and the second fsync of the directory is for the new segment.
    assertFsyncedBeforeResponse(
        List.of(FILE, DIRECTORY, DIRECTORY, RESPONSE),
        other -> other.append(1, 2, 2).thenApply(reply -> reply.getMatchIndex() == 2));
  }

  /**
   * Sends a request of term 2 to a member that has entries of term 1, and checks the order of the
   * fsyncs and the response.
   */
  private void assertFsyncedBeforeResponse(
      List<String> expected, Function<FakeRaftPeer, CompletableFuture<Boolean>> request)
      throws Exception {
    try (ToyCluster cluster = new ToyCluster(directory, 3);
        FakeRaftPeer old = new FakeRaftPeer(cluster, 1, 1, 0);
        FakeRaftPeer next = new FakeRaftPeer(cluster, 2, 2, 0);
        Recording recording = new Recording()) {
      cluster.start(0);
      assertEquals(1, old.append(0, 0, 1).get().getMatchIndex());
      // A member denies votes while it still has a leader.
      ToyCluster.await("the old leader to time out", () -> cluster.leadership(0).leader() == null);
      recording.enable(FSYNC_EVENT).withThreshold(Duration.ZERO);
      recording.enable(ResponseEvent.class);
      recording.start();

      assertTrue(
          request.apply(next).whenComplete((granted, e) -> new ResponseEvent().commit()).get());

      Path file = directory.resolve("syncs.jfr");
      recording.dump(file);
      List<String> steps =
          RecordingFile.readAllEvents(file).stream()
              .sorted(Comparator.comparing(RecordedEvent::getEndTime))
              .map(VoteDurabilityTest::step)
              .filter(List.of(FILE, DIRECTORY, RESPONSE)::contains)
              .toList();
      assertEquals(expected, steps.subList(steps.lastIndexOf(FILE), steps.size()));
    }
  }

  /** Returns the name of the fsynced file, or {@link #RESPONSE}. */
  private static String step(RecordedEvent event) {
    return event.getEventType().getName().equals(FSYNC_EVENT)
        ? String.valueOf(Path.of(String.valueOf(event.getString("path"))).getFileName())
        : RESPONSE;
  }

  private static final class ResponseEvent extends Event {}
}
