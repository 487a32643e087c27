package io.tidemark.raftcore.ratis.workaround;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RatisVersionTest {
  @TempDir Path directory;

  /** Fails after an upgrade of Ratis; {@code docs/internals/ratis.md} lists what to review. */
  @Test
  void acceptsTheVersionsOfTheBuild() throws IOException {
    RatisVersion.check();
  }

  @ParameterizedTest
  @CsvSource({
    "ratis-server, 3.3.2, 3.3.1",
    "ratis-grpc, 3.3.1-SNAPSHOT, 3.3.1",
    "ratis-proto, 3.2.2, 3.3.1"
  })
  void rejectsOneJarOfAnotherVersion(String artifact, String found, String required)
      throws IOException {
    Path metadata = directory.resolve("META-INF/maven/org.apache.ratis/" + artifact);
    Files.writeString(
        Files.createDirectories(metadata).resolve("pom.properties"), "version=" + found);
    try (URLClassLoader directoryFirst =
        new URLClassLoader(new URL[] {directory.toUri().toURL()}, getClass().getClassLoader()) {
          @Override
          public URL getResource(String name) {
            URL own = findResource(name);
            return own != null ? own : super.getResource(name);
          }
        }) {
      assertEquals(
          "unsupported version "
              + found
              + " of org.apache.ratis:"
              + artifact
              + "; Tidemark depends on the internals of version "
              + required
              + ", so use only the Ratis in tidemark-ratis",
          assertThrows(IllegalStateException.class, () -> RatisVersion.check(directoryFirst))
              .getMessage());
    }
  }

  @Test
  void rejectsThePublishedJarsBesideTheRelocatedOnes() throws IOException {
    Path protobuf = directory.resolve("org/apache/ratis/thirdparty/com/google/protobuf");
    Files.createFile(Files.createDirectories(protobuf).resolve("ByteString.class"));
    try (URLClassLoader both =
        new URLClassLoader(new URL[] {directory.toUri().toURL()}, getClass().getClassLoader())) {
      assertEquals(
          "the class path has Apache Ratis besides the copy in tidemark-ratis; exclude org.apache.ratis from your build, or use tidemark-testkit-shaded",
          assertThrows(IllegalStateException.class, () -> RatisVersion.check(both)).getMessage());
    }
  }

  @Test
  void rejectsAnUnknownVersion() {
    assertEquals(
        "cannot determine the version of org.apache.ratis:ratis-client; put tidemark-ratis, with version 3.3.1, on the class path, and keep META-INF/maven/org.apache.ratis/ratis-client/pom.properties if you repackage it",
        assertThrows(
                IllegalStateException.class,
                () -> RatisVersion.check(ClassLoader.getPlatformClassLoader()))
            .getMessage());
  }
}
