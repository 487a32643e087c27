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
  public static ChaosResult of(RunRecording recording, List<Violation> violations) {
    List<FaultRecord> faults = recording.faults();
    List<KvResult.Success> comparisons =
        recording.operations().stream()
            .filter(o -> o.action() instanceof KvRequest.Txn txn && !txn.expectedMods().isEmpty())
            .flatMap(o -> o.outcome().done().stream())
            .toList();
    return new ChaosResult(
        recording.seed(),
        (int) faults.stream().filter(FaultRecord::effective).count(),
        (int) faults.stream().filter(fault -> !fault.effective()).count(),
        (int) faults.stream().filter(fault -> fault.readyNanos() == 0).count(),
        recording.operations().size(),
        recording.operations().stream()
            .filter(o -> o.outcome().done().filter(KvResult.Success::changed).isPresent())
            .count(),
        recording.operations().stream()
            .filter(o -> o.outcome().done().isEmpty() && !o.outcome().isRejected())
            .count(),
        comparisons.size(),
        comparisons.stream().filter(KvResult.Success::changed).count(),
        recording.tapes().stream()
            .filter(t -> t.purpose() == WatchRecording.Purpose.CLIENT)
            .count(),
        recording.holds().size(),
        recording.leases().size(),
        recording.changes().stream().filter(MemberChangeRecord::changed).count(),
        recording.changes().stream().filter(change -> !change.done()).count(),
        recording.backups().stream().filter(BackupRecord::whole).count(),
        recording.backups().stream().filter(backup -> !backup.whole()).count(),
        recording.states().stream().mapToLong(state -> state.revision()).max().orElse(0),
        violations.size());
  }

  /** Whether all is well. */
  public boolean passed() {
    return violations == 0 && idle == 0 && unready == 0;
  }

  /** One line that says it all. */
  public String line() {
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
