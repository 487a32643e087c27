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
  private static final String JOURNAL = ".journal";
  private static final Duration COMPILED = Duration.ofSeconds(60);

  private final Path library;
  private final Path directory;
  private final String member;
  private final Path data;
  private final Path stall;

  private PowerLossSimulator(Path library, Path directory, String member) {
    this.library = library;
    this.directory = directory;
    this.member = member;
    this.data = directory.resolve(member);
    this.stall = directory.resolve(member + ".stall");
  }

  /** Whether the library can be made here. */
  public static boolean available() {
    return Compiler.WORKS;
  }

  /** Tried once: several kinds of faults ask. */
  private static final class Compiler {
    private static final boolean WORKS = works();
  }

  private static boolean works() {
    try {
      Path probe = Files.createTempDirectory("power-switch");
      try {
        return compiled(probe);
      } finally {
        Files.deleteIfExists(probe.resolve(SOURCE));
        Files.deleteIfExists(probe.resolve("powerloss.so"));
        Files.delete(probe);
      }
    } catch (IOException failed) {
      return false;
    }
  }

  /** Makes the library in a directory, for all members there. */
  static Path library(Path directory) {
    try {
      if (!compiled(directory)) {
        throw new IOException("gcc can't make " + SOURCE);
      }
      return directory.resolve("powerloss.so");
    } catch (IOException failed) {
      throw new UncheckedIOException(failed);
    }
  }

  private static boolean compiled(Path directory) throws IOException {
    Path source = directory.resolve(SOURCE);
    try (InputStream in = PowerLossSimulator.class.getResourceAsStream(SOURCE)) {
      Files.copy(Objects.requireNonNull(in), source, StandardCopyOption.REPLACE_EXISTING);
    }
    try {
      return ExternalCommand.of("gcc", "-O2", "-shared", "-fPIC", "-o")
              .with(directory.resolve("powerloss.so").toString())
              .with(source.toString())
              .with("-lpthread")
              .run(COMPILED)
              .code()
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
        data.toString(),
        "POWERLOSS_JOURNAL",
        directory.resolve(member + JOURNAL).toString(),
        "POWERLOSS_STALL",
        stall.toString());
  }

  /** From now on no sync ends, so that more and more isn't safe. */
  public void stallSyncs() {
    try {
      Files.createFile(stall);
    } catch (IOException failed) {
      throw new UncheckedIOException(failed);
    }
  }

  /**
   * Kills the member and takes away what it hadn't synced. It can be started again then.
   *
   * @param random chooses the sectors of the log that reached the disk nevertheless
   */
  public UnsyncedWrites.Loss off(MemberProcess process, Random random) {
    long pid = process.pid();
    process.kill();
    try {
      Files.deleteIfExists(stall);
      UnsyncedWrites.Loss loss =
          UnsyncedWrites.of(directory.resolve(member + JOURNAL + "." + pid)).takeAway(data, random);
      deleteJournals();
      return loss;
    } catch (IOException failed) {
      throw new UncheckedIOException(failed);
    }
  }

  /** That of this process, and those of earlier ones that nobody took the power from. */
  private void deleteJournals() throws IOException {
    try (DirectoryStream<Path> all = Files.newDirectoryStream(directory, member + JOURNAL + ".*")) {
      for (Path one : all) {
        Files.delete(one);
      }
    }
  }
}
