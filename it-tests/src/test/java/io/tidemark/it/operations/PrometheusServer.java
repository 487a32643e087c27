package io.tidemark.it.operations;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import io.tidemark.tools.process.ExternalCommand;
import io.tidemark.tools.process.PortAllocator;
import io.tidemark.tools.process.Product;
import java.io.IOException;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.StreamSupport;

/** A Prometheus process, from the binaries that {@code scripts/tools prometheus} unpacks. */
final class PrometheusServer implements AutoCloseable {
  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  private final HttpClient http =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
  private final String address = "127.0.0.1:" + PortAllocator.allocate();
  private final ExternalCommand.Running running;

  /** Starts Prometheus with the given contents of its configuration file. */
  PrometheusServer(Path directory, String configuration) throws IOException {
    running =
        command("prometheus")
            .withArgs(
                "--config.file=" + Files.writeString(directory.resolve("config"), configuration),
                "--storage.tsdb.path=" + directory.resolve("data"),
                "--web.listen-address=" + address)
            .start(directory.resolve("prometheus.log"));
  }

  /** Returns the command {@code prometheus} or {@code promtool}. */
  static ExternalCommand command(String name) {
    Path binary = Product.repositoryRoot().resolve(".tools/prometheus").resolve(name);
    assertTrue(Files.isExecutable(binary), binary + " is missing; run scripts/tools prometheus");
    return ExternalCommand.of(binary.toString());
  }

  static List<JsonObject> objects(JsonObject parent, String array) {
    return StreamSupport.stream(parent.getAsJsonArray(array).spliterator(), false)
        .map(JsonElement::getAsJsonObject)
        .toList();
  }

  void awaitReady() {
    running.output().awaitLine("readiness", line -> line.contains("Server is ready"), TIMEOUT);
  }

  /** Returns the labels of each series of an instant query whose value is not NaN. */
  List<JsonObject> query(String expression) {
    return objects(get("query?query=" + URLEncoder.encode(expression, UTF_8)), "result").stream()
        .filter(series -> !series.getAsJsonArray("value").get(1).getAsString().equals("NaN"))
        .map(series -> series.getAsJsonObject("metric"))
        .toList();
  }

  /** Returns the rules of all groups, with the results of their last evaluation. */
  List<JsonObject> rules() {
    return objects(get("rules"), "groups").stream()
        .flatMap(group -> objects(group, "rules").stream())
        .toList();
  }

  private JsonObject get(String path) {
    URI url = URI.create("http://" + address + "/api/v1/" + path);
    HttpResponse<String> response =
        http.sendAsync(
                HttpRequest.newBuilder(url).timeout(TIMEOUT).build(), BodyHandlers.ofString())
            .join();
    assertEquals(200, response.statusCode(), () -> url + ": " + response.body());
    return JsonParser.parseString(response.body()).getAsJsonObject().getAsJsonObject("data");
  }

  @Override
  public void close() {
    running.close();
    running.process().onExit().join();
  }
}
