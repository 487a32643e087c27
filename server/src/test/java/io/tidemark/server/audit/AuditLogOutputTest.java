package io.tidemark.server.audit;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.codahale.metrics.Counter;
import io.tidemark.clusterconfig.AuditLogConfig;
import io.tidemark.clusterconfig.LogRotationConfig;
import io.tidemark.server.logging.BoundedLogWriter;
import io.tidemark.server.logging.LogFileRotator;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Clock;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.stream.Stream;
import java.util.zip.GZIPInputStream;
import org.junit.jupiter.api.Assertions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests the queue, the failure handling and the rotation of the audit log. */
@Timeout(60)
final class AuditLogOutputTest {
  private final Counter dropped = new Counter();

  private static byte[] line(String text) {
    return (text + "\n").getBytes(StandardCharsets.UTF_8);
  }

  private static AuditLogConfig config(Path file, boolean compress) {
    return new AuditLogConfig(
        file.toString(),
        AuditLogConfig.Level.WRITES,
        new LogRotationConfig(1, 0, 0, false, compress));
  }

  private static String withoutTimes(String log) {
    return log.replaceAll("\"time\":\"[^\"]*\",", "");
  }

  @Test
  void floodingClientLosesOnlyItsOwnLines() {
    ByteArrayOutputStream written = new ByteArrayOutputStream();
    Semaphore entered = new Semaphore(0);
    CompletableFuture<Boolean> unblocked = new CompletableFuture<>();
    BoundedLogWriter.Output blocking =
        lines -> {
          entered.release();
          assertTrue(unblocked.join());
          lines.forEach(written::writeBytes);
        };
    try (BoundedLogWriter writer = AuditLog.startWriter(blocking, 900, dropped, "m")) {
      writer.addWithinShare("a", line("first"));
      entered.acquireUninterruptibly();
      for (int i = 0; i < 1000; i++) {
        writer.addWithinShare("a", line("123456789"));
      }
      writer.addWithinShare("b", line("other"));
      unblocked.complete(true);
    }
    assertEquals(920, dropped.getCount());
    assertEquals(
        "first\n{\"dropped\":920}\n" + "123456789\n".repeat(80) + "other\n",
        withoutTimes(written.toString(StandardCharsets.UTF_8)));
  }

  @Test
  void writtenLinesNoLongerCountTowardTheShare() {
    Semaphore written = new Semaphore(0);
    try (BoundedLogWriter writer =
        AuditLog.startWriter(lines -> written.release(), 900, dropped, "m")) {
      for (int i = 0; i < 1000; i++) {
        writer.addWithinShare("a", line("123456789"));
        written.acquireUninterruptibly();
      }
    }
    assertEquals(0, dropped.getCount());
  }

  @Test
  void linesThatFailedAreReportedOnceTheOutputWorks() {
    ByteArrayOutputStream written = new ByteArrayOutputStream();
    CompletableFuture<Boolean> failed = new CompletableFuture<>();
    BoundedLogWriter.Output failingOnce =
        lines -> {
          if (failed.complete(true)) {
            throw new IOException("No space left on device");
          }
          lines.forEach(written::writeBytes);
        };
    try (BoundedLogWriter writer = AuditLog.startWriter(failingOnce, 900, dropped, "m")) {
      writer.addWithinShare("a", line("lost"));
      assertTrue(failed.join());
      writer.addWithinShare("a", line("next"));
    }
    assertEquals(1, dropped.getCount());
    assertEquals("{\"dropped\":1}\nnext\n", withoutTimes(written.toString(StandardCharsets.UTF_8)));
  }

  @Test
  void linesOfAFullDiskAreCounted() throws IOException {
    Path full = Path.of("/dev/full");
    assumeTrue(Files.exists(full), "needs /dev/full");
    try (BoundedLogWriter writer = AuditLog.openWriter(config(full, false), dropped, "m")) {
      writer.addWithinShare("a", line("one"));
      writer.addWithinShare("a", line("two"));
    }
    assertEquals(2, dropped.getCount());
  }

  @Test
  void appendsAfterAnIncompleteLine(@TempDir Path directory) throws IOException {
    Path file = Files.writeString(directory.resolve("audit.log"), "whole\nha");
    try (BoundedLogWriter writer = AuditLog.openWriter(config(file, false), dropped, "m")) {
      writer.addWithinShare("a", line("next"));
    }
    assertEquals("whole\nha\nnext\n", Files.readString(file));
  }

  @Test
  void rotatedAndCompressedFilesArePrivate(@TempDir Path directory) throws IOException {
    Path file = directory.resolve("audit.log");
    String large = "x".repeat(600_000);
    try (BoundedLogWriter writer = AuditLog.openWriter(config(file, false), dropped, "m")) {
      writer.addWithinShare("a", line("1" + large));
      writer.addWithinShare("a", line("2" + large));
    }
    new LogFileRotator(
            file, config(file, true).rotation(), Clock.systemUTC(), Runnable::run, Assertions::fail)
        .scheduleCleanup();
    List<Path> files;
    try (Stream<Path> listed = Files.list(directory)) {
      files = listed.sorted().toList();
    }
    assertEquals(2, files.size());
    try (InputStream in = new GZIPInputStream(Files.newInputStream(files.get(0)))) {
      assertArrayEquals(line("1" + large), in.readAllBytes());
    }
    assertArrayEquals(line("2" + large), Files.readAllBytes(file));
    for (Path each : files) {
      assertEquals("rw-------", PosixFilePermissions.toString(Files.getPosixFilePermissions(each)));
    }
  }
}
