package io.tidemark.it.clients;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.clusterconfig.TidemarkVersion;
import io.tidemark.tools.process.Product;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Checks the contents of the shaded testkit. {@code scripts/examples} runs clusters on it. */
@Tag("clients")
class ShadedTestkitIT {
  /** Names that no other jar can have, and files that a class path may have more than once. */
  private static final Pattern OWN =
      Pattern.compile(
          "io/tidemark/.*|META-INF/((services/|maven/)?io\\.tidemark[./].*|MANIFEST\\.MF|LICENSE|NOTICE|THIRD-PARTY\\.txt|spring\\.factories)");

  private static Set<String> shadedFiles() throws IOException {
    Path jar =
        Product.repositoryRoot()
            .resolve(
                "libraries/testkit-shaded/target/tidemark-testkit-shaded-"
                    + TidemarkVersion.TIDEMARK
                    + ".jar");
    try (ZipFile zip = new ZipFile(jar.toFile())) {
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
