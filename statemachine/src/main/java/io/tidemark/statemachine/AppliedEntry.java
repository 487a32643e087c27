package io.tidemark.statemachine;

import io.tidemark.mvcc.model.RevisionBatch;
import io.tidemark.statemachine.command.BatchId;
import io.tidemark.statemachine.command.CommandResult;
import io.tidemark.statemachine.lease.LeaseChanges;
import java.util.List;

/**
 * The result of applying one Raft log entry.
 *
 * @param id the ID of the entry's batch
 * @param results one result per command, in order; empty if the entry was skipped, or if it is a
 *     duplicate whose results were not stored
 * @param batches the revisions that the entry created, in ascending order; already visible to reads
 * @param compactRevision the new compact revision if this entry changed it, otherwise 0
 * @param leases the entry's lease changes
 * @param membersChanged whether the entry changed the member table or the feature level
 */
public record AppliedEntry(
    BatchId id,
    List<CommandResult> results,
    List<RevisionBatch> batches,
    long compactRevision,
    LeaseChanges leases,
    boolean membersChanged) {
  public AppliedEntry {
    results = List.copyOf(results);
    batches = List.copyOf(batches);
  }

  /** Returns the result for an entry whose commands have changed nothing. */
  static AppliedEntry unchanged(BatchId id, List<CommandResult> results) {
    return new AppliedEntry(id, results, List.of(), 0, LeaseChanges.NONE, false);
  }
}
