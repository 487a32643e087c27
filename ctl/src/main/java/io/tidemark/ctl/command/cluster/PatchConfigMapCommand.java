package io.tidemark.ctl.command.cluster;

import io.tidemark.clusterconfig.tls.ClientTls;
import io.tidemark.ctl.cli.CommandException;
import io.tidemark.ctl.command.CliCommand;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * The {@code patch-configmap} command, with which the Helm chart records that a release has had a
 * cluster. The image has no other HTTPS client. It sends the request once; Kubernetes restarts a
 * job that fails.
 */
@Command(
    name = "patch-configmap",
    description = "Set keys of a Kubernetes ConfigMap from inside a pod. The Helm chart runs this.")
public final class PatchConfigMapCommand extends CliCommand implements Callable<Integer> {
  private static final Duration POLL_INTERVAL = Duration.ofSeconds(1);
  private static final Duration POLL_TIMEOUT = Duration.ofSeconds(5);
  private static final Duration PATCH_TIMEOUT = Duration.ofSeconds(30);

  @Option(
      names = "--when-ready",
      paramLabel = "URL",
      description = "Wait until one of these HTTP URLs responds with 200 OK. Can be repeated.")
  List<URI> readyUrls = List.of();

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

  @Parameters(index = "0", paramLabel = "NAMESPACE/NAME")
  String configMap = "";

  @Parameters(index = "1..*", arity = "1..*", paramLabel = "KEY=VALUE")
  List<String> entries = List.of();

  @Override
  public Integer call() throws InterruptedException {
    if (!configMap.matches("[a-z0-9-]+/[a-z0-9.-]+")) {
      throw CommandException.badArguments("'" + configMap + "' is not NAMESPACE/NAME");
    }
    String body =
        entries.stream()
            .map(PatchConfigMapCommand::jsonField)
            .collect(Collectors.joining(",", "{\"data\":{", "}}"));
    if (!readyUrls.isEmpty()) {
      err().println("waiting for 200 OK from one of " + readyUrls);
      while (readyUrls.stream().noneMatch(PatchConfigMapCommand::isReady)) {
        // A member that does not run yet cannot send an event to wait for.
        LockSupport.parkNanos(POLL_INTERVAL.toNanos());
        if (Thread.interrupted()) {
          throw new InterruptedException();
        }
      }
    }
    try {
      patch(body);
    } catch (IOException | GeneralSecurityException e) {
      throw CommandException.failure("failed to patch " + configMap + " at " + server + ": " + e);
    }
    out().println("ConfigMap " + configMap + " patched");
    return 0;
  }

  private static String jsonField(String entry) {
    // These characters need no escaping in JSON.
    if (!entry.matches("[\\w.-]+=[\\w.-]*")) {
      throw CommandException.badArguments(
          "'" + entry + "' is not KEY=VALUE with only letters, digits, '.', '_' and '-'");
    }
    return "\"" + entry.replace("=", "\":\"") + "\"";
  }

  private static boolean isReady(URI url) {
    try {
      HttpURLConnection http = (HttpURLConnection) url.toURL().openConnection();
      try {
        http.setConnectTimeout((int) POLL_TIMEOUT.toMillis());
        http.setReadTimeout((int) POLL_TIMEOUT.toMillis());
        return http.getResponseCode() == HttpURLConnection.HTTP_OK;
      } finally {
        http.disconnect();
      }
    } catch (IOException e) {
      return false;
    }
  }

  private void patch(String body)
      throws IOException, GeneralSecurityException, InterruptedException {
    Path account = Path.of(serviceAccountDir);
    SSLContext tls = SSLContext.getInstance("TLS");
    tls.init(null, new TrustManager[] {ClientTls.trustManager(account.resolve("ca.crt"))}, null);
    String path = "/api/v1/namespaces/" + configMap.replace("/", "/configmaps/");
    HttpRequest request =
        HttpRequest.newBuilder(URI.create(server + path + "?fieldManager=tidemarkctl"))
            .timeout(PATCH_TIMEOUT)
            .header("Authorization", "Bearer " + Files.readString(account.resolve("token")).strip())
            .header("Content-Type", "application/merge-patch+json")
            .method("PATCH", HttpRequest.BodyPublishers.ofString(body))
            .build();
    HttpResponse<String> response =
        HttpClient.newBuilder()
            .sslContext(tls)
            .build()
            .send(request, HttpResponse.BodyHandlers.ofString());
    if (response.statusCode() != HttpURLConnection.HTTP_OK) {
      throw new IOException("HTTP status " + response.statusCode() + ": " + response.body());
    }
  }
}
