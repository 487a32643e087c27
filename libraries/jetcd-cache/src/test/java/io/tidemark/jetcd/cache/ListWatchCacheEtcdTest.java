package io.tidemark.jetcd.cache;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.net.ServerSocket;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;

/** Runs the cache against etcd. */
@Tag("long")
class ListWatchCacheEtcdTest extends AbstractListWatchCacheTest {
  private static final Path ETCD = Path.of("../../.tools/etcd-3.7/etcd");
  private static @Nullable Process etcd;
  private static String clientUrl = "";

  @BeforeAll
  static void startEtcd(@TempDir Path directory) throws IOException {
    assumeTrue(Files.exists(ETCD), "needs etcd 3.7: install Go and run scripts/tools etcd-3.7");
    try (ServerSocket unusedPort = new ServerSocket(0)) {
      clientUrl = "http://127.0.0.1:" + unusedPort.getLocalPort();
    }
    etcd =
        new ProcessBuilder(
                ETCD.toString(),
                "--data-dir=" + directory.resolve("data"),
                "--listen-client-urls=" + clientUrl,
                "--advertise-client-urls=" + clientUrl,
                "--listen-peer-urls=http://127.0.0.1:0",
                "--bcrypt-cost=4")
            .redirectErrorStream(true)
            .redirectOutput(directory.resolve("log").toFile())
            .start();
  }

  @AfterAll
  static void stopEtcd() throws InterruptedException {
    if (etcd != null) {
      etcd.destroyForcibly().waitFor();
    }
  }

  @Override
  List<URI> endpoints() {
    return List.of(URI.create(clientUrl));
  }

  @Override
  boolean supportsCoalescing() {
    return false;
  }
}
