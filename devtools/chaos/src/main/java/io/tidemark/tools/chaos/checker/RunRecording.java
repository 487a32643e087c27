package io.tidemark.tools.chaos.checker;

import io.tidemark.tools.chaos.history.CompactionRecord;
import io.tidemark.tools.chaos.history.KvOperation;
import io.tidemark.tools.chaos.load.BackupRecord;
import io.tidemark.tools.chaos.load.LeaseLifetimeRecord;
import io.tidemark.tools.chaos.load.LockHoldRecord;
import io.tidemark.tools.chaos.load.MemberChangeRecord;
import io.tidemark.tools.chaos.load.MetricsPoller;
import io.tidemark.tools.chaos.load.WatchRecording;
import io.tidemark.tools.chaos.nemesis.FaultRecord;
import java.util.List;

/**
 * The complete history of a chaos run, which is the input of the checkers. Times are {@link
 * System#nanoTime} values from one JVM.
 *
 * @param seed the random seed of the fault schedule and all clients
 * @param members the cluster size
 * @param startNanos the start time of the workload
 * @param endNanos the end time of the workload
 * @param operations the key-value operations
 * @param watchRecordings the recorded watch streams
 * @param lockHolds the lock acquisitions
 * @param leases the short-lived leases
 * @param compactions all compaction requests
 * @param memberChanges all membership requests
 * @param backups all backup attempts
 * @param samples the metrics of the members over time
 * @param faults the injected faults
 * @param finalStates the final state of each member
 * @param leaseStates the final leases of each member
 */
public record RunRecording(
    long seed,
    int members,
    long startNanos,
    long endNanos,
    List<KvOperation> operations,
    List<WatchRecording> watchRecordings,
    List<LockHoldRecord> lockHolds,
    List<LeaseLifetimeRecord> leases,
    List<CompactionRecord> compactions,
    List<MemberChangeRecord> memberChanges,
    List<BackupRecord> backups,
    List<MetricsPoller.Sample> samples,
    List<FaultRecord> faults,
    List<MemberState> finalStates,
    List<MemberLeaseState> leaseStates) {
  public RunRecording {
    operations = List.copyOf(operations);
    watchRecordings = List.copyOf(watchRecordings);
    lockHolds = List.copyOf(lockHolds);
    leases = List.copyOf(leases);
    compactions = List.copyOf(compactions);
    memberChanges = List.copyOf(memberChanges);
    backups = List.copyOf(backups);
    samples = List.copyOf(samples);
    faults = List.copyOf(faults);
    finalStates = List.copyOf(finalStates);
    leaseStates = List.copyOf(leaseStates);
  }
}
