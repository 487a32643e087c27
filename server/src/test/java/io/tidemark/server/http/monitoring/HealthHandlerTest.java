package io.tidemark.server.http.monitoring;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.codahale.metrics.MetricRegistry;
import com.google.protobuf.ByteString;
import io.tidemark.server.http.HttpRequestContext;
import io.tidemark.server.http.HttpRouter;
import io.tidemark.server.http.ServerHttpRequest;
import io.tidemark.server.http.ServerHttpResponse;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.Test;

final class HealthHandlerTest {
  private boolean leader = true;
  private String serializableReadError = "";
  private String linearizableReadError = "";
  private boolean applyStalled;
  private boolean voter = true;
  private List<String> alarms = List.of();

  private final HttpRouter router = new HttpRouter();

  HealthHandlerTest() {
    new HealthHandler(
            new HealthChecks() {
              @Override
              public boolean hasLeader() {
                return leader;
              }

              @Override
              public List<String> alarms() {
                return alarms;
              }

              @Override
              public boolean isApplyStalled() {
                return applyStalled;
              }

              @Override
              public boolean isOrdinaryLearner() {
                return !voter;
              }

              @Override
              public CompletionStage<String> serializableRead() {
                return CompletableFuture.completedFuture(serializableReadError);
              }

              @Override
              public CompletionStage<String> linearizableRead() {
                return CompletableFuture.completedFuture(linearizableReadError);
              }
            },
            new MetricRegistry())
        .register(router);
  }

  private String get(String path, Map<String, List<String>> query) {
    ServerHttpResponse response =
        router
            .handle(
                new ServerHttpRequest(
                    "GET", path, query, Map.of(), ByteString.EMPTY, HttpRequestContext.detached()))
            .toCompletableFuture()
            .join();
    return response.status() + " " + response.body().toStringUtf8();
  }

  private String get(String path) {
    return get(path, Map.of());
  }

  @Test
  void healthyMemberPassesAllChecks() {
    assertEquals("200 {\"health\":\"true\",\"reason\":\"\"}", get("/health"));
    assertEquals("200 ok\n", get("/livez"));
    assertEquals("200 ok\n", get("/readyz"));
    assertEquals(
        "200 [+]data_corruption ok\n[+]serializable_read ok\n[+]linearizable_read ok\n"
            + "[+]non_learner ok\nok\n",
        get("/readyz", Map.of("verbose", List.of(""))));
    assertEquals("200 ok\n", get("/readyz/linearizable_read"));
  }

  @Test
  void withoutLeaderOnlyLocalChecksPass() {
    leader = false;
    linearizableReadError = "etcdserver: request timed out";
    assertEquals("503 {\"health\":\"false\",\"reason\":\"RAFT NO LEADER\"}", get("/health"));
    assertEquals(
        "200 {\"health\":\"true\",\"reason\":\"\"}",
        get("/health", Map.of("serializable", List.of("true"))));
    assertEquals("200 ok\n", get("/livez"));
    assertEquals(
        "503 [+]data_corruption ok\n[+]serializable_read ok\n"
            + "[-]linearizable_read failed: etcdserver: request timed out\n[+]non_learner ok\n",
        get("/readyz"));
    assertEquals(
        "200 ok\n", get("/readyz", Map.of("exclude", List.of("linearizable_read", "unknown"))));
  }

  @Test
  void stalledApplyFailsLiveness() {
    applyStalled = true;
    assertEquals(
        "503 [-]serializable_read failed: applying the Raft log makes no progress\n",
        get("/livez"));
  }

  @Test
  void failedReadIsTheReason() {
    linearizableReadError = "etcdserver: request timed out";
    assertEquals(
        "503 {\"health\":\"false\",\"reason\":\"RANGE ERROR:etcdserver: request timed out\"}",
        get("/health"));
  }

  @Test
  void reasonIsEscaped() {
    linearizableReadError = "cannot open \"a\\b\"\n";
    assertEquals(
        "503 {\"health\":\"false\",\"reason\":\"RANGE ERROR:cannot open \\\"a\\\\b\\\"\\n\"}",
        get("/health"));
  }

  @Test
  void alarmsTakePrecedence() {
    alarms = List.of("NOSPACE", "CORRUPT");
    leader = false;
    assertEquals("503 {\"health\":\"false\",\"reason\":\"ALARM NOSPACE\"}", get("/health"));
    assertEquals(
        "503 {\"health\":\"false\",\"reason\":\"ALARM CORRUPT\"}",
        get("/health", Map.of("exclude", List.of("NOSPACE"))));
    assertEquals(
        "503 {\"health\":\"false\",\"reason\":\"RAFT NO LEADER\"}",
        get("/health", Map.of("exclude", List.of("NOSPACE", "CORRUPT"))));
    assertEquals(
        "503 [-]data_corruption failed: alarm activated: CORRUPT\n",
        get("/readyz/data_corruption"));
    alarms = List.of("NOSPACE");
    leader = true;
    assertEquals("200 ok\n", get("/readyz"));
  }

  @Test
  void learnerIsNotReady() {
    voter = false;
    assertEquals(
        "503 [-]non_learner failed: local node is a learner\n", get("/readyz/non_learner"));
  }

  @Test
  void unknownCheckAndOtherMethods() {
    assertEquals("404 404 page not found\n", get("/livez/linearizable_read"));
    ServerHttpResponse response =
        router
            .handle(
                new ServerHttpRequest(
                    "POST",
                    "/health",
                    Map.of(),
                    Map.of(),
                    ByteString.EMPTY,
                    HttpRequestContext.detached()))
            .toCompletableFuture()
            .join();
    assertEquals(405, response.status());
    assertEquals("GET", response.headers().get("allow"));
  }
}
