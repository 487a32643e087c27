package io.tidemark.it.clients;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.clusterconfig.TidemarkVersion;
import io.tidemark.tools.process.Product;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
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

  private static Set<String> files(Path jar) throws IOException {
    try (ZipFile zip = new ZipFile(jar.toFile())) {
      return zip.stream()
          .filter(entry -> !entry.isDirectory())
          .map(ZipEntry::getName)
          .collect(Collectors.toSet());
    }
  }

  private static Path jar(String module) {
    return Product.repositoryRoot()
        .resolve("%1$s/target/tidemark-%1$s-%2$s.jar".formatted(module, TidemarkVersion.TIDEMARK));
  }

  @Test
  void noFileCanClashWithAnotherJar() throws IOException {
    assertEquals(
        List.of(),
        files(jar("testkit-shaded")).stream().filter(OWN.asMatchPredicate().negate()).toList());
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "backup",
        "cluster-config",
        "mvcc",
        "raft-core",
        "server",
        "statemachine",
        "testkit",
        "watch"
      })
  void noResourceOfAModuleIsLeftOut(String module) throws IOException {
    Set<String> shaded = files(jar("testkit-shaded"));
    assertEquals(
        List.of(),
        files(jar(module)).stream()
            .filter(name -> !name.startsWith("META-INF/") && !shaded.contains(name))
            .toList());
  }
}
