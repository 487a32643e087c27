package io.tidemark.tools.harness;

import io.tidemark.tools.process.ExternalCommand;
import io.tidemark.tools.process.MemberProcess;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.Random;

/**
 * Simulates a power failure of one member: kills the process and discards all writes that it had
 * not fsynced, and a random subset of such creations, deletions and renames. The member preloads a
 * library that journals its writes and fsyncs; see {@code powerloss.c}. Requires gcc.
 *
 * <p>Not thread-safe.
 */
public final class PowerLossSimulator {
  private static final String SOURCE = "powerloss.c";
  private static final String JOURNAL_SUFFIX = ".journal";
  private static final Duration COMPILE_TIMEOUT = Duration.ofSeconds(60);

  private final Path library;
  private final Path directory;
  private final String member;
  private final Path dataDir;
  private final Path stallFile;

  /** Creates the simulator for one member of the cluster in {@code directory}. */
  PowerLossSimulator(Path library, Path directory, String member) {
    this.library = library;
    this.directory = directory;
    this.member = member;
    this.dataDir = directory.resolve(member);
    this.stallFile = directory.resolve(member + ".stall");
  }

  /**
   * Returns whether {@code powerloss.c}, the library that members preload, can be compiled on this
   * machine.
   */
  public static boolean isAvailable() {
    return Compiler.AVAILABLE;
  }

  /**
   * Holds the result of a trial compilation of {@code powerloss.c}, so that gcc runs only once, on
   * first use.
   */
  private static final class Compiler {
    private static final boolean AVAILABLE = canCompile();
  }

  private static boolean canCompile() {
    try {
      Path probe = Files.createTempDirectory("power-switch");
      try {
        return compile(probe);
      } finally {
        Files.deleteIfExists(probe.resolve(SOURCE));
        Files.deleteIfExists(probe.resolve("powerloss.so"));
        Files.delete(probe);
      }
    } catch (IOException e) {
      return false;
    }
  }

  /**
   * Compiles {@code powerloss.c} to a shared library in a cluster's directory and returns its path.
   */
  static Path library(Path directory) {
    try {
      if (!compile(directory)) {
        throw new IOException("gcc failed to compile " + SOURCE);
      }
      return directory.resolve("powerloss.so");
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static boolean compile(Path directory) throws IOException {
    Path source = directory.resolve(SOURCE);
    try (InputStream in = PowerLossSimulator.class.getResourceAsStream(SOURCE)) {
      Files.copy(Objects.requireNonNull(in), source, StandardCopyOption.REPLACE_EXISTING);
    }
    try {
      return ExternalCommand.of("gcc", "-std=gnu23", "-O2", "-shared", "-fPIC", "-o")
              .withArgs(directory.resolve("powerloss.so").toString())
              .withArgs(source.toString())
              .withArgs("-lpthread")
              .run(COMPILE_TIMEOUT)
              .exitCode()
          == 0;
    } catch (UncheckedIOException noCompiler) {
      return false;
    }
  }

  Path library() {
    return library;
  }

  /** Returns the environment variables that the member needs in addition to {@code LD_PRELOAD}. */
  Map<String, String> environment() {
    return Map.of(
        "POWERLOSS_DIR",
        dataDir.toString(),
        "POWERLOSS_JOURNAL",
        directory.resolve(member + JOURNAL_SUFFIX).toString(),
        "POWERLOSS_STALL",
        stallFile.toString());
  }

  /**
   * Returns the environment variable with which a member dies right after it has created, deleted
   * or renamed {@code changes} files, or never for 0. Call {@link #powerOff} afterwards.
   */
  public static Map<String, String> dieAfter(int changes) {
    return Map.of("POWERLOSS_AFTER", Integer.toString(changes));
  }

  /** Makes every subsequent fsync of the member hang, so that unsynced writes accumulate. */
  public void stallFsyncs() {
    try {
      Files.createFile(stallFile);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /**
   * Kills the member and discards its unsynced writes. The member can be restarted afterwards.
   *
   * @param random selects the unsynced directory entries, truncations and Raft log sectors that
   *     survive
   */
  public UnsyncedWrites.Loss powerOff(MemberProcess process, Random random) {
    long pid = process.pid();
    process.kill();
    try {
      Files.deleteIfExists(stallFile);
      UnsyncedWrites.Loss loss =
          UnsyncedWrites.of(directory.resolve(member + JOURNAL_SUFFIX + "." + pid))
              .discard(dataDir, random);
      deleteJournals();
      return loss;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /**
   * Deletes the files in which the member's writes and fsyncs were journaled, including those of
   * earlier processes that exited without a power loss.
   */
  private void deleteJournals() throws IOException {
    try (DirectoryStream<Path> all =
        Files.newDirectoryStream(directory, member + JOURNAL_SUFFIX + ".*")) {
      for (Path journal : all) {
        UnsyncedEntries.deleteTree(journal);
      }
    }
  }
}
