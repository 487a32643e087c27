package io.tidemark.tools.compare;

import io.tidemark.tools.process.ExternalCommand;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;

/**
 * A Go client that sends 100 puts and 100 gets of 4 KiB per second to a cluster, and watches the
 * keys. Its results are divided into consecutive windows. Not thread-safe.
 */
final class LightLoad implements AutoCloseable {
  private static final Duration TIMEOUT = Duration.ofMinutes(5);

  /**
   * The results of the requests that began in one period.
   *
   * @param longestPauseMillis the longest time without a successful put
   */
  record Window(double p50Millis, double p99Millis, double failures, double longestPauseMillis) {
    static Window parse(String line) {
      String[] numbers = line.substring(line.indexOf(": ") + 2).strip().split(" ", -1);
      return new Window(
          Double.parseDouble(numbers[0]),
          Double.parseDouble(numbers[1]),
          Double.parseDouble(numbers[2]),
          Double.parseDouble(numbers[3]));
    }
  }

  private final ExternalCommand.Running client;

  /** Starts the client. */
  LightLoad(Comparison comparison, BenchCluster cluster) {
    client =
        ExternalCommand.of(comparison.compareload(), "steady")
            .withArgs(cluster.addresses().toArray(String[]::new))
            .start(comparison.directory().resolve("compareload.log"));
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
