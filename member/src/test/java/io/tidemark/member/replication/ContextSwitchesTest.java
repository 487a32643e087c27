package io.tidemark.member.replication;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.member.testing.TestCluster;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/**
 * Limits the context switches per write in a three-member cluster. They dominate the cost of a
 * single write, and can be counted reliably where timings cannot.
 */
@Timeout(120)
@EnabledOnOs(value = OS.LINUX, disabledReason = "reads context switch counts from /proc")
final class ContextSwitchesTest {
  private static final int WRITES = 400;

  /** A write takes about 30, more on a busy machine, and about 73 with unmodified Ratis. */
  private static final long MAX_SWITCHES_PER_WRITE = 60;

  @TempDir Path directory;

  @Test
  void aWriteWakesFewThreads() throws Exception {
    try (TestCluster cluster = new TestCluster(directory, 3).startAll()) {
      int leader = cluster.awaitLeader(-1);
      for (int n = 0; n < WRITES; n++) {
        cluster.putSync(leader, "warm", "v" + n);
      }
      long before = contextSwitches();
      assertTrue(before > 0, "the kernel counts context switches");
      for (int n = 0; n < WRITES; n++) {
        cluster.putSync(leader, "k", "v" + n);
      }
      long perWrite = (contextSwitches() - before) / WRITES;
      assertTrue(
          perWrite <= MAX_SWITCHES_PER_WRITE, () -> perWrite + " context switches per write");
    }
  }

  /** Returns the total voluntary context switches of this process's live threads. */
  private static long contextSwitches() throws IOException {
    try (Stream<Path> tasks = Files.list(Path.of("/proc/self/task"))) {
      return tasks.mapToLong(ContextSwitchesTest::voluntarySwitches).sum();
    }
  }

  private static long voluntarySwitches(Path task) {
    try (Stream<String> lines = Files.lines(task.resolve("status"))) {
      return lines
          .filter(line -> line.startsWith("voluntary_ctxt_switches:"))
          .mapToLong(line -> Long.parseLong(line.substring(line.indexOf(':') + 1).trim()))
          .sum();
    } catch (IOException | UncheckedIOException ended) {
      return 0; // the thread has exited
    }
  }
}
