package io.tidemark.it.operations;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.clusterconfig.TidemarkVersion;
import io.tidemark.tools.process.ExternalCommand;
import io.tidemark.tools.process.ExternalCommand.Result;
import io.tidemark.tools.process.Product;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Tests that the Maven artifacts meet the requirements of Maven Central, and that projects can use
 * them.
 */
@Tag("long")
@Timeout(1500)
class PublishIT {
  /** The libraries, and the modules that their POMs refer to. */
  private static final List<String> ARTIFACTS =
      List.of(
          "tidemark",
          "tidemark-api",
          "tidemark-backup",
          "tidemark-backup-s3",
          "tidemark-bom",
          "tidemark-checker",
          "tidemark-cluster-config",
          "tidemark-common",
          "tidemark-jetcd-cache",
          "tidemark-member",
          "tidemark-mvcc",
          "tidemark-raft-core",
          "tidemark-ratis",
          "tidemark-server",
          "tidemark-spring-boot-starter",
          "tidemark-standby",
          "tidemark-statemachine",
          "tidemark-testkit",
          "tidemark-testkit-compat",
          "tidemark-testkit-shaded",
          "tidemark-values",
          "tidemark-watch");

  @Test
  void dryRunSucceeds() throws IOException {
    Result result =
        ExternalCommand.of(Product.script("publish").toString(), "--dry-run")
            .run(Duration.ofMinutes(20));
    assertEquals(0, result.exitCode(), result::describe);
    String release = TidemarkVersion.TIDEMARK.replace("-SNAPSHOT", "");
    assertEquals(
        ARTIFACTS.size() + " artifacts of " + release + " are ready to publish",
        result.out().strip());
    try (Stream<Path> published =
        Files.list(Product.repositoryRoot().resolve("target/publish/repository/io/tidemark"))) {
      assertEquals(
          ARTIFACTS, published.map(path -> path.getFileName().toString()).sorted().toList());
    }
  }
}
