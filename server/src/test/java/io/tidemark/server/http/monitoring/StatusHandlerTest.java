package io.tidemark.server.http.monitoring;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
import io.tidemark.member.monitor.RaftStatus;
import io.tidemark.server.http.HttpRequestContext;
import io.tidemark.server.http.ServerHttpRequest;
import io.tidemark.server.http.ServerHttpResponse;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Test;

final class StatusHandlerTest {
  @Test
  void reportsLagAndAgeOfLeaderCommit() {
    RaftStatus partitioned =
        new RaftStatus(0xabL, 0, 7, 90, 88, false, 95, Duration.ofSeconds(12), 41, 40, 1, 1);
    StatusHandler handler = new StatusHandler(() -> partitioned, () -> true);
    ServerHttpResponse response =
        handler
            .handle(
                new ServerHttpRequest(
                    "GET",
                    "/tidemark/status",
                    Map.of(),
                    Map.of(),
                    ByteString.EMPTY,
                    HttpRequestContext.detached()))
            .toCompletableFuture()
            .join();
    assertEquals(200, response.status());
    assertEquals(
        "{\"memberId\":\"ab\",\"leaderId\":\"0\",\"term\":\"7\",\"commitIndex\":\"90\","
            + "\"appliedIndex\":\"88\",\"appliedRevision\":\"41\",\"dispatchedRevision\":\"40\","
            + "\"leaderCommitIndex\":\"95\",\"leaderCommitAgeMillis\":\"12000\"}",
        response.body().toStringUtf8());
  }
}
