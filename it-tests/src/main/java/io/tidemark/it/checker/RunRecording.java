package io.tidemark.it.checker;

import io.tidemark.it.history.CompactionRecord;
import io.tidemark.it.history.KvOperation;
import io.tidemark.it.load.BackupRecord;
import io.tidemark.it.load.LeaderPoller;
import io.tidemark.it.load.LeaseLifetimeRecord;
import io.tidemark.it.load.LockHoldRecord;
import io.tidemark.it.load.MemberChangeRecord;
import io.tidemark.it.nemesis.FaultRecord;
import io.tidemark.it.recording.WatchRecording;
import java.util.List;

/**
 * Everything that a run recorded and that its judges need. Times are of one JVM's monotonic clock.
 *
 * @param seed of the schedule and of all clients
 * @param members how many there were
 * @param startNanos when the load began
 * @param endNanos when it had ended
 * @param operations attempts on keys
 * @param watchRecordings watch streams
 * @param lockHolds who held the lock
 * @param leases short leases
 * @param compactions all that were requested
 * @param memberChanges attempts to change the members
 * @param backups attempts to take one
 * @param leaderSamples whom members took for the leader
 * @param faults what was done to the cluster
 * @param finalStates what the members held in the end
 * @param leaseStates the leases of each member in the end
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
    List<LeaderPoller.Sample> leaderSamples,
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
    leaderSamples = List.copyOf(leaderSamples);
    faults = List.copyOf(faults);
    finalStates = List.copyOf(finalStates);
    leaseStates = List.copyOf(leaseStates);
  }
}
