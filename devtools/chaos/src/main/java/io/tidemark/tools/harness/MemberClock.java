package io.tidemark.tools.harness;

import io.tidemark.tools.client.FailpointClient;
import io.tidemark.tools.process.MemberProcess;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.locks.LockSupport;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Skews a member's wall clock without affecting its monotonic clock. The member preloads
 * libfaketime (Debian package {@code faketime}), which rereads the offset from a file once a
 * second.
 *
 * <p>Not thread-safe.
 */
public final class MemberClock {
  /** The directories searched for libfaketime. Debian uses a subdirectory per architecture. */
  private static final List<Path> LIBRARY_ROOTS =
      List.of(Path.of("/usr/lib"), Path.of("/usr/lib64"), Path.of("/usr/local/lib"));

  private static final Path LIBRARY = Path.of("faketime", "libfaketimeMT.so.1");
  private static final String FAILPOINT = "afterApplyOneEntryNormal";
  private static final Pattern TIMESTAMP_PATTERN =
      Pattern.compile("\"ts\":\"([^\"]+)\".*triggered failpoint " + FAILPOINT);
  private static final Duration LOG_LINE_TIMEOUT = Duration.ofSeconds(10);

  private final Path file;
  private final int port;

  private MemberClock(Path file, int port) {
    this.file = file;
    this.port = port;
  }

  /**
   * Creates a clock with no offset.
   *
   * @param file the file from which libfaketime reads the offset
   * @param port the member's failpoint port, which {@link #observedOffset} uses
   */
  static MemberClock create(Path file, int port) {
    MemberClock clock = new MemberClock(file, port);
    clock.setOffset(Duration.ZERO);
    return clock;
  }

  /** Returns whether libfaketime is installed. */
  public static boolean isAvailable() {
    return findLibrary().isPresent();
  }

  static Path library() {
    return findLibrary().orElseThrow();
  }

  private static Optional<Path> findLibrary() {
    return LIBRARY_ROOTS.stream()
        .flatMap(root -> Stream.concat(Stream.of(root), directories(root).stream()))
        .map(directory -> directory.resolve(LIBRARY))
        .filter(Files::isReadable)
        .findFirst();
  }

  private static List<Path> directories(Path root) {
    try (Stream<Path> entries = Files.list(root)) {
      return entries.filter(Files::isDirectory).toList();
    } catch (IOException e) {
      return List.of();
    }
  }

  /**
   * Returns the environment variables that the member needs in addition to {@code LD_PRELOAD}.
   * libfaketime's {@code FAKETIME_FORCE_MONOTONIC_FIX} workaround is disabled because it makes
   * every timed wait in the JVM return immediately.
   */
  Map<String, String> environment() {
    return Map.of(
        "FAKETIME_TIMESTAMP_FILE",
        file.toString(),
        "FAKETIME_CACHE_DURATION", // seconds; reading the file on every clock call is too slow
        "1",
        "FAKETIME_DONT_FAKE_MONOTONIC",
        "1",
        "FAKETIME_FORCE_MONOTONIC_FIX",
        "0",
        "NO_FAKE_STAT",
        "1",
        "GOFAIL_HTTP",
        "127.0.0.1:" + port);
  }

  /**
   * Sets the clock offset, in whole seconds; negative values set the clock back. Takes effect
   * within a second.
   */
  public void setOffset(Duration offset) {
    Path next = file.resolveSibling(file.getFileName() + ".next");
    try {
      Files.writeString(next, String.format(Locale.ROOT, "%+d%n", offset.toSeconds()));
      Files.move(next, file, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /**
   * Measures the member's actual clock offset from the timestamp of a log line, which a failpoint
   * prints when the member applies its next entry. Blocks.
   *
   * @return the offset, or empty if the member is unreachable or logs no such line within 10 s
   */
  public Optional<Duration> observedOffset(MemberProcess member) {
    Set<String> before = timestamps(member).collect(Collectors.toSet());
    try {
      new FailpointClient(URI.create("http://127.0.0.1:" + port)).set(FAILPOINT, "1*print");
    } catch (IOException e) {
      return Optional.empty();
    }
    long deadline = System.nanoTime() + LOG_LINE_TIMEOUT.toNanos();
    while (System.nanoTime() < deadline) {
      Optional<String> logged =
          timestamps(member).filter(timestamp -> !before.contains(timestamp)).findFirst();
      if (logged.isPresent()) {
        return logged.map(timestamp -> Duration.between(Instant.now(), Instant.parse(timestamp)));
      }
      LockSupport.parkNanos(10_000_000);
    }
    return Optional.empty();
  }

  private static Stream<String> timestamps(MemberProcess member) {
    return member.output().lines().stream()
        .map(TIMESTAMP_PATTERN::matcher)
        .filter(Matcher::find)
        .map(timestamp -> timestamp.group(1));
  }
}
