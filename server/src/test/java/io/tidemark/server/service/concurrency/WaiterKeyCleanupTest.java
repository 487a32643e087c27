package io.tidemark.server.service.concurrency;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.TxnRequest;
import io.tidemark.member.propose.ProposalResult;
import io.tidemark.member.propose.ProposalTimestamps;
import io.tidemark.statemachine.command.Command;
import io.tidemark.statemachine.command.CommandResult;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** Tests the retry policy of {@link WaiterKeyCleanup}. */
final class WaiterKeyCleanupTest {
  private final Queue<Runnable> retries = new ArrayDeque<>();
  private final List<Command> proposed = new ArrayList<>();

  /** Returns how many times the command is proposed when the attempts have the given results. */
  private int countProposals(ProposalResult... results) {
    proposed.clear();
    Queue<ProposalResult> remaining = new ArrayDeque<>(List.of(results));
    var unused =
        new WaiterKeyCleanup(
                command -> {
                  proposed.add(command);
                  return CompletableFuture.completedFuture(remaining.remove());
                },
                retries::add,
                () -> Command.txn(TxnRequest.getDefaultInstance()))
            .start();
    for (Runnable retry = retries.poll(); retry != null; retry = retries.poll()) {
      retry.run();
    }
    return proposed.size();
  }

  private static ProposalResult applied(CommandResult commandResult) {
    return new ProposalResult.Applied(commandResult, new ProposalTimestamps(0, 0, 0));
  }

  private static ProposalResult rejected(EtcdError error) {
    return applied(new CommandResult.Rejected(error));
  }

  private static final ProposalResult DONE =
      applied(new CommandResult.Success(ByteString.EMPTY, 1));

  @Test
  void retriesUntilProposalHasFinalOutcome() {
    assertEquals(1, countProposals(DONE));
    assertEquals(1, countProposals(rejected(EtcdError.PERMISSION_DENIED)));
    assertEquals(
        6,
        countProposals(
            new ProposalResult.NotStarted(EtcdError.NO_LEADER),
            new ProposalResult.NotStarted(EtcdError.TOO_MANY_REQUESTS),
            new ProposalResult.Unknown(EtcdError.TIMEOUT),
            rejected(EtcdError.AUTH_OLD_REVISION),
            rejected(EtcdError.TOO_MANY_REQUESTS),
            DONE));
  }

  @Test
  void stopsRetryingWhenMemberStops() {
    assertEquals(1, countProposals(new ProposalResult.NotStarted(EtcdError.STOPPED)));
    assertEquals(1, countProposals(new ProposalResult.Unknown(EtcdError.STOPPED)));
  }
}
