package io.tidemark.statemachine.lease;

import java.util.List;

/**
 * The command with which the leader sets and removes the checkpoints of leases. Compare etcd's
 * {@code LeaseCheckpointRequest}.
 *
 * @param term the leader's term; the command has no effect in an entry of another term
 */
public record LeaseCheckpoints(long term, List<Checkpoint> checkpoints) {
  public LeaseCheckpoints {
    checkpoints = List.copyOf(checkpoints);
  }

  /**
   * The checkpoint of one lease.
   *
   * @param grantIndex see {@link Lease#grantIndex}
   * @param millis see {@link Lease#checkpointMillis}
   */
  public record Checkpoint(long id, long grantIndex, long millis) {
    public Checkpoint {
      if (millis < 0) {
        throw new IllegalArgumentException("lease checkpoint is negative");
      }
    }
  }
}
