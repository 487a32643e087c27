package io.tidemark.member.propose;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.common.concurrent.CallScope;
import io.tidemark.common.flow.ClientAccount;
import io.tidemark.common.flow.Flow;
import io.tidemark.common.flow.Priority;
import io.tidemark.statemachine.command.ApplyWork;
import io.tidemark.statemachine.command.Command;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests how the queue shares apply time, with simulated times. */
@Tag("slow")
class ProposalQueueTest {
  private static final long CHEAP_NANOS = 8_000;
  private static final long COSTLY_NANOS = 100_000_000;
  private static final ApplyWork PUT = new ApplyWork(1, 0);
  private static final ApplyWork SCAN = new ApplyWork(0, 1);

  private final ProposalQueue queue = new ProposalQueue();
  private final Map<PendingProposal, Long> applyNanos = new HashMap<>();

  private static Flow flow(Priority priority) {
    return new Flow(new ClientAccount("client"), priority);
  }

  private PendingProposal add(Flow flow, ApplyWork work, long nanos) {
    // A request for a scan is smaller than a put.
    int size = work.equals(PUT) ? 300 : 30;
    PendingProposal proposal =
        new PendingProposal(
            Command.put(PutRequest.getDefaultInstance()),
            size,
            work,
            flow,
            Runnable::run,
            new CallScope());
    applyNanos.put(proposal, nanos);
    queue.add(proposal);
    return proposal;
  }

  private void add(int count, Flow flow, ApplyWork work, long nanos) {
    for (int n = 0; n < count; n++) {
      add(flow, work, nanos);
    }
  }

  private List<PendingProposal> take() {
    return queue.take(1 << 20, BatchingPolicy.BATCH_APPLY_NANOS, false, new ArrayList<>());
  }

  private List<PendingProposal> applyNext() {
    List<PendingProposal> batch = take();
    queue.onApplied(batch, List.of(), batch.stream().mapToLong(applyNanos::get).sum());
    return batch;
  }

  @ParameterizedTest(name = "{0} connections")
  @ValueSource(ints = {1, 10, 100})
  void quietPutOvertakesCostlyScans(int connections) {
    Flow quiet = flow(Priority.NORMAL);
    for (int n = 0; n < connections; n++) {
      add(100 / connections, flow(Priority.NORMAL), SCAN, COSTLY_NANOS);
    }
    for (int round = 0; round < 200; round++) {
      applyNext().forEach(done -> add(done.flow, SCAN, COSTLY_NANOS));
      PendingProposal put = add(quiet, PUT, CHEAP_NANOS);
      int scansAhead = 0;
      for (boolean applied = false; !applied; ) {
        for (PendingProposal done : applyNext()) {
          if (done == put) {
            applied = true;
          } else {
            scansAhead++;
            add(done.flow, SCAN, COSTLY_NANOS);
          }
        }
      }
      assertTrue(scansAhead <= 2, scansAhead + " scans went first in round " + round);
    }
  }

  @Test
  void prioritiesShareTheApplyTime() {
    Flow high = flow(Priority.HIGH);
    add(100, flow(Priority.LOW), SCAN, COSTLY_NANOS);
    add(1000, high, PUT, CHEAP_NANOS);
    double highNanos = 0;
    double lowNanos = 0;
    while (lowNanos < 10 * COSTLY_NANOS) {
      for (PendingProposal done : applyNext()) {
        if (done.flow.equals(high)) {
          highNanos += CHEAP_NANOS;
          applyNanos.remove(done);
          add(high, PUT, CHEAP_NANOS);
        } else {
          lowNanos += COSTLY_NANOS;
        }
      }
    }
    assertEquals(16, highNanos / lowNanos, 4);
  }

  @Test
  void cheapScansBetweenCostlyOnesEarnNoTrust() {
    Flow flow = flow(Priority.NORMAL);
    for (int n = 0; n < 20; n++) {
      add(flow, SCAN, COSTLY_NANOS);
      add(5, flow, SCAN, CHEAP_NANOS);
    }
    applyNext();
    while (queue.size() > 0) {
      assertEquals(1, applyNext().size());
    }
  }

  @Test
  void cheapScansAreBatchedUpToALimit() {
    add(2000, flow(Priority.NORMAL), SCAN, CHEAP_NANOS);
    assertEquals(2, applyNext().size());
    for (int n = 0; n < 20; n++) {
      applyNext();
    }
    assertEquals(64, applyNext().size());
  }

  @Test
  void slowEntriesDoNotEndBatching() {
    add(1000, flow(Priority.NORMAL), PUT, COSTLY_NANOS);
    applyNext();
    add(1000, flow(Priority.NORMAL), PUT, COSTLY_NANOS);
    assertEquals(512, applyNext().size());
  }

  @Test
  void requeuedCommandsKeepTheirOrderButDoNotOvertakeOtherClients() {
    add(10, flow(Priority.NORMAL), SCAN, COSTLY_NANOS);
    List<PendingProposal> overBudget = take();
    PendingProposal put = add(flow(Priority.NORMAL), PUT, CHEAP_NANOS);
    queue.requeue(overBudget);
    assertEquals(List.of(put, overBudget.get(0), overBudget.get(1)), take());
  }
}
