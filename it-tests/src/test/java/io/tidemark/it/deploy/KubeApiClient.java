package io.tidemark.it.deploy;

import static io.tidemark.it.deploy.Commands.items;
import static io.tidemark.it.deploy.Commands.parseYaml;
import static io.tidemark.it.deploy.Commands.run;
import static io.tidemark.it.deploy.Commands.string;

import com.google.gson.JsonElement;
import com.google.gson.JsonParser;
import io.tidemark.tools.process.ExternalCommand;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.List;

/** Calls one kube-apiserver through curl, which sends each request once. Thread-safe. */
final class KubeApiClient {
  private final ExternalCommand curl;
  private final String url;

  /** Creates a client of the host's API server, and writes its credentials to the directory. */
  KubeApiClient(VirtualNetwork.Host host, Path kubeconfig, Path directory) throws IOException {
    JsonElement config = parseYaml(Files.readString(kubeconfig)).get(0);
    Path ca = decode(config, "clusters.0.cluster.certificate-authority-data", directory);
    Path certificate = decode(config, "users.0.user.client-certificate-data", directory);
    Path key = decode(config, "users.0.user.client-key-data", directory);
    this.curl =
        host.command("curl", "--silent", "--show-error", "--noproxy", "*", "--max-time", "10")
            .withArgs("--cacert", ca.toString())
            .withArgs("--cert", certificate.toString(), "--key", key.toString());
    this.url = "https://" + host.address() + ":6443/api/v1/";
  }

  /** Returns the command for a request to a path below {@code /api/v1/}. */
  ExternalCommand request(String method, String path, String json) {
    String type = method.equals("PATCH") ? "merge-patch+json" : "json";
    return curl.withArgs("--request", method, "--header", "Content-Type: application/" + type)
        .withArgs("--data-binary", json, url + path);
  }

  /** Sends a request, and returns the HTTP status, or 0 if there was no response. */
  int send(String method, String path, String json) {
    return Integer.parseInt(
        request(method, path, json)
            .withArgs("--output", "/dev/null", "--write-out", "%{http_code}")
            .run(Commands.TIMEOUT)
            .out());
  }

  /** Lists objects. It retries because an API server responds with 429 while it fills its cache. */
  List<JsonElement> list(String path) {
    return items(
        JsonParser.parseString(run(curl.withArgs("--fail", "--retry", "10", url + path))), "items");
  }

  private static Path decode(JsonElement config, String path, Path directory) throws IOException {
    return Files.write(directory.resolve(path), Base64.getDecoder().decode(string(config, path)));
  }
}
