package io.tidemark.it.operations;

import static io.tidemark.tools.process.MemberProcess.READY_LINE;
import static java.util.stream.Collectors.joining;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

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
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the archive and the runnable jar that {@code scripts/dist} builds, as an end user runs
 * them.
 */
@Tag("long")
@Timeout(1800)
class DistributionIT {
  private static final Duration BUILD_TIMEOUT = Duration.ofMinutes(15);
  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  @TempDir static Path directory;
  private static Path home;

  private static Result run(Duration limit, String... args) {
    Result result = ExternalCommand.of(args).run(limit);
    assertEquals(0, result.exitCode(), result::describe);
    return result;
  }

  @BeforeAll
  @Timeout(1800) // the timeout of the class does not apply to this build
  static void unpack() throws IOException {
    run(BUILD_TIMEOUT, Product.script("dist").toString());
    Path target = Product.repositoryRoot().resolve("dist/target");
    try (Stream<Path> files = Files.list(target)) {
      Path archive =
          files.filter(file -> file.toString().endsWith(".tar.gz")).findFirst().orElseThrow();
      run(TIMEOUT, "tar", "-xzf", archive.toString(), "-C", directory.toString());
    }
    try (Stream<Path> unpacked = Files.list(directory)) {
      home = unpacked.filter(Files::isDirectory).findFirst().orElseThrow();
    }
  }

  @Test
  void theArchiveRunsAMemberAndAClient() throws Exception {
    Result trained =
        ExternalCommand.of(home.resolve("bin/train").toString())
            .env(Map.of("TIDEMARK_JVM_FLAGS", MemberProcess.JVM_FLAGS))
            .run(Duration.ofMinutes(5));
    assertEquals(0, trained.exitCode(), trained::describe);
    try (Stream<Path> cache = Files.list(home.resolve("cache"))) {
      // A cache with method profiles may come with options for the JVM.
      String names = cache.map(file -> file.getFileName() + " ").sorted().collect(joining());
      assertTrue(names.matches("\\d+-without-profiles.aot |(\\d+).aot (\\1.options )?"), names);
    }
    assertServes(ExternalCommand.of(home.resolve("bin/tidemark").toString()));
  }

  @Test
  void theJarRunsAMember() throws Exception {
    String jar = Product.repositoryRoot().resolve("dist/target/tidemark.jar").toString();
    assertServes(ExternalCommand.of("java", "-jar", jar));
  }

  /**
   * No directory is both writable and executable, so only the native libraries shipped unpacked in
   * the archive can be loaded.
   */
  @Test
  void theArchiveExtractsNoNativeLibrary() throws Exception {
    Path mounts = Files.createTempDirectory(directory, "mounts");
    NativeLibrariesIT.assertLoadsAllLibraries(
        mounts, "ro,noexec", "noexec", List.of(home.resolve("bin/tidemark").toString()));
  }

  private static void assertServes(ExternalCommand member) throws Exception {
    List<Integer> ports = PortAllocator.allocate(2);
    String client = "127.0.0.1:" + ports.get(0);
    Path data = Files.createTempDirectory(directory, "data");
    ExternalCommand started =
        member.withArgs(
            "--data-dir=" + data,
            "--listen-client-urls=http://" + client,
            "--advertise-client-urls=http://" + client,
            "--listen-peer-urls=http://127.0.0.1:" + ports.get(1),
            "--initial-advertise-peer-urls=http://127.0.0.1:" + ports.get(1),
            "--initial-cluster=default=http://127.0.0.1:" + ports.get(1));
    try (Running running = started.start(data.resolveSibling(data.getFileName() + ".log"))) {
      running.output().awaitLine("ready", line -> line.contains(READY_LINE), TIMEOUT);
      run(TIMEOUT, home.resolve("bin/healthy").toString(), String.valueOf(ports.get(0)));
      String ctl = home.resolve("bin/tidemarkctl").toString();
      run(TIMEOUT, ctl, "--endpoints=" + client, "put", "greeting", "hello");
      Result got = run(TIMEOUT, ctl, "--endpoints=" + client, "get", "greeting");
      assertEquals("greeting\nhello\n", got.out());
    }
  }

  @Test
  void thirdPartyNoticesListEveryJar() throws IOException {
    String notices = Files.readString(home.resolve("THIRD-PARTY.txt"));
    try (Stream<Path> jars = Files.walk(home.resolve("lib"))) {
      for (Path jar :
          jars.filter(file -> file.toString().endsWith(".jar"))
              .filter(file -> !file.getFileName().toString().matches("tidemark[-.].*"))
              .toList()) {
        String name = jar.getFileName().toString().replaceFirst("-\\d.*", "");
        assertTrue(
            notices.contains(":" + name + ":"), () -> name + " is missing from THIRD-PARTY.txt");
      }
    }
  }

  @Test
  void theArchiveHasTheAlertsAndTheDashboard() throws IOException {
    for (String file : List.of("monitoring/alerts.yaml", "monitoring/dashboard.json")) {
      assertEquals(
          Files.readString(Product.repositoryRoot().resolve("deploy").resolve(file)),
          Files.readString(home.resolve(file)));
    }
  }

  @Test
  void theArchiveHasTheRunbookOfEachAlert() throws IOException {
    String alerts = Files.readString(home.resolve("monitoring/alerts.yaml"));
    List<MatchResult> links =
        Pattern.compile("runbook: (\\S+)#(\\w+)").matcher(alerts).results().toList();
    assertEquals(alerts.lines().filter(line -> line.contains("- alert:")).count(), links.size());
    for (MatchResult link : links) {
      String heading = "### " + link.group(2);
      List<String> page = Files.readAllLines(home.resolve(link.group(1)));
      assertTrue(page.stream().anyMatch(heading::equalsIgnoreCase), link.group());
    }
  }

  @Test
  void buildIsReproducible() {
    Result result = run(BUILD_TIMEOUT, Product.script("dist").toString(), "--check");
    assertTrue(result.describe().contains("two builds are equal"), result::describe);
  }
}
