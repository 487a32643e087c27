package io.tidemark.it.deploy;

import io.tidemark.tools.process.Await;
import io.tidemark.tools.process.ExternalCommand;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Pattern;

/** Creates up to 20 ConfigMaps a second through one API server, on a thread of its own. */
final class ConfigMapWriter implements AutoCloseable {
  static final String PATH = "namespaces/default/configmaps";
  private static final int BATCH = 10;
  private static final Pattern CREATED =
      Pattern.compile(
          "\"kind\":\"ConfigMap\".*?\"name\":\"([^\"]+)\".*?\"resourceVersion\":\"(\\d+)\"");

  private final Map<String, String> acknowledged = new ConcurrentHashMap<>();
  private final CompletableFuture<Void> loop;
  private volatile boolean closed;

  ConfigMapWriter(KubeApiClient api) {
    String body =
        "{\"metadata\": {\"generateName\": \"load-\"}, \"data\": {\"value\": \"%s\"}}"
            .formatted("x".repeat(3000));
    // curl expands the range to one request for each number.
    ExternalCommand batch =
        api.request("POST", PATH + "?pretty=false&n=[1-" + BATCH + "]", body)
            .withArgs("--rate", "20/s", "--fail-early");
    this.loop =
        CompletableFuture.runAsync(
            () -> {
              while (!closed) {
                CREATED
                    .matcher(batch.run(Commands.TIMEOUT).out())
                    .results()
                    .forEach(match -> acknowledged.put(match.group(1), match.group(2)));
              }
            },
            task -> new Thread(task, "configmap-writer").start());
  }

  /** Returns the resource version of each acknowledged ConfigMap, by name. */
  Map<String, String> acknowledged() {
    return Map.copyOf(acknowledged);
  }

  /** Waits until a write that starts after this call has been acknowledged. */
  void awaitProgress() {
    int before = acknowledged.size();
    Await.until("new writes", Commands.TIMEOUT, () -> acknowledged.size() > before + BATCH);
  }

  @Override
  public void close() {
    closed = true;
    loop.join();
  }
}
