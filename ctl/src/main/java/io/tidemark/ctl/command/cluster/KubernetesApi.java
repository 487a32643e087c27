package io.tidemark.ctl.command.cluster;

import io.tidemark.clusterconfig.tls.ClientTls;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.time.Duration;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/**
 * The options of a command that calls Kubernetes from a pod, and its client. Used by one thread.
 */
final class KubernetesApi {
  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  @Option(
      names = "--server",
      paramLabel = "URL",
      defaultValue = "https://kubernetes.default.svc",
      description = "URL of the API server (default: ${DEFAULT-VALUE}).")
  String server = "";

  @Option(
      names = "--service-account-dir",
      paramLabel = "DIRECTORY",
      defaultValue = "/var/run/secrets/kubernetes.io/serviceaccount",
      description = "Directory with the files token and ca.crt (default: the pod's).")
  String serviceAccountDir = "";

  private @Nullable HttpClient client;

  /**
   * Sends a request once, and returns the body of its response.
   *
   * @param json the body, which is a merge patch for {@code PATCH}; empty for none
   * @throws IOException also if the status is not 2xx
   */
  String send(String method, String path, String json) throws IOException, InterruptedException {
    // The kubelet replaces the token every hour.
    String token = Files.readString(Path.of(serviceAccountDir, "token")).strip();
    HttpRequest request =
        HttpRequest.newBuilder(URI.create(server + path))
            .timeout(TIMEOUT)
            .header("Authorization", "Bearer " + token)
            .header(
                "Content-Type",
                method.equals("PATCH") ? "application/merge-patch+json" : "application/json")
            .method(method, HttpRequest.BodyPublishers.ofString(json))
            .build();
    HttpResponse<String> response;
    try {
      response = client().send(request, HttpResponse.BodyHandlers.ofString());
    } catch (IOException e) {
      client = null; // the cluster's CA may have been replaced
      throw e;
    }
    if (response.statusCode() / 100 != 2) {
      throw new IOException(
          "HTTP status " + response.statusCode() + ": " + response.body().strip());
    }
    return response.body();
  }

  private HttpClient client() throws IOException {
    if (client == null) {
      try {
        SSLContext tls = SSLContext.getInstance("TLS");
        Path ca = Path.of(serviceAccountDir, "ca.crt");
        tls.init(null, new TrustManager[] {ClientTls.trustManager(ca)}, null);
        client = HttpClient.newBuilder().sslContext(tls).build();
      } catch (GeneralSecurityException e) {
        throw new IOException(e.getMessage(), e);
      }
    }
    return client;
  }
}
