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
 * {@code /tidemark/status}: what etcd's Status has no field for, above all how far this member is
 * behind. 64-bit numbers are strings, as in the JSON gateway.
 *
 * <p>The leader's commit index is the one this member last heard of; {@code leaderCommitAgeMillis}
 * says how long ago. A member that is cut off shows an age that grows, never a lag that looks
 * fresh.
 */
public final class StatusHandler implements HttpHandler {
  private final Supplier<RaftStatus> status;
  private final BooleanSupplier ready;

  /**
   * A page over the member's own view of itself.
   *
   * @param ready whether the member has caught up since its start; until then its revision and
   *     indexes may be lower than those it has reported before, and the response is 503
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
