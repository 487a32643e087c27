package io.tidemark.it.harness;

import io.tidemark.it.client.FailpointClient;
import io.tidemark.it.process.MemberProcess;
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
 * A member's wall clock, ahead of or behind this machine's; its monotonic clock is left alone. A
 * library of Debian's package {@code faketime}, loaded before all others, looks for the difference
 * in a file once a second. One thread changes it.
 */
public final class MemberClock {
  /** Where a library's directory is; Debian has one for each architecture. */
  private static final List<Path> LIBRARY_ROOTS =
      List.of(Path.of("/usr/lib"), Path.of("/usr/lib64"), Path.of("/usr/local/lib"));

  private static final Path LIBRARY = Path.of("faketime", "libfaketimeMT.so.1");
  private static final String FAILPOINT = "afterApplyOneEntryNormal";
  private static final Pattern TIMESTAMP_PATTERN =
      Pattern.compile("\"ts\":\"([^\"]+)\".*fault point " + FAILPOINT);
  private static final Duration LOG_LINE_TIMEOUT = Duration.ofSeconds(10);

  private final Path file;
  private final int port;

  private MemberClock(Path file, int port) {
    this.file = file;
    this.port = port;
  }

  /**
   * One that is right.
   *
   * @param file tells the member the difference
   * @param port for the member's fault points, through which it is asked for the time
   */
  static MemberClock create(Path file, int port) {
    MemberClock clock = new MemberClock(file, port);
    clock.setOffset(Duration.ZERO);
    return clock;
  }

  /** Whether the library is there. */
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
   * What the member's process needs in its environment, beside the library. With the library's own
   * idea of how to wait by the monotonic clock, each wait of a JVM would end at once.
   */
  Map<String, String> environment() {
    return Map.of(
        "FAKETIME_TIMESTAMP_FILE",
        file.toString(),
        "FAKETIME_CACHE_DURATION", // seconds; looking at the file each time took half a core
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
   * Within a second the member's clock differs by this much, in whole seconds; behind if negative.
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
   * How far the time in a line that the member prints is from this machine's; empty if it prints
   * none within 10 s. It prints one when it next applies an entry. Blocks.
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
