package io.tidemark.it.operations;

import static io.tidemark.tools.process.MemberProcess.READY_LINE;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.abort;

import io.tidemark.tools.client.MemberClient;
import io.tidemark.tools.harness.ClusterSpec;
import io.tidemark.tools.process.Await;
import io.tidemark.tools.process.Cgroup;
import io.tidemark.tools.process.ExternalCommand;
import io.tidemark.tools.process.ExternalCommand.Result;
import io.tidemark.tools.process.ExternalCommand.Running;
import io.tidemark.tools.process.MemberProcess;
import io.tidemark.tools.process.PortAllocator;
import io.tidemark.tools.process.Product;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.ConnectException;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the launcher script and {@code java -jar}, as a service manager runs them. */
@Tag("operations")
class LauncherIT {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final Duration BUILD_TIMEOUT = Duration.ofMinutes(10);
  private static final long MIB = 1 << 20;

  @TempDir Path directory;

  private static ExternalCommand tidemark(String... flags) {
    return ExternalCommand.of(Product.script("tidemark").toString()).withArgs(flags);
  }

  /**
   * Returns the launcher as distributed, bypassing the JDK selection of the repository's wrapper
   * script.
   */
  private static ExternalCommand installedLauncher() {
    return ExternalCommand.of(Product.installation().resolve("bin/tidemark").toString());
  }

  @BeforeAll
  static void build() {
    Result result =
        ExternalCommand.of(Product.script("cluster").toString(), "build")
            .env(Map.of("TIDEMARK_JVM_FLAGS", MemberProcess.JVM_FLAGS))
            .run(BUILD_TIMEOUT);
    assertEquals(0, result.exitCode(), result::describe);
  }

  @Test
  void versionComesFromTheBuildAndNeedsNoJvm() throws IOException {
    Matcher pom =
        Pattern.compile("<revision>(.*?)</revision>")
            .matcher(Files.readString(Product.repositoryRoot().resolve("pom.xml")));
    assertTrue(pom.find());
    // These two files cannot refer to the POM.
    assertEquals(
        List.of("-Dtidemark.version=" + pom.group(1)),
        Files.readAllLines(
            Product.repositoryRoot().resolve("libraries/examples/.mvn/maven.config")));
    assertEquals(
        List.of("version: " + pom.group(1), "appVersion: " + pom.group(1)),
        Files.readAllLines(Product.repositoryRoot().resolve("deploy/helm/tidemark/Chart.yaml"))
            .stream()
            .filter(line -> line.matches("(version|appVersion):.*"))
            .toList());
    Result result =
        tidemark("--version").env(Map.of("TIDEMARK_JAVA_HOME", "/nowhere")).run(TIMEOUT);
    assertEquals(0, result.exitCode(), result::describe);
    List<String> expected = List.of("etcd Version: 3.7.1", "Tidemark Version: " + pom.group(1));
    assertEquals(expected, result.out().lines().toList());
    assertEquals(
        expected, plainJar().withArgs("--version").run(TIMEOUT).out().lines().limit(2).toList());
    Result older = tidemark("-version").env(Map.of("ETCD_COMPAT_VERSION", "3.6.14")).run(TIMEOUT);
    assertEquals("etcd Version: 3.6.14", older.out().lines().findFirst().orElseThrow());
  }

  @Test
  void reportsAllInvalidFlagsAndCreatesNoDataDir() {
    Path data = directory.resolve("data");
    Result result =
        tidemark(
                "--data-dir",
                data.toString(),
                "--no-such-flag=1",
                "--heartbeat-interval=fast",
                "--discovery-token=t",
                "-listen-client-urls",
                "ftp://127.0.0.1:1")
            .run(TIMEOUT);
    assertEquals(2, result.exitCode(), result::describe);
    for (String invalidFlag :
        List.of(
            "no-such-flag",
            "heartbeat-interval",
            "both --discovery-token and --discovery-endpoints must be set",
            "ftp://127.0.0.1:1")) {
      assertTrue(
          result.err().contains(invalidFlag), () -> invalidFlag + " in " + result.describe());
    }
    assertFalse(Files.exists(data), "data directory");
  }

  @Test
  void rejectsAnotherRatisVersionAndCreatesNoDataDir() throws IOException {
    Path metadata = directory.resolve("classes/META-INF/maven/org.apache.ratis/ratis-server");
    Files.writeString(Files.createDirectories(metadata).resolve("pom.properties"), "version=3.2.2");
    Path data = directory.resolve("data");
    Result result =
        tidemark("--data-dir=" + data)
            .env(Map.of("TIDEMARK_JVM_FLAGS", "-Xbootclasspath/a:" + directory.resolve("classes")))
            .run(TIMEOUT);
    assertEquals(1, result.exitCode(), result::describe);
    assertTrue(
        result
            .err()
            .contains(
                "failed to start: unsupported version 3.2.2 of org.apache.ratis:ratis-server"),
        result::describe);
    assertFalse(Files.exists(data), "data directory");
  }

  @Test
  void enablesFinalFieldMutationFromJdk26() throws IOException {
    Path java = Files.createDirectory(directory.resolve("bin")).resolve("java");
    assertTrue(Files.writeString(java, "#!/bin/sh\necho \"$@\"\n").toFile().setExecutable(true));
    for (int feature : List.of(25, 26)) {
      Files.writeString(directory.resolve("release"), "JAVA_VERSION=\"" + feature + "\"\n");
      Result result =
          installedLauncher().env(Map.of("TIDEMARK_JAVA_HOME", directory.toString())).run(TIMEOUT);
      assertEquals(
          feature == 26,
          result.out().contains(" --enable-final-field-mutation=ALL-UNNAMED "),
          result::describe);
    }
  }

  @ParameterizedTest
  @CsvSource({
    "--memory-bytes=536870912 --max-request-bytes=4194304, '', 2097152",
    "-max-request-bytes 10485760 -memory-bytes 1073741824, '', 2097152",
    "--memory-bytes=1073741824, 10485760, 2097152",
    "--memory-bytes=268435456 --max-request-bytes=4194304, '', 131072",
    "--memory-bytes=1073741824 --max-request-bytes=1572864, 10485760, ''",
    "--memory-bytes=1073741824 --max-request-bytes=large, '', ''",
    "--memory-bytes=1073741824, '', ''",
    "--memory-bytes=2147483648 --max-request-bytes=10485760, '', ''"
  })
  void returnsTheFreedBlocksOfLargeRequestsUnderASmallBudget(
      String flags, String variable, String threshold) throws IOException {
    Path java = Files.createDirectory(directory.resolve("bin")).resolve("java");
    Files.writeString(java, "#!/bin/sh\necho \"$MALLOC_MMAP_THRESHOLD_\"\n");
    assertTrue(java.toFile().setExecutable(true));
    Result result =
        installedLauncher()
            .withArgs(flags.split(" "))
            .env(
                Map.of(
                    "TIDEMARK_JAVA_HOME",
                    directory.toString(),
                    "ETCD_MAX_REQUEST_BYTES",
                    variable,
                    "MALLOC_MMAP_THRESHOLD_",
                    ""))
            .run(TIMEOUT);
    assertEquals(0, result.exitCode(), result::describe);
    assertEquals(threshold, result.out().strip());
  }

  @Test
  void usesAotCacheWhenRunThroughSymlinks() throws IOException {
    Path launcher = Product.installation().resolve("bin/tidemark");
    Files.createSymbolicLink(directory.resolve("absolute link"), launcher);
    Files.createSymbolicLink(directory.resolve("etcd"), Path.of("absolute link"));
    Result help = ExternalCommand.of("./etcd", "--help").inDirectory(directory).run(TIMEOUT);
    assertEquals(0, help.exitCode(), help::describe);
    assertTrue(help.out().contains("listen-client-urls"), help::describe);

    Path ctl = Files.createSymbolicLink(directory.resolve("ctl"), Product.script("tidemarkctl"));
    Result version =
        ExternalCommand.of(ctl.toString(), "version")
            .env(Map.of("TIDEMARKCTL_JVM_FLAGS", "-Xlog:class+load"))
            .run(TIMEOUT);
    assertTrue(version.out().contains("tidemarkctl version: "), version::err);
    assertTrue(version.out().contains("io.tidemark.ctl.CtlMain source: shared objects file"));

    Path member = Files.createSymbolicLink(directory.resolve("member"), Product.script("tidemark"));
    Result loaded =
        ExternalCommand.of(member.toString(), "--help")
            .env(Map.of("TIDEMARK_JVM_FLAGS", "-Xlog:class+load"))
            .env(Map.of("TIDEMARK_CLASSPATH", Product.testHooks().toString()))
            .run(TIMEOUT);
    assertTrue(loaded.out().contains("io.tidemark.server.Main source: shared objects file"));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"", "-XX:-UseCompactObjectHeaders", "-XX:-UseCompressedOops", "-XX:+UseZGC"})
  void startsWithoutErrorsInAnyObjectLayout(String flag) {
    for (String launcher : List.of("tidemark", "tidemarkctl")) {
      Result help =
          ExternalCommand.of(Product.script(launcher).toString(), "--help")
              .env(Map.of("TIDEMARK_JVM_FLAGS", flag, "TIDEMARKCTL_JVM_FLAGS", flag))
              .run(TIMEOUT);
      assertEquals(0, help.exitCode(), help::describe);
      assertEquals("", help.err(), launcher);
    }
  }

  @Test
  void javaComesFromTidemarkJavaHomeThenJavaHomeThenPath() throws IOException {
    Map<String, String> unset = Map.of("TIDEMARK_JAVA_HOME", "", "JAVA_HOME", "");
    ExternalCommand launcher = installedLauncher().env(unset).env(Map.of("JAVA_HOME", "/second"));
    Result first = launcher.env(Map.of("TIDEMARK_JAVA_HOME", "/first")).run(TIMEOUT);
    assertEquals(1, first.exitCode());
    assertTrue(first.err().contains("no java in /first; install Java 25"), first::describe);
    assertTrue(launcher.run(TIMEOUT).err().contains("no java in /second;"));

    Path bin = Files.createDirectories(directory.resolve("old/bin"));
    assertTrue(Files.createFile(bin.resolve("java")).toFile().setExecutable(true));
    Files.writeString(bin.resolveSibling("release"), "JAVA_VERSION=\"24.0.2\"\n");
    Result old =
        installedLauncher()
            .env(unset)
            .env(Map.of("PATH", bin + ":" + System.getenv("PATH")))
            .run(TIMEOUT);
    assertEquals(1, old.exitCode());
    assertTrue(old.err().contains(bin.resolve("java") + " is too old"), old::describe);
  }

  @Test
  void extraFlagsOverrideJvmOptions() {
    Map<String, String> small = jvmFlags(tidemark(), "-XX:ActiveProcessorCount=1");
    assertEquals("true", small.get("UseG1GC"));
    assertEquals("true", small.get("UseCompactObjectHeaders"));
    assertEquals("true", small.get("ExitOnOutOfMemoryError"));
    Map<String, String> changed =
        jvmFlags(tidemark(), "-Xmx3g  -XX:+UseSerialGC -XX:MaxTenuringThreshold=5");
    assertEquals("true", changed.get("UseSerialGC"));
    assertEquals(3072 * MIB, Long.parseLong(changed.get("MaxHeapSize")));
    assertEquals("5", changed.get("MaxTenuringThreshold"));
  }

  @Test
  void theCompilerInlinesLessOnFewProcessors() {
    // GNU nproc obeys this variable.
    assertEquals(
        "6", jvmFlags(tidemark().env(Map.of("OMP_NUM_THREADS", "2")), "").get("MaxInlineLevel"));
  }

  @Test
  void theOptimizingCompilerNeedsHalfAProcessor() {
    Map.of(499, "1", 500, "4")
        .forEach((millicores, level) -> {
          try (Cgroup cgroup = newCgroup(() -> Cgroup.withCpuLimit(millicores))) {
            assertEquals(level, jvmFlags(tidemarkIn(cgroup), "").get("TieredStopAtLevel"));
          }
        });
  }

  @Test
  void theHeapFollowsTheMemoryLimitOfTheCgroup() throws IOException {
    try (Cgroup cgroup = newCgroup(() -> Cgroup.withMemoryLimit(512 * MIB))) {
      for (var mib : Map.of(256, 96, 512, 192, 1600, 800).entrySet()) {
        cgroup.setLimit(mib.getKey() * MIB);
        Map<String, String> flags = jvmFlags(tidemarkIn(cgroup), "");
        assertEquals(mib.getValue() * MIB, Long.parseLong(flags.get("MaxHeapSize")));
        assertEquals(mib.getKey() == 256 ? "1" : "4", flags.get("TieredStopAtLevel"));
      }
    }
  }

  @Test
  void theHeapFollowsTheMemoryBudget() {
    Map<String, String> variable = Map.of("ETCD_MEMORY_BYTES", Long.toString(512 * MIB));
    Map<ExternalCommand, Integer> heapMib =
        Map.of(
            tidemark().env(variable), 192,
            tidemark("--memory-bytes", Long.toString(1024 * MIB)).env(variable), 512,
            tidemark("-memory-bytes=" + (1L << 40), "--store-memory-bytes=" + 256 * MIB), 16_384);
    heapMib.forEach((launcher, mib) ->
        assertEquals(mib * MIB, Long.parseLong(jvmFlags(launcher, "").get("MaxHeapSize"))));
  }

  private static ExternalCommand tidemarkIn(Cgroup cgroup) {
    return ExternalCommand.of("env")
        .withArgs(cgroup.commandPrefix().toArray(String[]::new))
        .withArgs(Product.script("tidemark").toString());
  }

  private static Cgroup newCgroup(Callable<Cgroup> factory) {
    try {
      return factory.call();
    } catch (Exception e) {
      return abort("cannot create a cgroup: " + e);
    }
  }

  /** JDK 25 may load classes from an AOT cache without checking the jars that they came from. */
  @Test
  void ignoresAotCacheOfDifferentJars() throws IOException {
    Path home = Product.installation();
    Path copy = directory.resolve("copy");
    Files.createDirectories(copy.resolve("lib"));
    String commands = "cp -Rp bin conf \"$0\" && cp -p lib/tidemark*.jar \"$0/lib\"";
    assertEquals(
        0,
        ExternalCommand.of("sh", "-c", commands, copy.toString())
            .inDirectory(home)
            .run(TIMEOUT)
            .exitCode());
    Files.createSymbolicLink(copy.resolve("cache"), home.resolve("cache"));
    ExternalCommand launcher =
        ExternalCommand.of(copy.resolve("bin/tidemark").toString())
            .env(Map.of("TIDEMARK_JAVA_HOME", ClusterSpec.newestJdk().toString()));
    assertTrue(usesCache(launcher));

    // Change the content of a jar, but keep its name, size and modification time.
    Path jar =
        list(copy.resolve("lib")).stream()
            .filter(file -> file.getFileName().toString().startsWith("tidemark-server-"))
            .findFirst()
            .orElseThrow();
    FileTime time = Files.getLastModifiedTime(jar);
    byte[] bytes = Files.readAllBytes(jar);
    bytes[bytes.length / 2] ^= 1;
    Files.setLastModifiedTime(Files.write(jar, bytes), time);
    assertFalse(usesCache(launcher));
  }

  private static boolean usesCache(ExternalCommand launcher) {
    Map<String, String> flags = Map.of("TIDEMARK_JVM_FLAGS", "-XX:+PrintVMOptions -version");
    return launcher.env(flags).run(TIMEOUT).out().matches("(?s).*AOTCache=.*");
  }

  /** Returns the JVM's effective flags. The JVM exits without starting a member. */
  private static Map<String, String> jvmFlags(ExternalCommand launcher, String extra) {
    Result result =
        launcher
            .env(Map.of("TIDEMARK_JVM_FLAGS", extra + " -XX:+PrintFlagsFinal -version"))
            .run(TIMEOUT);
    assertEquals(0, result.exitCode(), result::describe);
    Map<String, String> flags = new HashMap<>();
    Pattern.compile("(\\w+) += (\\S*)")
        .matcher(result.out())
        .results()
        .forEach(flag -> flags.put(flag.group(1), flag.group(2)));
    return flags;
  }

  /**
   * Libraries catch {@link OutOfMemoryError}, so without an explicit check the member would keep
   * running in a broken state.
   */
  @Test
  void exitsOnOutOfMemoryWithoutJvmFlags() throws Exception {
    int port = PortAllocator.allocate();
    ExternalCommand small =
        singleMember(plainJar("-Xmx26m", "-XX:MaxDirectMemorySize=1g"), port)
            .withArgs("--max-request-bytes=16777216");
    // A larger heap writes an entry, which the small one has no room to replay.
    ExternalCommand large = small.env(Map.of("_JAVA_OPTIONS", "-Xmx1g"));
    try (Running member = large.start(directory.resolve("large.log"));
        MemberClient client = MemberClient.connect(port)) {
      member.output().awaitLine("ready", line -> line.contains(READY_LINE), TIMEOUT);
      client.withTimeout(TIMEOUT).put("k", "v".repeat(16_000_000)).orThrow();
      member.process().destroyForcibly().waitFor();
    }
    try (Running member = small.start(directory.resolve("member.log"))) {
      member
          .output()
          .awaitLine("warning", line -> line.contains("a heap of at least 96 MiB"), TIMEOUT);
      member.output().awaitLine("cause", line -> line.contains("raise the heap limit"), TIMEOUT);
      assertTrue(
          member.process().waitFor(TIMEOUT.toSeconds(), TimeUnit.SECONDS), "the member must exit");
      assertEquals(3, member.process().exitValue());
    }
  }

  /** Runs {@code java -jar}. Its two JVM flags only save CPU time and avoid a temporary file. */
  private static ExternalCommand plainJar(String... jvmFlags) {
    return ExternalCommand.of(Path.of(System.getProperty("java.home"), "bin", "java").toString())
        .withArgs("-XX:TieredStopAtLevel=1", "-XX:-UsePerfData")
        .withArgs(jvmFlags)
        .withArgs("-jar", Product.installation().resolve("lib/tidemark.jar").toString());
  }

  private static List<Path> list(Path directory) {
    try (Stream<Path> files = Files.list(directory)) {
      return files.toList();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Test
  void theInstallationContainsNoTestHooks() throws IOException {
    List<String> entries = new ArrayList<>();
    for (Path file : list(Product.installation().resolve("lib"))) {
      if (file.toString().endsWith(".jar")) {
        try (ZipFile jar = new ZipFile(file.toFile())) {
          jar.stream()
              .map(ZipEntry::getName)
              .filter(name ->
                  name.matches(
                      "(?i).*io.tidemark(.*failpoint|.*simulator|/tools/|.*/fixtures/).*[^/]"))
              .forEach(entries::add);
        }
      }
    }
    assertEquals(
        List.of(
            "io/tidemark/common/failpoint/Failpoint.class",
            "io/tidemark/common/failpoint/FailpointController.class",
            "io/tidemark/common/failpoint/package-info.class",
            "io/tidemark/member/store/CompactionFailpoints.class",
            "io/tidemark/statemachine/feature/SupportedLevels$Simulator.class"),
        entries.stream().sorted().toList());
  }

  /**
   * When a configuration file is given, flags and environment variables are ignored. Without the
   * test hooks, so are gofail's variables.
   */
  @Test
  void configFileOverridesFlagsAndEnvironment() throws Exception {
    List<Integer> ports = PortAllocator.allocate(3);
    String client = "http://127.0.0.1:" + ports.get(0);
    String peer = "http://127.0.0.1:" + ports.get(1);
    Path temporary = Files.createDirectory(directory.resolve("tmp"));
    Path file = directory.resolve("member.yaml");
    Files.writeString(
        file,
        """
        name: filed
        data-dir: %s
        listen-client-urls: %s
        advertise-client-urls: %s
        listen-peer-urls: %s
        initial-advertise-peer-urls: %s
        initial-cluster: filed=%s
        """
            .formatted(directory.resolve("data"), client, client, peer, peer, peer));
    try (Running member =
        tidemark("--config-file=" + file, "--name=ignored")
            .env(
                Map.of(
                    "ETCD_DATA_DIR",
                    directory.resolve("ignored").toString(),
                    "GOFAIL_HTTP",
                    "127.0.0.1:" + ports.get(2),
                    "GOFAIL_FAILPOINTS",
                    "raftBeforeSave=panic",
                    "TIDEMARK_JVM_FLAGS",
                    MemberProcess.JVM_FLAGS + " -Djava.io.tmpdir=" + temporary))
            .start(directory.resolve("member.log"))) {
      member.output().awaitLine("ready", line -> line.contains(READY_LINE), TIMEOUT);
      assertFalse(Files.exists(directory.resolve("ignored")));
      assertThrows(ConnectException.class, () -> new Socket("127.0.0.1", ports.get(2)).close());
      assertEquals(List.of(), list(temporary), "a killed member would leak these temporary files");
      member.process().destroy();
      assertTrue(
          member.process().waitFor(TIMEOUT.toSeconds(), TimeUnit.SECONDS), "the member must exit");
      assertEquals(0, member.process().exitValue());
    }
  }

  /** Units for etcd give no arguments, and all settings in an environment file. */
  @ParameterizedTest
  @ValueSource(strings = {"json", "console"})
  void startsFromVariablesAloneAndLogsNoSecret(String format) throws Exception {
    List<Integer> ports = PortAllocator.allocate(2);
    String client = "http://user:hunter2@127.0.0.1:" + ports.get(0);
    String peer = "http://user:hunter2@127.0.0.1:" + ports.get(1);
    Path log = directory.resolve("member.log");
    Map<String, String> variables =
        Map.of(
            "ETCD_DATA_DIR",
            directory.resolve("data").toString(),
            "ETCD_LISTEN_CLIENT_URLS",
            client,
            "ETCD_ADVERTISE_CLIENT_URLS",
            client + "?key=hunter2",
            "ETCD_LISTEN_PEER_URLS",
            peer,
            "ETCD_INITIAL_ADVERTISE_PEER_URLS",
            peer,
            "ETCD_INITIAL_CLUSTER_TOKEN",
            "hunter2",
            "ETCD_ROOT_PASSWORD",
            "hunter2",
            "ETCD_ROOT_PASSWD",
            "hunter2",
            "ETCD_LOG_LEVEL",
            "debug",
            "ETCD_LOG_FORMAT",
            format);
    try (Running member = tidemark().env(variables).start(log)) {
      member.output().awaitLine("ready", line -> line.contains(READY_LINE), TIMEOUT);
      assertEquals(
          List.of(),
          Files.readAllLines(log).stream().filter(line -> line.contains("hunter2")).toList());
    }
  }

  /** Adds the flags for a single-member cluster. */
  private ExternalCommand singleMember(ExternalCommand launcher, int clientPort) {
    String client = "http://127.0.0.1:" + clientPort;
    String peer = "http://127.0.0.1:" + PortAllocator.allocate();
    return launcher.withArgs(
        "--name=m",
        "--data-dir=" + directory.resolve("m"),
        "--listen-client-urls=" + client,
        "--advertise-client-urls=" + client,
        "--listen-peer-urls=" + peer,
        "--initial-advertise-peer-urls=" + peer,
        "--initial-cluster=m=" + peer);
  }

  private static boolean contains(Path log, String text) {
    try {
      return Files.readString(log).contains(text);
    } catch (NoSuchFileException rotating) {
      return false;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /**
   * A full log file from a previous run is renamed as etcd would name it, and logging continues in
   * a new file.
   */
  @Test
  void rotatesFullLogFile() throws Exception {
    Path logs = Files.createDirectory(directory.resolve("logs"));
    Path log = Files.writeString(logs.resolve("m.log"), "x".repeat(1 << 20));
    try (Running member =
        singleMember(tidemark(), PortAllocator.allocate())
            .env(Map.of("TIDEMARK_JVM_FLAGS", MemberProcess.JVM_FLAGS))
            .withArgs(
                "--log-outputs=" + log + ",stderr",
                "--enable-log-rotation",
                "--log-rotation-config-json={\"maxsize\": 1}")
            .start(directory.resolve("member.log"))) {
      member.output().awaitLine("ready", line -> line.contains(READY_LINE), TIMEOUT);
      // Each output has its own writer thread, so the file can be behind stderr.
      Await.until("the ready line in the log file", TIMEOUT, () -> contains(log, READY_LINE));
      List<Path> rotated = list(logs).stream().filter(file -> !file.equals(log)).toList();
      assertEquals(1, rotated.size(), rotated::toString);
      String name = rotated.get(0).getFileName().toString();
      assertTrue(name.matches("m-\\d{4}-\\d\\d-\\d\\dT\\d\\d-\\d\\d-\\d\\d\\.\\d{3}\\.log"), name);
      assertEquals(1 << 20, Files.size(rotated.get(0)));
    }
  }
}
