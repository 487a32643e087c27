package io.tidemark.tools.chaos.checker;

import com.google.protobuf.ByteString;
import io.tidemark.api.etcdserverpb.WatchCreateRequest;
import io.tidemark.api.mvccpb.KeyValue;
import io.tidemark.checker.EventLog;
import io.tidemark.checker.Violation;
import io.tidemark.checker.WatchChecker;
import io.tidemark.tools.chaos.history.HistoryChecker;
import io.tidemark.tools.chaos.load.BackupRecord;
import io.tidemark.tools.chaos.load.LockWorkload;
import io.tidemark.tools.chaos.load.MemberChangeRecord;
import io.tidemark.tools.chaos.load.WatchRecording;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Runs all checkers on a recorded run, like Jepsen's {@code checker/compose}. */
public final class RecordingChecker {
  /** The prefix of all keys that the key-value workload uses. */
  public static final String KEY_PREFIX = "key";

  private RecordingChecker() {}

  /** Returns all violations in a recording, or an empty list if the history is valid. */
  public static List<Violation> check(RunRecording runRecording) {
    CompactedPrevKvs compactedPrevKvs = new CompactedPrevKvs(runRecording.compactions());
    MergedEventLog mergedLog = MergedEventLog.of(runRecording.watchRecordings(), compactedPrevKvs);
    EventLog log = mergedLog.log();
    List<Violation> violations = new ArrayList<>(mergedLog.violations());
    violations.addAll(
        HistoryChecker.check(
            log, runRecording.operations(), KEY_PREFIX, runRecording.compactions()));
    runRecording
        .watchRecordings()
        .forEach(watchRecording ->
            violations.addAll(checkWatches(log, watchRecording, compactedPrevKvs)));
    violations.addAll(LockChecker.check(mergedLog, LockWorkload.NAME, runRecording.lockHolds()));
    violations.addAll(
        LeaseChecker.check(
            mergedLog, runRecording.leases(), runRecording.faults(), runRecording.endNanos()));
    violations.addAll(checkBackups(runRecording.backups()));
    violations.addAll(checkMemberChanges(runRecording.memberChanges()));
    violations.addAll(checkFinalStates(log, runRecording.finalStates()));
    violations.addAll(checkMemberLists(runRecording.finalStates()));
    violations.addAll(
        LeaseStateChecker.check(runRecording.finalStates(), runRecording.leaseStates()));
    return violations;
  }

  private static List<Violation> checkWatches(
      EventLog log, WatchRecording watchRecording, CompactedPrevKvs compactedPrevKvs) {
    List<Violation> violations = new ArrayList<>();
    for (WatchCreateRequest request : watchRecording.requests()) {
      boolean created =
          watchRecording.timedResponses().stream()
              .anyMatch(a ->
                  a.response().getCreated() && a.response().getWatchId() == request.getWatchId());
      if (created) {
        violations.addAll(
            WatchChecker.check(
                log,
                request,
                request.getWatchId(),
                compactedPrevKvs.restorePrevKvs(log, watchRecording, request.getPrevKv()),
                0));
      }
    }
    for (WatchCreateRequest request : watchRecording.pendingWatches()) {
      String detail =
          "m"
              + watchRecording.member()
              + " had applied revision "
              + watchRecording.expectedRevision()
              + ", but sent neither the events nor a progress notification for "
              + request;
      violations.add(new Violation(Violation.Kind.SILENT_WATCH, detail));
    }
    return violations;
  }

  /**
   * Checks that no backup is corrupt, and that each is at a revision that its member had applied at
   * some point during the backup.
   */
  private static List<Violation> checkBackups(List<BackupRecord> backups) {
    return backups.stream()
        .filter(backup ->
            backup.isComplete()
                ? backup.revision() < backup.floor()
                    || (backup.ceiling() > 0 && backup.revision() > backup.ceiling())
                : backup.outcome().startsWith(BackupRecord.DAMAGED))
        .map(backup -> new Violation(Violation.Kind.WRONG_BACKUP, backup.toString()))
        .toList();
  }

  private static List<Violation> checkMemberChanges(List<MemberChangeRecord> changes) {
    return changes.stream()
        .filter(MemberChangeRecord::isInconsistent)
        .map(change -> new Violation(Violation.Kind.WRONG_MEMBERS, change.toString()))
        .toList();
  }

  /** Checks that all members have the same final member list, with one entry per member. */
  private static List<Violation> checkMemberLists(List<MemberState> states) {
    return states.stream()
        .filter(state ->
            !state.memberList().equals(states.get(0).memberList())
                || state.memberList().lines().count() != states.size())
        .map(state ->
            membersDiffer("m" + state.member() + " has the member list\n" + state.memberList()))
        .toList();
  }

  private static List<Violation> checkFinalStates(EventLog log, List<MemberState> states) {
    List<Violation> violations = new ArrayList<>();
    for (MemberState state : states) {
      MemberState first = states.get(0);
      if (state.revision() != log.lastRevision()) {
        violations.add(
            membersDiffer(
                "m"
                    + state.member()
                    + " is at revision "
                    + state.revision()
                    + ", but the event log ends at "
                    + log.lastRevision()));
      }
      if (state.compactRevision() == first.compactRevision()
          && !state.hash().equals(first.hash())) {
        violations.add(
            membersDiffer(
                "hash of m"
                    + state.member()
                    + " is "
                    + state.hash()
                    + ", of m"
                    + first.member()
                    + " "
                    + first.hash()));
      }
      Map<ByteString, KeyValue> actual = new HashMap<>();
      state.kvs().forEach(kv -> actual.put(kv.getKey(), kv));
      if (!actual.equals(log.finalState())) {
        violations.add(
            membersDiffer(
                "m"
                    + state.member()
                    + " has a final state of "
                    + actual.size()
                    + " keys that differs from the "
                    + log.finalState().size()
                    + " keys obtained by replaying the event log"));
      }
    }
    return violations;
  }

  private static Violation membersDiffer(String detail) {
    return new Violation(Violation.Kind.MEMBERS_DIFFER, detail);
  }
}
