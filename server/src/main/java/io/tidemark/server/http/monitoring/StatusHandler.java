package io.tidemark.server.http.monitoring;

import com.google.gson.stream.JsonWriter;
import io.tidemark.common.io.JsonText;
import io.tidemark.member.monitor.RaftStatus;
import io.tidemark.server.http.HttpHandler;
import io.tidemark.server.http.ServerHttpRequest;
import io.tidemark.server.http.ServerHttpResponse;
import io.tidemark.server.rpc.ReadinessGate;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * Serves {@code /tidemark/status}, which reports state that etcd's Status RPC has no fields for,
 * mainly this member's replication lag. 64-bit numbers are strings, as in the JSON gateway.
 *
 * <p>The leader's commit index is the last one that this member received, and {@code
 * leaderCommitAgeMillis} is its age. On a partitioned member the age keeps growing, so a stale lag
 * cannot be mistaken for a current one.
 *
 * @param ready whether the member has caught up since it started; until then its revision and
 *     indexes may be lower than those it reported before, and the response is 503
 */
public record StatusHandler(Supplier<RaftStatus> status, BooleanSupplier ready)
    implements HttpHandler {

  @Override
  public CompletionStage<ServerHttpResponse> handle(ServerHttpRequest request) {
    if (!ready.getAsBoolean()) {
      return CompletableFuture.completedFuture(
          ServerHttpResponse.text(503, ReadinessGate.NOT_READY + "\n"));
    }
    return CompletableFuture.completedFuture(
        ServerHttpResponse.json(200, JsonText.object(json -> writeFields(json, status.get()))));
  }

  private static void writeFields(JsonWriter json, RaftStatus now) throws IOException {
    json.name("memberId").value(Long.toHexString(now.memberId()));
    json.name("leaderId").value(Long.toHexString(now.leaderId()));
    json.name("term").value(Long.toString(now.term()));
    json.name("commitIndex").value(Long.toString(now.commitIndex()));
    json.name("appliedIndex").value(Long.toString(now.appliedIndex()));
    json.name("appliedRevision").value(Long.toString(now.appliedRevision()));
    json.name("dispatchedRevision").value(Long.toString(now.dispatchedRevision()));
    json.name("leaderCommitIndex").value(Long.toString(now.leaderCommitIndex()));
    json.name("leaderCommitAgeMillis").value(Long.toString(now.leaderCommitAge().toMillis()));
  }
}
