package io.tidemark.it.process;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * What a member process runs. Both understand the same flags and print the same ready line; the
 * second checks the rig itself against the original.
 */
public enum Product {
  /** Ours, through {@code scripts/tidemark}. */
  TIDEMARK,
  /** A real etcd: see {@link EtcdBinaries}. */
  ETCD;

  /** The one that {@code it.product} names; ours unless told. */
  public static Product underTest() {
    return valueOf(System.getProperty("it.product", "tidemark").toUpperCase(Locale.ROOT));
  }

  /** The command line's first words. */
  List<String> command() {
    return this == TIDEMARK ? List.of(script("tidemark").toString()) : List.of(EtcdBinaries.etcd());
  }

  /** A script of the checkout that this test runs in. */
  public static Path script(String name) {
    return repositoryRoot().resolve("scripts").resolve(name);
  }

  /** The installation that the build assembles, which {@code scripts/tidemark} runs. */
  public static Path installation() {
    return repositoryRoot().resolve("dist/target/tidemark");
  }

  /**
   * The checkout's top directory: {@code it.home}, else the nearest parent with a scripts folder.
   */
  public static Path repositoryRoot() {
    String home = System.getProperty("it.home");
    if (home != null) {
      return Path.of(home);
    }
    for (Path directory = Path.of("").toAbsolutePath();
        directory != null;
        directory = parent(directory)) {
      if (Files.isDirectory(directory.resolve("it-tests"))
          && Files.exists(directory.resolve("pom.xml"))) {
        return directory;
      }
    }
    throw new IllegalStateException("not inside a checkout: " + Path.of("").toAbsolutePath());
  }

  private static @Nullable Path parent(Path path) {
    return path.getParent();
  }
}
