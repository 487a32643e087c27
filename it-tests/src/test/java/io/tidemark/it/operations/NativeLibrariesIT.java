package io.tidemark.it.operations;

import static io.tidemark.tools.process.MemberProcess.READY_LINE;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.tidemark.tools.process.ExternalCommand;
import io.tidemark.tools.process.ExternalCommand.Result;
import io.tidemark.tools.process.ExternalCommand.Running;
import io.tidemark.tools.process.MemberProcess;
import io.tidemark.tools.process.PortAllocator;
import io.tidemark.tools.process.Product;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests that a member loads its native libraries regardless of the temporary directory's mount
 * options, and keeps no temporary file that a SIGKILL would leak. Each member runs in its own mount
 * namespace.
 */
@Tag("operations")
class NativeLibrariesIT {
  private static final Duration TIMEOUT = Duration.ofSeconds(90);

  /**
   * Remounts the installation at $0 read-only, mounts {@code tmp} and {@code data} with the options
   * in $1 and $2, and then executes the remaining arguments.
   */
  private static final String MOUNT_SCRIPT =
      "mount --bind \"$0\" \"$0\" && mount -o remount,bind,ro \"$0\""
          + " && mount -t tmpfs -o \"$1\" none tmp && mount -t tmpfs -o \"$2\" none data"
          + " && shift 2 && exec \"$@\"";

  @TempDir Path directory;

  @Test
  void plainJavaStartsWithAReadOnlyTemporaryDirectory() throws IOException {
    assertLoadsAllLibraries(directory, "ro,noexec", "rw", plainJava());
  }

  @Test
  void plainJavaStartsWithANoexecDataDirectory() throws IOException {
    assertLoadsAllLibraries(directory, "rw", "noexec", plainJava());
  }

  @Test
  void theLauncherNeedsNoExecutableDirectoryAndNoWritableInstallation() throws IOException {
    assertLoadsAllLibraries(
        directory, "noexec", "noexec", List.of(Product.script("tidemark").toString()));
  }

  @Test
  void plainJavaNamesTheCauseIfNoDirectoryWorks() throws IOException {
    Result result = member(directory, "ro", "noexec", plainJava()).run(TIMEOUT);
    assertEquals(1, result.exitCode(), result::describe);
    assertTrue(result.err().contains("cannot load RocksDB's native library"), result::describe);
    assertTrue(result.err().contains("Read-only file system"), result::describe);
    assertFalse(result.describe().contains("corrupt"), result::describe);
  }

  /**
   * Starts a member with the given mount options for its temporary and data directories. Asserts
   * that it loads all native libraries and leaves no extracted files.
   */
  static void assertLoadsAllLibraries(Path home, String tmp, String data, List<String> launcher)
      throws IOException {
    try (Running running = member(home, tmp, data, launcher).start(home.resolve("member.log"))) {
      running.output().awaitLine("ready", line -> line.contains(READY_LINE), TIMEOUT);
      Path process = Path.of("/proc", Long.toString(running.process().pid()));
      String maps = Files.readString(process.resolve("maps"));
      for (String library : List.of("/librocksdbjni", "/libnetty_transport_native_epoll")) {
        assertTrue(maps.contains(library), library);
      }
      assertEquals(List.of(), names(process.resolve("cwd/tmp")));
      assertEquals(List.of("member"), names(process.resolve("cwd/data")));
    }
  }

  private static ExternalCommand member(Path home, String tmp, String data, List<String> launcher)
      throws IOException {
    Path temporary = Files.createDirectory(home.resolve("tmp"));
    Files.createDirectory(home.resolve("data"));
    String installation = Product.installation().toString();
    ExternalCommand mounted =
        ExternalCommand.of("unshare", "-rm", "sh", "-c", MOUNT_SCRIPT, installation, tmp, data)
            .inDirectory(home);
    assumeTrue(
        ExternalCommand.of("sh", "-c", "command -v unshare").run(TIMEOUT).exitCode() == 0
            && mounted.withArgs("true").run(TIMEOUT).exitCode() == 0,
        "mount options need a mount namespace");
    String client = "http://127.0.0.1:" + PortAllocator.allocate();
    String peer = "http://127.0.0.1:" + PortAllocator.allocate();
    return mounted
        .withArgs(launcher.toArray(String[]::new))
        .withArgs(
            "--data-dir=data",
            "--listen-client-urls=" + client,
            "--advertise-client-urls=" + client,
            "--listen-peer-urls=" + peer,
            "--initial-advertise-peer-urls=" + peer)
        .env(
            Map.of(
                "TIDEMARK_JVM_FLAGS",
                MemberProcess.JVM_FLAGS,
                "TMPDIR",
                temporary.toString(),
                "JAVA_TOOL_OPTIONS",
                "-Djava.io.tmpdir=" + temporary));
  }

  /**
   * Returns a {@code java -jar} command, which has to extract the native libraries from the jars.
   */
  private static List<String> plainJava() {
    return List.of(
        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
        "-XX:TieredStopAtLevel=1",
        "-XX:-UsePerfData",
        "-jar",
        Product.installation().resolve("lib/tidemark.jar").toString());
  }

  private static List<String> names(Path directory) throws IOException {
    try (Stream<Path> files = Files.list(directory)) {
      return files.map(file -> file.getFileName().toString()).toList();
    }
  }
}
