package io.tidemark.tools.process;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;

/**
 * The server implementation that a member process runs. Both accept the same flags and log the same
 * ready message, so the harness itself can be validated against etcd.
 */
public enum Product {
  /** Tidemark, launched through {@code scripts/tidemark}. */
  TIDEMARK,
  /** Upstream etcd; see {@link EtcdBinaries}. */
  ETCD;

  /**
   * Returns the product named by the system property {@code it.product}; the default is Tidemark.
   */
  public static Product underTest() {
    return valueOf(System.getProperty("it.product", "tidemark").toUpperCase(Locale.ROOT));
  }

  /** Returns the path of the server's executable. */
  String program() {
    return this == TIDEMARK ? script("tidemark").toString() : EtcdBinaries.etcd();
  }

  /** Returns the path of a file in the repository's {@code scripts} directory. */
  public static Path script(String name) {
    return repositoryRoot().resolve("scripts").resolve(name);
  }

  /**
   * Returns the installation directory that the build assembles and {@code scripts/tidemark} runs.
   */
  public static Path installation() {
    return repositoryRoot().resolve("dist/target/tidemark");
  }

  /** Returns the jar with the test hooks, for a member's {@code TIDEMARK_CLASSPATH}. */
  public static Path testHooks() {
    return testHooks(repositoryRoot());
  }

  /** Like {@link #testHooks()}, for the build in another source tree. */
  public static Path testHooks(Path root) {
    return root.resolve("devtools/test-hooks/target/test-hooks.jar");
  }

  /**
   * Returns the repository root: the system property {@code it.home} if set, otherwise the nearest
   * enclosing directory that contains {@code it-tests} and {@code pom.xml}.
   */
  public static Path repositoryRoot() {
    String home = System.getProperty("it.home");
    if (home != null) {
      return Path.of(home);
    }
    for (Path directory = Path.of("").toAbsolutePath();
        directory != null;
        directory = directory.getParent()) {
      if (Files.isDirectory(directory.resolve("it-tests"))
          && Files.exists(directory.resolve("pom.xml"))) {
        return directory;
      }
    }
    throw new IllegalStateException("not inside a checkout: " + Path.of("").toAbsolutePath());
  }
}
