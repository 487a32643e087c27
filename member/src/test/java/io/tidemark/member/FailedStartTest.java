package io.tidemark.member;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.tidemark.member.testing.TestCluster;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests that a failed start releases everything, whichever step fails: no thread keeps running, and
 * the next start in the same JVM can open the store, the log and the port.
 */
@Timeout(60)
@Tag("slow")
final class FailedStartTest {
  @TempDir Path directory;

  /** Each file is read by a different startup step; they are listed in startup order. */
  @ParameterizedTest
  @ValueSource(strings = {"metadata", "kv/CURRENT", "kv/store-1/CURRENT", "raft-meta", "log"})
  void failedStartReleasesAllResources(String damaged) throws Exception {
    try (TestCluster cluster = new TestCluster(directory, 1).startAll()) {
      long revision = cluster.putSync(0, "k", "1");
      cluster.stop(0);
      Path file = find(cluster.directoryOf(0).resolve("member"), damaged);
      byte[] intact = Files.readAllBytes(file);
      Files.write(file, "damaged\n".getBytes(StandardCharsets.US_ASCII));

      String name = cluster.initialMembers().get(0).name();
      TestCluster.await("the threads of the previous run to exit", () -> threadsOf(name).isEmpty());
      assertThrows(Exception.class, () -> cluster.start(0));
      TestCluster.await("all threads to exit", () -> threadsOf(name).isEmpty());

      Files.write(file, intact);
      cluster.start(0);
      TestCluster.await(
          "the earlier write to be recovered",
          () -> cluster.member(0).store().revision() == revision);
      assertEquals(revision + 1, cluster.putSync(0, "k", "2"));
      assertEquals(List.of(), List.copyOf(cluster.fatalErrors));
    }
  }

  private static Path find(Path member, String name) throws Exception {
    try (Stream<Path> files = Files.walk(member)) {
      return files
          .filter(Files::isRegularFile)
          .filter(file ->
              name.equals("log")
                  ? file.getFileName().toString().startsWith("log_")
                  : file.endsWith(name))
          .findFirst()
          .orElseThrow(() -> new AssertionError("no " + name));
    }
  }

  private static List<String> threadsOf(String member) {
    return Thread.getAllStackTraces().keySet().stream()
        .map(Thread::getName)
        .filter(thread -> thread.startsWith("tidemark-" + member + "-"))
        .sorted()
        .toList();
  }
}
