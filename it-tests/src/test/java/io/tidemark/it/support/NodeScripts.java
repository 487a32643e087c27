package io.tidemark.it.support;

import static java.nio.file.StandardCopyOption.REPLACE_EXISTING;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.WRITE;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.tools.process.ExternalCommand;
import io.tidemark.tools.process.ExternalCommand.Result;
import io.tidemark.tools.process.Product;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;

/**
 * Runs the scripts in {@code src/test/node}. Their npm packages are installed into {@code
 * .tools/node} on first use, and again when {@code package-lock.json} changes.
 */
public final class NodeScripts {
  private static final Path SOURCES = Product.repositoryRoot().resolve("it-tests/src/test/node");
  private static final Path PACKAGES = Product.repositoryRoot().resolve(".tools/node");
  private static final String LOCKFILE = "package-lock.json";

  private NodeScripts() {}

  /** Runs a script and blocks until it exits. */
  public static Result run(String script, String... arguments) {
    try {
      install();
    } catch (IOException e) {
      throw new UncheckedIOException("failed to install npm packages into " + PACKAGES, e);
    }
    return ExternalCommand.of("node", SOURCES.resolve(script).toString())
        .withArgs(arguments)
        .env(Map.of("NODE_PATH", PACKAGES.resolve("node_modules").toString()))
        .run(Duration.ofSeconds(60));
  }

  private static synchronized void install() throws IOException {
    Files.createDirectories(PACKAGES);
    try (FileChannel lockFile = FileChannel.open(PACKAGES.resolve("lock"), CREATE, WRITE)) {
      lockFile.lock();
      // This marker is written last and deleted by npm ci, so an interrupted installation is
      // repeated.
      Path installed = PACKAGES.resolve("node_modules/.installed");
      if (Files.exists(installed) && Files.mismatch(installed, SOURCES.resolve(LOCKFILE)) < 0) {
        return;
      }
      for (String file : new String[] {"package.json", LOCKFILE}) {
        Files.copy(SOURCES.resolve(file), PACKAGES.resolve(file), REPLACE_EXISTING);
      }
      Result npm =
          ExternalCommand.of("npm", "ci", "--no-audit", "--no-fund", "--ignore-scripts")
              .inDirectory(PACKAGES)
              .run(Duration.ofMinutes(3));
      assertEquals(0, npm.exitCode(), npm::describe);
      Files.copy(SOURCES.resolve(LOCKFILE), installed, REPLACE_EXISTING);
    }
  }
}
