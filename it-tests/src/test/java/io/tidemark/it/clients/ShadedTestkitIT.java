package io.tidemark.it.clients;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.clusterconfig.TidemarkVersion;
import io.tidemark.tools.harness.ClusterSpec;
import io.tidemark.tools.process.ExternalCommand;
import io.tidemark.tools.process.Product;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Checks the contents of the shaded testkit. {@code scripts/examples} runs clusters on it. */
@Tag("clients")
class ShadedTestkitIT {
  /** Names that no other jar can have, and files that a class path may have more than once. */
  private static final Pattern OWN =
      Pattern.compile(
          "io/tidemark/.*|META-INF/((services/|maven/)?io\\.tidemark[./].*|MANIFEST\\.MF|LICENSE|NOTICE|THIRD-PARTY\\.txt|spring\\.factories)");

  private static final Path JAR =
      Product.repositoryRoot()
          .resolve(
              "libraries/testkit-shaded/target/tidemark-testkit-shaded-"
                  + TidemarkVersion.TIDEMARK
                  + ".jar");

  private static Set<String> shadedFiles() throws IOException {
    try (ZipFile zip = new ZipFile(JAR.toFile())) {
      return zip.stream()
          .filter(entry -> !entry.isDirectory())
          .map(ZipEntry::getName)
          .collect(Collectors.toSet());
    }
  }

  @Test
  void noFileCanClashWithAnotherJar() throws IOException {
    assertEquals(
        List.of(), shadedFiles().stream().filter(OWN.asMatchPredicate().negate()).toList());
  }

  /** Runs the application of the test kit's {@code FreshJvmTest}, without an SLF4J backend. */
  @Test
  @Tag("long")
  void membersLeaveTheJvmUnchangedAndPrintNothing(@TempDir Path directory) throws IOException {
    String classPath =
        Stream.of(System.getProperty("java.class.path").split(":", -1))
            .filter(jar -> jar.matches(".*/(rocksdbjni|slf4j-api)-[^/]*"))
            .collect(Collectors.joining(":", directory + ":" + JAR + ":", ""));
    Path sources =
        Product.repositoryRoot().resolve("libraries/testkit/src/test/java/io/tidemark/testkit");
    ExternalCommand.Result compiled =
        ExternalCommand.of(ClusterSpec.newestJdk() + "/bin/javac", "-cp", classPath)
            .withArgs("-d", directory.toString(), "HostApplication.java")
            .withArgs("JvmResourceSnapshot.java", "MemberHttpClient.java")
            .inDirectory(sources)
            .run(Duration.ofMinutes(1));
    assertEquals(0, compiled.exitCode(), compiled::describe);

    ExternalCommand.Result result =
        ExternalCommand.of(ClusterSpec.newestJdk() + "/bin/java", "-cp", classPath)
            .withArgs("--add-opens=java.base/java.lang=ALL-UNNAMED")
            .withArgs("--add-opens=java.base/java.security=ALL-UNNAMED")
            .withArgs("-Djava.io.tmpdir=" + Files.createDirectory(directory.resolve("tmp")))
            .withArgs("io.tidemark.testkit.HostApplication", directory.toString())
            .run(Duration.ofMinutes(3));
    assertEquals(0, result.exitCode(), result::describe);
    // The JDK warns about native access, and SLF4J about its missing backend.
    assertEquals(
        "", (result.out() + result.err()).replaceAll("(?m)^(WARNING:|SLF4J).*", "").strip());
  }

  @ParameterizedTest
  @ValueSource(strings = {"cluster-config", "raft-core", "server", "libraries/testkit"})
  void noResourceOfAModuleIsLeftOut(String module) throws IOException {
    Set<String> shaded = shadedFiles();
    Path resources = Product.repositoryRoot().resolve(module).resolve("src/main/resources");
    try (Stream<Path> files = Files.walk(resources)) {
      assertEquals(
          List.of(),
          files
              .filter(Files::isRegularFile)
              .map(file -> resources.relativize(file).toString())
              .map(name -> name.replace("services/org.", "services/io.tidemark.shaded.org."))
              .filter(name -> !shaded.contains(name))
              .toList());
    }
  }
}
