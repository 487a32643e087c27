package io.tidemark.member.propose;

import io.tidemark.common.flow.ClientAccount;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.WeakHashMap;

/**
 * Estimates how long a command takes to apply, from the times of this member's earlier entries.
 *
 * <p>An operation on one key takes about the same time for every client. A scan can take any time,
 * so its estimate is per client and pessimistic: it follows a slower scan at once, and a faster one
 * gradually. If it is still too low, the state machine's {@code ApplyBudget} ends the entry's
 * scans.
 */
final class ApplyTimeEstimator {
  /** Slow entries cannot limit a batch to fewer than 512 operations, which share its fixed cost. */
  private static final long MAX_OPERATION_NANOS = BatchingPolicy.BATCH_APPLY_NANOS / 512;

  /** Fast scans cannot earn a client more than 64 scans in a batch. */
  private static final long MIN_SCAN_NANOS = BatchingPolicy.BATCH_APPLY_NANOS / 64;

  private static final long FIRST_SCAN_NANOS = BatchingPolicy.BATCH_APPLY_NANOS / 2;

  /** The approximate number of entries after which a measurement is forgotten. */
  private static final int SMOOTHING = 4;

  /** A response is read and then encoded. This also keeps the responses of a batch small. */
  private static final int NANOS_PER_RESPONSE_BYTE = 2;

  private final Map<ClientAccount, Long> scanNanos = new WeakHashMap<>();

  /**
   * The time for the recent responses of the clients for which it far exceeds that of an operation.
   */
  private final Map<ClientAccount, Long> responseNanos = new WeakHashMap<>();

  // Decaying sums over the entries without scans.
  private double recentNanos;
  private double recentOperations = 1;

  long estimateNanos(PendingProposal proposal) {
    int scans = proposal.work.scans();
    return operationNanos(proposal)
        + responseNanos.getOrDefault(proposal.flow.client(), 0L)
        + (scans == 0 ? 0 : scans * scanNanos(proposal.flow.client()));
  }

  /** Records the size of a response, which its command does not show. */
  void recordResponse(ClientAccount client, long bytes) {
    long previous = responseNanos.getOrDefault(client, 0L);
    long nanos = Math.max(bytes * NANOS_PER_RESPONSE_BYTE, previous - previous / SMOOTHING);
    if (nanos > 4 * MAX_OPERATION_NANOS) {
      responseNanos.put(client, nanos);
    } else if (previous > 0) {
      responseNanos.remove(client);
    }
  }

  private long operationNanos(PendingProposal proposal) {
    return proposal.work.operations()
        * Math.min(MAX_OPERATION_NANOS, (long) (recentNanos / recentOperations));
  }

  private long scanNanos(ClientAccount client) {
    return scanNanos.getOrDefault(client, FIRST_SCAN_NANOS);
  }

  /**
   * Records the time of an entry. What its operations do not explain is divided among its scans.
   *
   * @param applied the commands that were executed
   * @return the time per scan, or 0 if there was none
   */
  long record(List<PendingProposal> applied, long entryNanos) {
    long operations = 0;
    long scans = 0;
    long unexplainedNanos = entryNanos;
    for (PendingProposal proposal : applied) {
      operations += proposal.work.operations();
      scans += proposal.work.scans();
      unexplainedNanos -= operationNanos(proposal);
    }
    if (scans == 0) {
      recentNanos += entryNanos - recentNanos / SMOOTHING;
      recentOperations += Math.max(1, operations) - recentOperations / SMOOTHING;
      return 0;
    }
    long measured = Math.max(MIN_SCAN_NANOS, unexplainedNanos / scans);
    Map<ClientAccount, Long> updated = new HashMap<>();
    for (PendingProposal proposal : applied) {
      if (proposal.work.scans() > 0) {
        long previous = scanNanos(proposal.flow.client());
        updated.put(proposal.flow.client(), Math.max(measured, previous - previous / SMOOTHING));
      }
    }
    scanNanos.putAll(updated);
    return measured;
  }
}
