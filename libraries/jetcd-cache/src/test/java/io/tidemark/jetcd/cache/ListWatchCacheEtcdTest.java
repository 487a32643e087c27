package io.tidemark.jetcd.cache;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.etcd.jetcd.Client;
import java.io.IOException;
import java.net.ServerSocket;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;

/** Runs the cache against etcd. */
@Tag("long")
class ListWatchCacheEtcdTest extends AbstractListWatchCacheTest {
  private static @Nullable EtcdStore etcd;

  @BeforeAll
  static void startEtcd(@TempDir Path directory) throws IOException {
    etcd = new EtcdStore(directory);
  }

  @AfterAll
  static void stopEtcd() {
    if (etcd != null) {
      etcd.close();
    }
  }

  @Override
  List<URI> endpoints() {
    return List.of(Objects.requireNonNull(etcd).endpoint());
  }

  @Nested
  class Rollback extends CacheRollbackTest {
    @Override
    Store newStore(Path dataDirectory) throws IOException {
      return new EtcdStore(dataDirectory);
    }
  }

  private static final class EtcdStore implements CacheRollbackTest.Store {
    private static final Path ETCD = Path.of("../../.tools/etcd-3.7/etcd");
    private final Path directory;
    private final URI endpoint;
    private @Nullable Process process;

    EtcdStore(Path directory) throws IOException {
      assumeTrue(Files.exists(ETCD), "needs etcd 3.7: install Go and run scripts/tools etcd-3.7");
      this.directory = Files.createDirectories(directory);
      try (ServerSocket unusedPort = new ServerSocket(0)) {
        endpoint = URI.create("http://127.0.0.1:" + unusedPort.getLocalPort());
      }
      start();
    }

    @Override
    public URI endpoint() {
      return endpoint;
    }

    @Override
    public void start() throws IOException {
      process =
          new ProcessBuilder(
                  ETCD.toString(),
                  "--data-dir=" + directory.resolve("data"),
                  "--listen-client-urls=" + endpoint,
                  "--advertise-client-urls=" + endpoint,
                  "--listen-peer-urls=http://127.0.0.1:0",
                  "--initial-cluster-token=" + directory.getFileName(),
                  "--bcrypt-cost=4")
              .redirectErrorStream(true)
              .redirectOutput(directory.resolve("log").toFile())
              .start();
      try (Client client = Client.builder().endpoints(endpoint).build()) {
        CacheTestSupport.stored(client, CacheTestSupport.bytes("ready"), 0);
      }
    }

    @Override
    public void stop() {
      if (process != null) {
        process.destroyForcibly().onExit().join();
      }
    }

    @Override
    public void close() {
      stop();
    }
  }

  @Override
  boolean supportsCoalescing() {
    return false;
  }
}
