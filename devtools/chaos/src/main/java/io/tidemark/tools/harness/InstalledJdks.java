package io.tidemark.tools.harness;

import io.tidemark.tools.process.ExternalCommand;
import io.tidemark.tools.process.ExternalCommand.Result;
import io.tidemark.tools.process.Product;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Locates installed JDKs, either under {@code /usr/lib/jvm} by the version in their {@code release}
 * file, or in the same way as the launcher script.
 */
final class InstalledJdks {
  private static final Path JVM_DIR = Path.of("/usr/lib/jvm");

  private InstalledJdks() {}

  static Optional<Path> find(int feature) {
    if (!Files.isDirectory(JVM_DIR)) {
      return Optional.empty();
    }
    try (Stream<Path> homes = Files.list(JVM_DIR)) {
      return homes
          .filter(home -> Files.isExecutable(home.resolve("bin/java")))
          .filter(home -> hasFeatureVersion(home, feature))
          .sorted()
          .findFirst();
    } catch (IOException unreadable) {
      throw new UncheckedIOException(unreadable);
    }
  }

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

  private static boolean hasFeatureVersion(Path home, int feature) {
    try {
      return Files.readString(home.resolve("release")).contains("JAVA_VERSION=\"" + feature);
    } catch (IOException e) {
      return false;
    }
  }
}
