package io.tidemark.ctl.command.cluster;

import io.tidemark.ctl.cli.CommandException;
import io.tidemark.ctl.command.CliCommand;
import java.io.IOException;
import java.net.URI;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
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
  @Option(
      names = "--when-ready",
      paramLabel = "URL",
      description = "Wait until one of these HTTP URLs responds with 200 OK. Can be repeated.")
  List<URI> readyUrls = List.of();

  @Mixin KubernetesApi api = new KubernetesApi();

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
      while (readyUrls.stream().noneMatch(ReadinessPoller::isReady)) {
        ReadinessPoller.awaitNextPoll();
      }
    }
    String path = "/api/v1/namespaces/" + configMap.replace("/", "/configmaps/");
    try {
      api.send("PATCH", path + "?fieldManager=tidemarkctl", body);
    } catch (IOException e) {
      throw CommandException.failure(
          "failed to patch " + configMap + " at " + api.server + ": " + e);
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
}
