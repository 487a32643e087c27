package io.tidemark.raftcore.ratis.workaround;

import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.Properties;
import org.apache.ratis.server.RaftServer;

/**
 * Checks that the class path has exactly the Ratis release that the workarounds were verified with.
 *
 * <p>Ratis changes its behavior more often than the names of its private members, so another
 * release would probably link and run, but without the guarantees that the workarounds provide.
 */
public final class RatisVersion {
  private static final String RATIS = "3.3.1";

  /** Present only next to Ratis's published jars, whose classes have the same names as ours. */
  private static final String THIRDPARTY_CLASS =
      "org/apache/ratis/thirdparty/com/google/protobuf/ByteString.class";

  private static final List<String> RATIS_ARTIFACTS =
      List.of(
          "ratis-client",
          "ratis-common",
          "ratis-grpc",
          "ratis-metrics-api",
          "ratis-proto",
          "ratis-server",
          "ratis-server-api");

  private RatisVersion() {}

  /**
   * Checks the version of each Ratis jar. Blocks on reading the jars.
   *
   * @throws IllegalStateException if a jar has another version, or its version is unknown
   */
  public static void check() throws IOException {
    check(RaftServer.class.getClassLoader());
  }

  static void check(ClassLoader loader) throws IOException {
    if (loader.getResource(THIRDPARTY_CLASS) != null) {
      throw new IllegalStateException(
          "the class path has Apache Ratis besides the copy in tidemark-ratis; exclude org.apache.ratis from your build, or use tidemark-testkit-shaded");
    }
    for (String artifact : RATIS_ARTIFACTS) {
      check(loader, artifact, RATIS);
    }
  }

  private static void check(ClassLoader loader, String artifact, String required)
      throws IOException {
    // Unlike the manifest, this file survives when several jars are merged into one.
    String resource = "META-INF/maven/org.apache.ratis/" + artifact + "/pom.properties";
    Properties properties = new Properties();
    try (InputStream in = loader.getResourceAsStream(resource)) {
      if (in != null) {
        properties.load(in);
      }
    }
    String found = properties.getProperty("version");
    if (found == null) {
      throw new IllegalStateException(
          "cannot determine the version of org.apache.ratis:%s; put tidemark-ratis, with version %s, on the class path, and keep %s if you repackage it"
              .formatted(artifact, required, resource));
    }
    if (!found.equals(required)) {
      throw new IllegalStateException(
          "unsupported version %s of org.apache.ratis:%s; Tidemark depends on the internals of version %s, so use only the Ratis in tidemark-ratis"
              .formatted(found, artifact, required));
    }
  }
}
