package io.tidemark.it.chaosrun;

import io.tidemark.checker.Violation;
import io.tidemark.it.checker.RunRecording;
import io.tidemark.it.history.KvRequest;
import io.tidemark.it.history.KvResult;
import io.tidemark.it.load.BackupRecord;
import io.tidemark.it.load.MemberChangeRecord;
import io.tidemark.it.nemesis.FaultRecord;
import io.tidemark.it.recording.WatchRecording;
import java.util.List;

/**
 * What a run comes to, in numbers.
 *
 * @param seed of the run
 * @param faults that took effect
 * @param idle faults that did nothing
 * @param unready faults after which the members weren't ready in time
 * @param operations attempts on keys
 * @param acknowledged changes among them that were acknowledged
 * @param unknown attempts that nobody knows the outcome of
 * @param comparisons conditional transactions that got a response
 * @param comparisonsSucceeded those that succeeded
 * @param watches streams
 * @param holds of the lock
 * @param leases short ones
 * @param changes of members that were acknowledged
 * @param changesFailed those that weren't
 * @param backups whole ones
 * @param backupsFailed those that weren't answered to the end
 * @param revisions the newest revision
 * @param violations of any promise
 */
public record ChaosResult(
    long seed,
    int faults,
    int idle,
    int unready,
    int operations,
    long acknowledged,
    long unknown,
    long comparisons,
    long comparisonsSucceeded,
    long watches,
    int holds,
    int leases,
    long changes,
    long changesFailed,
    long backups,
    long backupsFailed,
    long revisions,
    int violations) {
  /** Counts. */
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

  /** Whether all is well. */
  public boolean passed() {
    return violations == 0 && idle == 0 && unready == 0;
  }

  /** One line that says it all. */
  public String summary() {
    return String.format(
        "%s: seed %d: %d faults took effect, %d did nothing, %d not recovered in time; %d operations"
            + " (%d acknowledged changes, %d unknown), %d compare-and-swaps (%d succeeded),"
            + " %d watch streams, %d lock holds, %d leases,"
            + " %d changes of members (%d more failed), %d backups (%d more failed), revision %d; %d violations",
        passed() ? "PASSED" : "FAILED",
        seed,
        faults,
        idle,
        unready,
        operations,
        acknowledged,
        unknown,
        comparisons,
        comparisonsSucceeded,
        watches,
        holds,
        leases,
        changes,
        changesFailed,
        backups,
        backupsFailed,
        revisions,
        violations);
  }
}
