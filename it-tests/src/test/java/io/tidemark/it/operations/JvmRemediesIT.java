package io.tidemark.it.operations;

import static io.tidemark.it.support.Remedies.TIMEOUT;
import static io.tidemark.it.support.Remedies.assertFails;
import static io.tidemark.it.support.Remedies.assertHasKey;
import static io.tidemark.it.support.Remedies.assertSucceeds;
import static io.tidemark.it.support.Remedies.ctl;
import static io.tidemark.it.support.Remedies.failToStart;
import static io.tidemark.it.support.Remedies.shell;
import static io.tidemark.it.support.Remedies.startWithKey;
import static io.tidemark.it.support.Remedies.withoutRootPermissions;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.it.support.ClustersExtension;
import io.tidemark.it.support.TidemarkctlRunner;
import io.tidemark.tools.harness.ClusterSpec;
import io.tidemark.tools.harness.ProcessCluster;
import io.tidemark.tools.process.ExternalCommand;
import io.tidemark.tools.process.MemberProcess;
import io.tidemark.tools.process.MemberSpec;
import io.tidemark.tools.process.Product;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Follows the remedies for an unsuitable JVM, class path or installation. */
@Tag("long")
class JvmRemediesIT {
  private static final String JVM_FLAGS = "TIDEMARK_JVM_FLAGS";

  @RegisterExtension final ClustersExtension clusters = ClustersExtension.perTest();

  @SuppressWarnings("NullAway.Init")
  private ProcessCluster cluster;

  @SuppressWarnings("NullAway.Init")
  private MemberProcess member;

  @SuppressWarnings("NullAway.Init")
  private MemberSpec spec;

  @BeforeEach
  void writeTheKeyAndStop() {
    cluster = startWithKey(clusters, ClusterSpec.of(1));
    member = cluster.member(0);
    spec = member.spec();
    member.kill();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          # Heap and flags | Remedy | Corrected heap and flags
          40m | raise -Xmx | 96m
          512m --memory-bytes=536870912 | give it more memory | 512m --memory-bytes=2147483648
          512m --memory-bytes=536870912 | lower -Xmx | 128m --memory-bytes=536870912
          128m --memory-bytes=536870912 --store-memory-bytes=536870912 | or --store-memory-bytes | 128m --memory-bytes=536870912 --store-memory-bytes=67108864
          """)
  void theMemoryWarningEnds(String wrong, String remedy, String corrected) {
    for (String settings : List.of(wrong, corrected)) {
      String[] words = settings.split(" ", -1);
      setJvmFlags(
          spec.withFlags(Arrays.copyOfRange(words, 1, words.length)), "-Xms32m -Xmx" + words[0]);
      assertStartsWithTheKey();
      List<String> warnings =
          member.output().lines().stream().filter(line -> line.contains(" under load")).toList();
      assertEquals(settings.equals(wrong) ? 1 : 0, warnings.size(), warnings::toString);
      warnings.forEach(warning -> assertTrue(warning.contains(remedy), warning));
      member.kill();
    }
  }

  /** The log has an entry that was accepted with a larger heap and a higher request limit. */
  @Test
  void aMemberThatRanOutOfMemoryRestartsWithALargerHeap() {
    String flags = "-XX:-ExitOnOutOfMemoryError -Xms16m -Xmx";
    String value = "v".repeat(10_000_000);
    setJvmFlags(spec.withFlags("--max-request-bytes=10485760"), flags + "512m");
    cluster.restart(0);
    cluster.client(0).put("large", value).orThrow();
    member.kill();
    setJvmFlags(spec, flags + "20m");
    failToStart(member, "raise the heap limit (-Xmx)");
    assertEquals(3, member.awaitExit(TIMEOUT));

    setJvmFlags(spec, flags + "512m");
    assertStartsWithTheKey();
    assertEquals("large\n" + value + "\n", assertSucceeds(ctl(cluster, 0, "get large")));
  }

  @Test
  void tcpWorksWithoutEpoll() {
    String noEpoll = "-Dio.netty.transport.noNative=true";
    setJvmFlags(spec.withFlags("--listen-peer-urls=unix://peer:1"), noEpoll);
    failToStart(member, "Unix sockets need epoll (Linux); use http or https peer URLs");
    setJvmFlags(spec, noEpoll);
    assertStartsWithTheKey();

    ExternalCommand get =
        TidemarkctlRunner.of("get", "key")
            .asProcess()
            .env(Map.of("TIDEMARKCTL_JVM_FLAGS", noEpoll));
    assertFails(get.withArgs("--endpoints=unix://client:1").run(TIMEOUT), "use a TCP endpoint");
    assertEquals(
        "key\nvalue\n",
        assertSucceeds(get.withArgs("--endpoints=" + spec.endpoint()).run(TIMEOUT)));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          org/apache/ratis/thirdparty/com/google/protobuf/ByteString.class | | exclude org.apache.ratis from your build
          META-INF/maven/org.apache.ratis/ratis-server/pom.properties | version=3.2.2 | use only the Ratis in tidemark-ratis
          META-INF/maven/org.apache.ratis/ratis-server/pom.properties | | put tidemark-ratis, with version
          """)
  void aMemberStartsWithOnlyItsOwnRatis(String resource, @Nullable String content, String remedy)
      throws IOException {
    Path file = cluster.directory().resolve("other").resolve(resource);
    Files.createDirectories(file.getParent());
    Files.writeString(file, Objects.requireNonNullElse(content, ""));
    setJvmFlags(spec, "-Xbootclasspath/a:other");
    failToStart(member, remedy);
    Files.delete(file);
    assertStartsWithTheKey();
  }

  @ParameterizedTest
  @CsvSource({
    "missing, JAVA_HOME, 'install Java 25 or newer, and set JAVA_HOME or TIDEMARK_JAVA_HOME to it'",
    "old, TIDEMARK_JAVA_HOME, set JAVA_HOME or TIDEMARK_JAVA_HOME to Java 25 or newer"
  })
  void theLauncherUsesTheJavaInEitherVariable(String wrong, String variable, String remedy) {
    shell(
        cluster,
        "mkdir -p old/bin; install /dev/null old/bin/java; echo 'JAVA_VERSION=\"24.0.2\"' >old/release");
    member.setProgram(Product.installation().resolve("bin/tidemark"));
    member.setSpec(spec.withEnvironment(Map.of("TIDEMARK_JAVA_HOME", "", "JAVA_HOME", wrong)));
    failToStart(member, remedy);
    member.setSpec(
        member.spec().withEnvironment(Map.of(variable, System.getProperty("java.home"))));
    assertStartsWithTheKey();
  }

  @Test
  @Timeout(600)
  void anInstallationWorksWithoutACacheUntilItsOwnerTrainsIt() {
    Path copy = cluster.directory().resolve("copy");
    shell(
        cluster,
        "mkdir copy; cd '" + Product.installation() + "'; cp -Rp bin conf lib '" + copy + "'");
    Map<String, String> environment =
        Map.of(
            "TIDEMARK_JAVA_HOME",
            ClusterSpec.newestJdk().toString(),
            JVM_FLAGS,
            MemberProcess.JVM_FLAGS);
    ExternalCommand train =
        withoutRootPermissions().withArgs(copy.resolve("bin/train").toString()).env(environment);
    shell(cluster, "chmod a-w copy");
    assertFails(train.run(TIMEOUT), "run this as the owner of the installation");
    shell(cluster, "chmod u+w copy");

    assertFails(
        train.env(Map.of("JAVA_TOOL_OPTIONS", "-XX:+NoSuchFlag")).run(TIMEOUT),
        "tidemark works without the cache");
    member.setProgram(copy.resolve("bin/tidemark"));
    member.setSpec(spec.withEnvironment(environment));
    assertStartsWithTheKey();
    member.kill();

    assertSucceeds(train.run(Duration.ofMinutes(8)));
    shell(cluster, "test -s copy/cache/*.aot");
    assertStartsWithTheKey();
  }

  private void setJvmFlags(MemberSpec base, String flags) {
    member.setSpec(base.withEnvironment(Map.of(JVM_FLAGS, MemberProcess.JVM_FLAGS + " " + flags)));
  }

  private void assertStartsWithTheKey() {
    cluster.restart(0);
    assertHasKey(cluster.client(0));
  }
}
