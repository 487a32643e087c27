package io.tidemark.server.http.probes;

import io.tidemark.raftcore.RaftStatus;
import io.tidemark.server.http.HttpHandler;
import io.tidemark.server.http.ServerHttpRequest;
import io.tidemark.server.http.ServerHttpResponse;
import io.tidemark.server.rpc.ReadinessGate;
import java.util.Locale;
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
 */
public final class StatusHandler implements HttpHandler {
  private final Supplier<RaftStatus> status;
  private final BooleanSupplier ready;

  /**
   * Creates the handler.
   *
   * @param ready whether the member has caught up since it started; until then its revision and
   *     indexes may be lower than those it reported before, and the response is 503
   */
  public StatusHandler(Supplier<RaftStatus> status, BooleanSupplier ready) {
    this.ready = ready;
    this.status = status;
  }

  @Override
  public CompletionStage<ServerHttpResponse> handle(ServerHttpRequest request) {
    if (!ready.getAsBoolean()) {
      return CompletableFuture.completedFuture(
          ServerHttpResponse.text(503, ReadinessGate.NOT_READY + "\n"));
    }
    RaftStatus now = status.get();
    return CompletableFuture.completedFuture(
        ServerHttpResponse.json(
            200,
            String.format(
                Locale.ROOT,
                "{\"memberId\":\"%x\",\"leaderId\":\"%x\",\"term\":\"%d\",\"commitIndex\":\"%d\","
                    + "\"appliedIndex\":\"%d\",\"appliedRevision\":\"%d\","
                    + "\"dispatchedRevision\":\"%d\",\"leaderCommitHeard\":\"%d\","
                    + "\"leaderCommitAgeMillis\":\"%d\"}",
                now.memberId(),
                now.leaderId(),
                now.term(),
                now.commitIndex(),
                now.appliedIndex(),
                now.appliedRevision(),
                now.dispatchedRevision(),
                now.leaderCommitIndex(),
                now.leaderCommitAge().toMillis())));
  }
}
