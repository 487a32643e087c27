package io.tidemark.server.http.monitoring;

import com.codahale.metrics.Counter;
import com.codahale.metrics.Gauge;
import com.codahale.metrics.MetricRegistry;
import io.tidemark.common.io.JsonText;
import io.tidemark.common.metrics.LabeledMetric;
import io.tidemark.server.http.HttpRouter;
import io.tidemark.server.http.ServerHttpRequest;
import io.tidemark.server.http.ServerHttpResponse;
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

  private final List<Check> checks;

  /** A check of the endpoint {@code /livez} or {@code /readyz}, which is its type. */
  private record Check(String type, String name, Supplier<CompletionStage<String>> run) {}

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
    checks =
        List.of(
            new Check("livez", "serializable_read", this::checkStore),
            new Check("readyz", "data_corruption", this::checkDataCorruption),
            new Check("readyz", "serializable_read", healthChecks::serializableRead),
            new Check("readyz", "linearizable_read", healthChecks::linearizableRead),
            new Check("readyz", "non_learner", this::checkNonLearner));
    // The metrics of a check are exported as zero before its first run.
    for (Check check : checks) {
      lastResults.labels(check.type, check.name);
      results.labels(check.type, check.name, "success");
      results.labels(check.type, check.name, "error");
    }
  }

  public void register(HttpRouter router) {
    router.addGet("/health", this::health);
    for (String type : List.of("livez", "readyz")) {
      List<Check> ofType = checks.stream().filter(check -> check.type.equals(type)).toList();
      router.addGet("/" + type, request -> runChecks(request, ofType));
      router.addGet(
          "/" + type + "/",
          request -> CompletableFuture.completedFuture(ServerHttpResponse.notFound()));
      for (Check check : ofType) {
        router.addGet("/" + type + "/" + check.name, request -> runChecks(request, List.of(check)));
      }
    }
  }

  private CompletionStage<ServerHttpResponse> health(ServerHttpRequest request) {
    return checkHealth(request)
        .thenApply(response -> {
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
        .thenApply(error ->
            error.isEmpty() ? healthResponse(true, "") : unhealthy("RANGE ERROR:" + error));
  }

  private static ServerHttpResponse unhealthy(String reason) {
    LOG.atWarn().addKeyValue("reason", reason).addKeyValue("status-code", 503).log("/health error");
    return healthResponse(false, reason);
  }

  private static ServerHttpResponse healthResponse(boolean healthy, String reason) {
    return ServerHttpResponse.json(
        healthy ? 200 : 503,
        JsonText.object(json ->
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

  /** Runs the checks concurrently and reports their results in order. */
  private CompletionStage<ServerHttpResponse> runChecks(
      ServerHttpRequest request, List<Check> requested) {
    List<String> excluded = request.parameters("exclude");
    CompletionStage<Map<String, String>> errors =
        CompletableFuture.completedFuture(new LinkedHashMap<>());
    for (Check check : requested) {
      if (!excluded.contains(check.name)) {
        errors =
            errors.thenCombine(
                check.run.get(),
                (byName, error) -> {
                  results
                      .labels(check.type, check.name, error.isEmpty() ? "success" : "error")
                      .inc();
                  lastResults.labels(check.type, check.name).success = error.isEmpty();
                  byName.put(check.name, error);
                  return byName;
                });
      }
    }
    boolean verbose = request.flag("verbose"); // a pending check must not retain the request
    return errors.thenApply(byName -> report(byName, verbose));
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

  private static ServerHttpResponse report(Map<String, String> errors, boolean verbose) {
    StringBuilder lines = new StringBuilder();
    errors.forEach((name, error) ->
        lines.append(
            error.isEmpty() ? "[+]" + name + " ok\n" : "[-]" + name + " failed: " + error + "\n"));
    if (errors.values().stream().allMatch(String::isEmpty)) {
      return ServerHttpResponse.text(200, verbose ? lines + "ok\n" : "ok\n");
    }
    LOG.atWarn()
        .addKeyValue("reason", lines.toString())
        .addKeyValue("status-code", 503)
        .log("Health check error");
    return ServerHttpResponse.text(503, lines.toString());
  }
}
