package io.tidemark.tools.chaos;

import io.tidemark.checker.Violation;
import io.tidemark.tools.chaos.checker.RunRecording;
import io.tidemark.tools.chaos.history.KvRequest;
import io.tidemark.tools.chaos.history.KvResult;
import io.tidemark.tools.chaos.load.BackupRecord;
import io.tidemark.tools.chaos.load.MemberChangeRecord;
import io.tidemark.tools.chaos.load.WatchRecording;
import io.tidemark.tools.chaos.nemesis.FaultRecord;
import java.util.List;

/**
 * The summary statistics of a chaos run.
 *
 * @param seed the random seed of the run
 * @param faults faults that took effect
 * @param ineffectiveFaults faults that had no effect
 * @param unrecoveredFaults faults from which the cluster did not recover in time
 * @param operations key-value operations invoked
 * @param acknowledged acknowledged writes among those operations
 * @param indeterminate operations with an indeterminate outcome
 * @param comparisons conditional transactions that received a response
 * @param comparisonsSucceeded conditional transactions that succeeded
 * @param watches watch streams opened by the watch workload
 * @param lockHolds lock acquisitions
 * @param leases short-lived leases
 * @param memberChanges acknowledged membership changes
 * @param memberChangesFailed failed membership requests
 * @param backups completed backups
 * @param backupsFailed backups that did not complete
 * @param revisions the final revision
 * @param violations consistency violations of any kind
 */
public record ChaosResult(
    long seed,
    int faults,
    int ineffectiveFaults,
    int unrecoveredFaults,
    int operations,
    long acknowledged,
    long indeterminate,
    long comparisons,
    long comparisonsSucceeded,
    long watches,
    int lockHolds,
    int leases,
    long memberChanges,
    long memberChangesFailed,
    long backups,
    long backupsFailed,
    long revisions,
    int violations) {
  /** Computes the statistics of a recorded run. */
  public static ChaosResult of(RunRecording runRecording, List<Violation> violations) {
    List<FaultRecord> faults = runRecording.faults();
    List<KvResult.Success> comparisons =
        runRecording.operations().stream()
            .filter(
                o ->
                    o.request() instanceof KvRequest.Txn txn
                        && !txn.expectedModRevisions().isEmpty())
            .flatMap(o -> o.result().success().stream())
            .toList();
    return new ChaosResult(
        runRecording.seed(),
        (int) faults.stream().filter(FaultRecord::isEffective).count(),
        (int) faults.stream().filter(fault -> !fault.isEffective()).count(),
        (int) faults.stream().filter(fault -> fault.readyNanos() == 0).count(),
        runRecording.operations().size(),
        runRecording.operations().stream()
            .filter(o -> o.result().success().filter(KvResult.Success::changed).isPresent())
            .count(),
        runRecording.operations().stream()
            .filter(o -> o.result().success().isEmpty() && !o.result().isRejected())
            .count(),
        comparisons.size(),
        comparisons.stream().filter(KvResult.Success::changed).count(),
        runRecording.watchRecordings().stream()
            .filter(t -> t.purpose() == WatchRecording.Purpose.CLIENT)
            .count(),
        runRecording.lockHolds().size(),
        runRecording.leases().size(),
        runRecording.memberChanges().stream()
            .filter(MemberChangeRecord::isAcknowledgedChange)
            .count(),
        runRecording.memberChanges().stream().filter(change -> !change.isSuccess()).count(),
        runRecording.backups().stream().filter(BackupRecord::isComplete).count(),
        runRecording.backups().stream().filter(backup -> !backup.isComplete()).count(),
        runRecording.finalStates().stream().mapToLong(state -> state.revision()).max().orElse(0),
        violations.size());
  }

  /**
   * Returns true if there were no violations, every fault took effect, and the cluster recovered
   * from each in time.
   */
  public boolean passed() {
    return violations == 0 && ineffectiveFaults == 0 && unrecoveredFaults == 0;
  }

  /** Returns a one-line summary that starts with {@code PASSED} or {@code FAILED}. */
  public String summary() {
    return String.format(
        "%s: seed %d: %d faults took effect, %d had no effect, %d not recovered in time; %d"
            + " operations (%d acknowledged writes, %d indeterminate), %d compare-and-swaps (%d"
            + " succeeded), %d watch streams, %d lock holds, %d leases, %d membership changes (%d"
            + " more failed), %d backups (%d more failed), revision %d; %d violations",
        passed() ? "PASSED" : "FAILED",
        seed,
        faults,
        ineffectiveFaults,
        unrecoveredFaults,
        operations,
        acknowledged,
        indeterminate,
        comparisons,
        comparisonsSucceeded,
        watches,
        lockHolds,
        leases,
        memberChanges,
        memberChangesFailed,
        backups,
        backupsFailed,
        revisions,
        violations);
  }
}
