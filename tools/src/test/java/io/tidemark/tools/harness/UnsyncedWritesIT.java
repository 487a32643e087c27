package io.tidemark.tools.harness;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that a simulated power failure discards all unsynced writes and nothing else. */
@Tag("chaos")
class UnsyncedWritesIT {
  @TempDir Path directory;

  @Test
  void powerLossDiscardsOnlyUnsyncedWrites() throws Exception {
    assumeTrue(PowerLossSimulator.isAvailable(), "requires gcc");
    PowerLossSimulator power =
        PowerLossSimulator.of(PowerLossSimulator.library(directory), directory, "m");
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
            .discard(data, new Random(1));

    assertEquals("abc", Files.readString(data.resolve("appended")));
    assertEquals("ab12efgh", Files.readString(data.resolve("overwritten")));
    assertEquals("", Files.readString(data.resolve("never")));
    assertEquals("abc", Files.readString(data.resolve("renamed")));
    assertEquals("one\0\0\0", Files.readString(data.resolve("log_inprogress_0")));
    assertFalse(Files.exists(data.resolve("deleted")));
    // Lost bytes: 6 in "appended", 7 changed and 4 added in "overwritten", 3 in "never", 3 in the
    // log.
    assertEquals(
        new UnsyncedWrites.Loss(
            6 + 7 + 4 + 3 + 3, Set.of("appended", "overwritten", "never", "log_inprogress_0"), 3),
        loss);
  }
}
