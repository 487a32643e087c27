package io.tidemark.server.service.concurrency;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.TxnRequest;
import io.tidemark.raftcore.propose.ProposalResult;
import io.tidemark.raftcore.propose.ProposalTimestamps;
import io.tidemark.statemachine.command.Command;
import io.tidemark.statemachine.command.CommandResult;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** How long a place in a queue is given up for. */
final class WaiterKeyCleanupTest {
  private final Queue<Runnable> later = new ArrayDeque<>();
  private final List<Command> proposed = new ArrayList<>();

  /** How often the command was proposed when the log answered with these, one after the other. */
  private int proposals(ProposalResult... answers) {
    proposed.clear();
    Queue<ProposalResult> left = new ArrayDeque<>(List.of(answers));
    var unused =
        new WaiterKeyCleanup(
                command -> {
                  proposed.add(command);
                  return CompletableFuture.completedFuture(left.remove());
                },
                later::add,
                () -> new Command.Txn(TxnRequest.getDefaultInstance()))
            .start();
    for (Runnable again = later.poll(); again != null; again = later.poll()) {
      again.run();
    }
    return proposed.size();
  }

  private static ProposalResult applied(CommandResult outcome) {
    return new ProposalResult.Applied(outcome, new ProposalTimestamps(0, 0, 0));
  }

  private static ProposalResult rejected(EtcdError error) {
    return applied(new CommandResult.Rejected(error));
  }

  private static final ProposalResult DONE =
      applied(new CommandResult.Success(ByteString.EMPTY, 1));

  @Test
  void endsWithTheLogsDecision() {
    assertEquals(1, proposals(DONE));
    assertEquals(1, proposals(rejected(EtcdError.PERMISSION_DENIED)));
    assertEquals(
        6,
        proposals(
            new ProposalResult.NotStarted(EtcdError.NO_LEADER),
            new ProposalResult.NotStarted(EtcdError.TOO_MANY_REQUESTS),
            new ProposalResult.Unknown(EtcdError.TIMEOUT),
            rejected(EtcdError.AUTH_OLD_REVISION),
            rejected(EtcdError.TOO_MANY_REQUESTS),
            DONE));
  }

  @Test
  void endsWithTheMember() {
    assertEquals(1, proposals(new ProposalResult.NotStarted(EtcdError.STOPPED)));
    assertEquals(1, proposals(new ProposalResult.Unknown(EtcdError.STOPPED)));
  }
}
