package io.tidemark.tools.harness;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that a simulated power failure discards all unsynced writes and nothing else. */
@Tag("chaos")
class UnsyncedWritesIT {
  @TempDir Path directory;

  /** Seed 0 stands for a disk that loses every unsynced directory entry. */
  @ParameterizedTest
  @ValueSource(ints = {0, 1, 2, 3})
  void powerLossDiscardsOnlyUnsyncedWrites(int seed) throws Exception {
    assumeTrue(PowerLossSimulator.isAvailable(), "requires gcc");
    PowerLossSimulator power =
        new PowerLossSimulator(PowerLossSimulator.library(directory), directory, "m");
    Path data = Files.createDirectory(directory.resolve("m"));
    Path classes =
        Path.of(
            PartialFsyncProgram.class.getProtectionDomain().getCodeSource().getLocation().toURI());
    ProcessBuilder builder =
        new ProcessBuilder(
            Path.of(System.getProperty("java.home"), "bin", "java").toString(),
            "-cp",
            classes.toString(),
            PartialFsyncProgram.class.getName(),
            data.toString());
    builder.environment().putAll(power.environment());
    builder.environment().put("LD_PRELOAD", power.library().toString());
    builder.redirectError(ProcessBuilder.Redirect.INHERIT);
    Process process = builder.start();
    try {
      assertEquals("written", process.inputReader(StandardCharsets.UTF_8).readLine());
      assertEquals("abcdefghi", Files.readString(data.resolve("appended")));
    } finally {
      process.destroyForcibly().waitFor();
    }

    UnsyncedWrites.Loss loss =
        UnsyncedWrites.of(directory.resolve("m.journal." + process.pid()))
            .discard(data, seed == 0 ? losingEverything() : new Random(seed));

    assertEquals("abc", Files.readString(data.resolve("appended")));
    assertEquals("ab12efgh", Files.readString(data.resolve("overwritten")));
    assertEquals("", Files.readString(data.resolve("never")));
    assertEquals("abc", Files.readString(data.resolve("renamed")));
    assertEquals("one\0\0\0", Files.readString(data.resolve("log_inprogress_0")));
    assertFalse(Files.exists(data.resolve("deleted")));
    // Lost bytes: 6 in "appended", 7 changed and 4 added in "overwritten", 3 in "never", 3 in the
    // log.
    String truncated = Files.readString(data.resolve("truncated"));
    assertTrue(Set.of("ab", "abcdef").contains(truncated), truncated);
    assertEquals(6 + 7 + 4 + 3 + 3 + truncated.length() - 2, loss.bytes());
    assertEquals(3, loss.logBytes());
    assertEntries(data, loss.entries());
    if (seed == 0) {
      assertEquals(5, loss.entries().size(), loss::toString);
      assertEquals("abcdef", truncated);
    }
  }

  /** Asserts that the directory shows exactly the changes that were not reported as lost. */
  private static void assertEntries(Path data, List<String> lost) throws IOException {
    boolean renameLost = lost.contains("rename replaced.tmp to replaced");
    assertEquals(renameLost ? "old" : "new", Files.readString(data.resolve("replaced")));
    assertEquals(renameLost, Files.exists(data.resolve("replaced.tmp")));
    assertEquals(!lost.contains("create created"), Files.exists(data.resolve("created")));
    Path restored = data.resolve(lost.contains("rename removed to moved") ? "removed" : "moved");
    assertEquals(lost.contains("delete moved"), Files.exists(restored));
    assertEquals(lost.contains("delete inner"), Files.exists(restored.resolve("inner")));
  }

  private static Random losingEverything() {
    return new Random(0) {
      @Override
      public boolean nextBoolean() {
        return false;
      }
    };
  }
}
