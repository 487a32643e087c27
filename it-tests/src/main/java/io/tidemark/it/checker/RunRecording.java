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
 * @param beganNanos when the load began
 * @param endedNanos when it had ended
 * @param operations attempts on keys
 * @param tapes watch streams
 * @param holds who held the lock
 * @param leases short leases
 * @param compactions all that were requested
 * @param changes attempts to change the members
 * @param backups attempts to take one
 * @param leaders whom members took for the leader
 * @param faults what was done to the cluster
 * @param states what the members held in the end
 * @param leaseStates the leases of each member in the end
 */
public record RunRecording(
    long seed,
    int members,
    long beganNanos,
    long endedNanos,
    List<KvOperation> operations,
    List<WatchRecording> tapes,
    List<LockHoldRecord> holds,
    List<LeaseLifetimeRecord> leases,
    List<CompactionRecord> compactions,
    List<MemberChangeRecord> changes,
    List<BackupRecord> backups,
    List<LeaderPoller.Sample> leaders,
    List<FaultRecord> faults,
    List<MemberState> states,
    List<MemberLeaseState> leaseStates) {
  public RunRecording {
    operations = List.copyOf(operations);
    tapes = List.copyOf(tapes);
    holds = List.copyOf(holds);
    leases = List.copyOf(leases);
    compactions = List.copyOf(compactions);
    changes = List.copyOf(changes);
    backups = List.copyOf(backups);
    leaders = List.copyOf(leaders);
    faults = List.copyOf(faults);
    states = List.copyOf(states);
    leaseStates = List.copyOf(leaseStates);
  }
}
