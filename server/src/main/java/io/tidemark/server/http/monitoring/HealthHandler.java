package io.tidemark.server.http.monitoring;

import com.codahale.metrics.Counter;
import com.codahale.metrics.Gauge;
import com.codahale.metrics.MetricRegistry;
import io.tidemark.common.io.JsonText;
import io.tidemark.common.metrics.LabeledMetric;
import io.tidemark.server.http.HttpRouter;
import io.tidemark.server.http.ServerHttpRequest;
import io.tidemark.server.http.ServerHttpResponse;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Serves {@code /health}, {@code /livez} and {@code /readyz}, with the same response bodies as
 * etcd.
 */
public final class HealthHandler {
  private static final Logger LOG = LoggerFactory.getLogger(HealthHandler.class);

  private static final String OK = "";

  private final HealthChecks healthChecks;
  private final LabeledMetric<LastResult> lastResults;
  private final LabeledMetric<Counter> results;
  private final Counter successes;
  private final Counter failures;

  /** Checks by name, in the order in which the response lists them. */
  private final Map<String, Supplier<CompletionStage<String>>> livezChecks = new LinkedHashMap<>();

  private final Map<String, Supplier<CompletionStage<String>>> readyzChecks = new LinkedHashMap<>();

  /**
   * Creates the handler.
   *
   * @param registry receives the metrics that count check results
   */
  public HealthHandler(HealthChecks healthChecks, MetricRegistry registry) {
    this.healthChecks = healthChecks;
    lastResults =
        LabeledMetric.getOrRegister(
            registry, "etcd_server_healthcheck", LastResult::new, "type", "name");
    results =
        LabeledMetric.counters(
            registry, "etcd_server_healthchecks_total", "type", "name", "status");
    successes = registry.counter("etcd_server_health_success");
    failures = registry.counter("etcd_server_health_failures");
    livezChecks.put("serializable_read", this::checkStore);
    readyzChecks.put("data_corruption", this::checkDataCorruption);
    readyzChecks.put("serializable_read", healthChecks::serializableRead);
    readyzChecks.put("linearizable_read", healthChecks::linearizableRead);
    readyzChecks.put("non_learner", this::checkNonLearner);
    livezChecks.keySet().forEach(name -> registerMetrics("livez", name));
    readyzChecks.keySet().forEach(name -> registerMetrics("readyz", name));
  }

  public void register(HttpRouter router) {
    router
        .addGet("/health", this::health)
        .addGet("/livez", request -> runChecks(request, "livez", livezChecks))
        .addGet("/livez/", request -> runSingleCheck(request, "livez", livezChecks))
        .addGet("/readyz", request -> runChecks(request, "readyz", readyzChecks))
        .addGet("/readyz/", request -> runSingleCheck(request, "readyz", readyzChecks));
  }

  private CompletionStage<ServerHttpResponse> health(ServerHttpRequest request) {
    return checkHealth(request)
        .thenApply(
            response -> {
              (response.status() == 200 ? successes : failures).inc();
              return response;
            });
  }

  private CompletionStage<ServerHttpResponse> checkHealth(ServerHttpRequest request) {
    List<String> excluded = request.parameters("exclude");
    for (String alarm : healthChecks.alarms()) {
      if (!excluded.contains(alarm)) {
        return CompletableFuture.completedFuture(unhealthy("ALARM " + alarm));
      }
    }
    boolean serializable = request.flag("serializable");
    if (!serializable && !healthChecks.hasLeader()) {
      return CompletableFuture.completedFuture(unhealthy("RAFT NO LEADER"));
    }
    return (serializable ? healthChecks.serializableRead() : healthChecks.linearizableRead())
        .thenApply(
            error ->
                error.isEmpty() ? healthResponse(true, "") : unhealthy("RANGE ERROR:" + error));
  }

  private static ServerHttpResponse unhealthy(String reason) {
    LOG.atWarn().addKeyValue("reason", reason).addKeyValue("status-code", 503).log("/health error");
    return healthResponse(false, reason);
  }

  private static ServerHttpResponse healthResponse(boolean healthy, String reason) {
    return ServerHttpResponse.json(
        healthy ? 200 : 503,
        JsonText.object(
            json ->
                json.name("health").value(String.valueOf(healthy)).name("reason").value(reason)));
  }

  /** A stalled apply has no check of its own, so that the list of checks stays that of etcd. */
  private CompletionStage<String> checkStore() {
    return healthChecks.isApplyStalled()
        ? CompletableFuture.completedFuture("applying the Raft log makes no progress")
        : healthChecks.serializableRead();
  }

  private CompletionStage<String> checkDataCorruption() {
    return CompletableFuture.completedFuture(
        healthChecks.alarms().contains("CORRUPT") ? "alarm activated: CORRUPT" : OK);
  }

  private CompletionStage<String> checkNonLearner() {
    return CompletableFuture.completedFuture(
        healthChecks.isOrdinaryLearner() ? "local node is a learner" : OK);
  }

  private CompletionStage<ServerHttpResponse> runSingleCheck(
      ServerHttpRequest request,
      String type,
      Map<String, Supplier<CompletionStage<String>>> checks) {
    String name = request.path().substring(type.length() + 2);
    Supplier<CompletionStage<String>> check = checks.get(name);
    return check == null
        ? CompletableFuture.completedFuture(ServerHttpResponse.notFound())
        : runChecks(request, type, Map.of(name, check));
  }

  /** Runs the checks concurrently and reports their results in order. */
  private CompletionStage<ServerHttpResponse> runChecks(
      ServerHttpRequest request,
      String type,
      Map<String, Supplier<CompletionStage<String>>> checks) {
    List<String> excluded = request.parameters("exclude");
    List<String> names = checks.keySet().stream().filter(name -> !excluded.contains(name)).toList();
    CompletionStage<List<String>> errors = CompletableFuture.completedFuture(new ArrayList<>());
    for (Map.Entry<String, Supplier<CompletionStage<String>>> check : checks.entrySet()) {
      if (names.contains(check.getKey())) {
        errors =
            errors.thenCombine(
                check.getValue().get(),
                (list, error) -> {
                  recordResult(type, check.getKey(), error.isEmpty());
                  list.add(error);
                  return list;
                });
      }
    }
    boolean verbose = request.flag("verbose"); // a pending check must not retain the request
    return errors.thenApply(list -> report(names, list, verbose));
  }

  /** Registers the metrics of a check, so that they are exported as zero before its first run. */
  private void registerMetrics(String type, String name) {
    lastResults.labels(type, name);
    results.labels(type, name, "success");
    results.labels(type, name, "error");
  }

  private void recordResult(String type, String name, boolean success) {
    results.labels(type, name, success ? "success" : "error").inc();
    lastResults.labels(type, name).success = success;
  }

  /**
   * The latest result of a check. Written by the thread that completes the check and read during a
   * scrape.
   */
  private static final class LastResult implements Gauge<Integer> {
    private volatile boolean success;

    @Override
    public Integer getValue() {
      return success ? 1 : 0;
    }
  }

  private static ServerHttpResponse report(
      List<String> names, List<String> errors, boolean verbose) {
    StringBuilder lines = new StringBuilder();
    for (int i = 0; i < names.size(); i++) {
      String error = errors.get(i);
      lines.append(
          error.isEmpty()
              ? "[+]" + names.get(i) + " ok\n"
              : "[-]" + names.get(i) + " failed: " + error + "\n");
    }
    if (errors.stream().allMatch(String::isEmpty)) {
      return ServerHttpResponse.text(200, verbose ? lines + "ok\n" : "ok\n");
    }
    LOG.atWarn()
        .addKeyValue("reason", lines.toString())
        .addKeyValue("status-code", 503)
        .log("Health check error");
    return ServerHttpResponse.text(503, lines.toString());
  }
}
