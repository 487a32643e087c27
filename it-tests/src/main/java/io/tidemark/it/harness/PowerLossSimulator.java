package io.tidemark.it.harness;

import io.tidemark.it.process.ExternalCommand;
import io.tidemark.it.process.MemberProcess;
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
 * Takes the power from one member: it is gone, and so is all that it wrote and hadn't synced. A
 * library of ours, loaded before all others, keeps a journal of what that is; see {@code
 * powerloss.c}. Needs gcc. One thread uses it.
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

  private PowerLossSimulator(Path library, Path directory, String member) {
    this.library = library;
    this.directory = directory;
    this.member = member;
    this.dataDir = directory.resolve(member);
    this.stallFile = directory.resolve(member + ".stall");
  }

  /** Whether the library can be made here. */
  public static boolean isAvailable() {
    return Compiler.AVAILABLE;
  }

  /** Tried once: several kinds of faults ask. */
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

  /** Makes the library in a directory, for all members there. */
  static Path library(Path directory) {
    try {
      if (!compile(directory)) {
        throw new IOException("gcc can't make " + SOURCE);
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
      return ExternalCommand.of("gcc", "-O2", "-shared", "-fPIC", "-o")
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

  /** The switch of one member of a cluster in a directory. */
  static PowerLossSimulator of(Path library, Path directory, String member) {
    return new PowerLossSimulator(library, directory, member);
  }

  Path library() {
    return library;
  }

  /** What the member's process needs in its environment, beside the library. */
  Map<String, String> environment() {
    return Map.of(
        "POWERLOSS_DIR",
        dataDir.toString(),
        "POWERLOSS_JOURNAL",
        directory.resolve(member + JOURNAL_SUFFIX).toString(),
        "POWERLOSS_STALL",
        stallFile.toString());
  }

  /** From now on no sync ends, so that more and more isn't safe. */
  public void stallFsyncs() {
    try {
      Files.createFile(stallFile);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /**
   * Kills the member and takes away what it hadn't synced. It can be started again then.
   *
   * @param random chooses the sectors of the log that reached the disk nevertheless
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

  /** That of this process, and those of earlier ones that nobody took the power from. */
  private void deleteJournals() throws IOException {
    try (DirectoryStream<Path> all =
        Files.newDirectoryStream(directory, member + JOURNAL_SUFFIX + ".*")) {
      for (Path one : all) {
        Files.delete(one);
      }
    }
  }
}
