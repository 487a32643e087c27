package io.tidemark.tools.compare;

import io.tidemark.tools.compare.RecoveryResult.Window;
import io.tidemark.tools.process.ExternalCommand;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;

/**
 * A Go client that sends 100 puts and 100 gets of 4 KiB per second to a cluster, and watches the
 * keys. Its results are divided into consecutive windows. Not thread-safe.
 */
final class LightLoad implements AutoCloseable {
  private static final Duration TIMEOUT = Duration.ofMinutes(5);

  private final ExternalCommand.Running client;

  /** Starts the client, which is built from {@code it-tests/etcd/compareload}. */
  LightLoad(String program, BenchCluster cluster, Path directory) {
    String[] endpoints =
        cluster.endpoints().stream().map(e -> e.host() + ":" + e.port()).toArray(String[]::new);
    client =
        ExternalCommand.of(program, "steady")
            .withArgs(endpoints)
            .start(directory.resolve("compareload.log"));
  }

  /** Ends the current window, and waits for the requests that began in it. */
  Window endWindow(String name) throws IOException {
    markEnd(name);
    return awaitResults(name);
  }

  /** Ends the current window without waiting, and gives it a unique name. */
  void markEnd(String name) throws IOException {
    OutputStream input = client.process().getOutputStream();
    input.write((name + "\n").getBytes(StandardCharsets.UTF_8));
    input.flush();
  }

  Window awaitResults(String name) {
    return Window.parse(
        client.output().awaitLine("the results", line -> line.startsWith(name + ": "), TIMEOUT));
  }

  @Override
  public void close() {
    client.close();
  }
}
