package io.tidemark.tools.harness;

import io.tidemark.tools.process.ExternalCommand;
import io.tidemark.tools.process.ExternalCommand.Result;
import io.tidemark.tools.process.Product;
import java.nio.file.Path;
import java.time.Duration;

/** Locates an installed JDK in the same way as the repository's scripts. */
final class InstalledJdks {
  private InstalledJdks() {}

  /**
   * Returns the default JDK by calling the shell function that {@code scripts/tidemark} uses, so
   * that the two always agree.
   */
  static Path newest() {
    Result found =
        ExternalCommand.of("bash", "-c", ". \"$0\"; find_jdk; printf %s \"$JDK\"")
            .withArgs(Product.script("common.sh").toString())
            .run(Duration.ofSeconds(20));
    if (found.exitCode() != 0) {
      throw new IllegalStateException("failed to find a JDK: " + found.describe());
    }
    return Path.of(found.out());
  }
}
