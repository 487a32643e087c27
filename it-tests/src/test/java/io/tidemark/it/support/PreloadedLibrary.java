package io.tidemark.it.support;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.tools.process.ExternalCommand;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Objects;

/** Builds libraries for {@code LD_PRELOAD}. Requires gcc. */
public final class PreloadedLibrary {
  private PreloadedLibrary() {}

  /** Compiles the resource {@code name.c} of a test to {@code name.so} in a directory. */
  public static Path compile(Class<?> test, String name, Path directory) throws IOException {
    Path source = directory.resolve(name + ".c");
    try (InputStream in = test.getResourceAsStream(name + ".c")) {
      Files.copy(Objects.requireNonNull(in), source);
    }
    Path library = directory.resolve(name + ".so");
    ExternalCommand.Result result =
        ExternalCommand.of("gcc", "-std=gnu23", "-shared", "-fPIC", "-o", library.toString())
            .withArgs(source.toString(), "-ldl")
            .run(Duration.ofSeconds(60));
    assertEquals(0, result.exitCode(), result::describe);
    return library;
  }
}
