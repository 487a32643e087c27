package io.tidemark.member.propose;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.common.concurrent.CallScope;
import io.tidemark.common.flow.Flow;
import io.tidemark.statemachine.command.ApplyWork;
import io.tidemark.statemachine.command.BatchId;
import io.tidemark.statemachine.command.Command;
import io.tidemark.statemachine.command.EntryCodec;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests when a waiting proposal is given up. */
final class ProposalDeadlinesTest {
  private static final long TIMEOUT = Duration.ofHours(1).toNanos();
  private static final Command PUT = Command.put(PutRequest.getDefaultInstance());
  private final ProposalDeadlines deadlines = new ProposalDeadlines(Duration.ofNanos(TIMEOUT), 0);

  @Test
  void timeoutRestartsOnlyForProposalsWhoseQueueAdvances() {
    PendingProposal sent = register();
    sent.batch = batch(sent);
    PendingProposal queued = register();
    PendingProposal overtaking = register();
    overtaking.bypassesThrottle = true;
    long start = 1;

    deadlines.onApplied(batch(queued), start + TIMEOUT);
    deadlines.onApplied(batch(overtaking), start + TIMEOUT + 1);

    assertEquals(List.of(sent), deadlines.expired(start + 2 * TIMEOUT - 1));
    assertEquals(List.of(sent, queued), deadlines.expired(start + 2 * TIMEOUT));
    assertEquals(List.of(sent, queued, overtaking), deadlines.expired(start + 2 * TIMEOUT + 1));
  }

  @Test
  void commandCanBeProposedAgainUntilItsCallEnds() {
    PendingProposal proposal = register();
    for (int attempt = 0; attempt < 2; attempt++) {
      assertTrue(proposal.encode());
      Attempt sent = batch(proposal).startAttempt("leader", 0, 0);
      assertEquals(List.of(PUT), EntryCodec.decode(sent.entry().get()).commands());
    }
    proposal.scope.close();
    assertFalse(proposal.encode());
    assertEquals(List.of(proposal), deadlines.expired(0));
  }

  private PendingProposal register() {
    PendingProposal proposal =
        new PendingProposal(
            PUT, 5, ApplyWork.of(PUT), Flow.INTERNAL, Runnable::run, new CallScope());
    deadlines.register(proposal, 0);
    return proposal;
  }

  private static ProposalBatch batch(PendingProposal proposal) {
    ProposalBatch batch =
        new ProposalBatch(new BatchId(1, 1, 1), List.of(proposal), proposal.size, 0);
    proposal.batch = null;
    return batch;
  }
}
