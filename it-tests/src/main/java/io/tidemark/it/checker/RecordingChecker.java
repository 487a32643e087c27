package io.tidemark.it.checker;

import com.google.protobuf.ByteString;
import io.tidemark.api.etcdserverpb.WatchCreateRequest;
import io.tidemark.api.mvccpb.KeyValue;
import io.tidemark.checker.EventLog;
import io.tidemark.checker.Violation;
import io.tidemark.checker.WatchChecker;
import io.tidemark.it.history.HistoryChecker;
import io.tidemark.it.load.BackupRecord;
import io.tidemark.it.load.LockWorkload;
import io.tidemark.it.load.MemberChangeRecord;
import io.tidemark.it.recording.WatchRecording;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** All judges of a recording. */
public final class RecordingChecker {
  /** All keys that operations touch begin with this. */
  public static final String KEYS = "key";

  private RecordingChecker() {}

  /** Everything that is wrong with a recording; empty means that nothing is. */
  public static List<Violation> check(RunRecording recording) {
    CompactedPrevKvs past = new CompactedPrevKvs(recording.compactions());
    MergedEventLog account = MergedEventLog.of(recording.tapes(), past);
    EventLog log = account.log();
    List<Violation> violations = new ArrayList<>(account.violations());
    violations.addAll(
        HistoryChecker.check(log, recording.operations(), KEYS, recording.compactions()));
    recording.tapes().forEach(tape -> violations.addAll(watches(log, tape, past)));
    violations.addAll(LockChecker.check(account, LockWorkload.NAME, recording.holds()));
    violations.addAll(
        LeaseChecker.check(
            account, recording.leases(), recording.faults(), recording.endedNanos()));
    violations.addAll(backups(recording.backups()));
    violations.addAll(changes(recording.changes()));
    violations.addAll(states(log, recording.states()));
    violations.addAll(tables(recording.states()));
    violations.addAll(LeaseStateChecker.check(recording.states(), recording.leaseStates()));
    return violations;
  }

  private static List<Violation> watches(EventLog log, WatchRecording tape, CompactedPrevKvs past) {
    List<Violation> violations = new ArrayList<>();
    for (WatchCreateRequest request : tape.requests()) {
      boolean created =
          tape.arrivals().stream()
              .anyMatch(
                  a ->
                      a.response().getCreated()
                          && a.response().getWatchId() == request.getWatchId());
      if (created) {
        violations.addAll(
            WatchChecker.check(
                log,
                request,
                request.getWatchId(),
                past.completed(log, tape, request.getPrevKv()),
                0));
      }
    }
    for (WatchCreateRequest request : tape.pendingWatches()) {
      String detail =
          "m"
              + tape.member()
              + " had applied revision "
              + tape.dueRevision()
              + ", but sent neither its events nor progress for "
              + request;
      violations.add(new Violation(Violation.Kind.SILENT_WATCH, detail));
    }
    return violations;
  }

  /** A backup is of what its member had applied at some moment while it was taken. */
  private static List<Violation> backups(List<BackupRecord> backups) {
    return backups.stream()
        .filter(
            backup ->
                backup.whole()
                    ? backup.revision() < backup.floor()
                        || (backup.ceiling() > 0 && backup.revision() > backup.ceiling())
                    : backup.outcome().startsWith(BackupRecord.DAMAGED))
        .map(backup -> new Violation(Violation.Kind.WRONG_BACKUP, backup.toString()))
        .toList();
  }

  private static List<Violation> changes(List<MemberChangeRecord> changes) {
    return changes.stream()
        .filter(MemberChangeRecord::wrong)
        .map(change -> new Violation(Violation.Kind.WRONG_MEMBERS, change.toString()))
        .toList();
  }

  /** In the end every member has the same table: as many rows as there are members. */
  private static List<Violation> tables(List<MemberState> states) {
    return states.stream()
        .filter(
            state ->
                !state.table().equals(states.get(0).table())
                    || state.table().lines().count() != states.size())
        .map(state -> differs("m" + state.member() + " has the members\n" + state.table()))
        .toList();
  }

  private static List<Violation> states(EventLog log, List<MemberState> states) {
    List<Violation> violations = new ArrayList<>();
    for (MemberState state : states) {
      MemberState first = states.get(0);
      if (state.revision() != log.lastRevision()) {
        violations.add(
            differs(
                "m"
                    + state.member()
                    + " is at "
                    + state.revision()
                    + ", events end at "
                    + log.lastRevision()));
      }
      if (state.compactRevision() == first.compactRevision()
          && !state.hash().equals(first.hash())) {
        violations.add(
            differs(
                "hash of m"
                    + state.member()
                    + " is "
                    + state.hash()
                    + ", of m"
                    + first.member()
                    + " "
                    + first.hash()));
      }
      Map<ByteString, KeyValue> held = new HashMap<>();
      state.pairs().forEach(pair -> held.put(pair.getKey(), pair));
      if (!held.equals(log.finalState())) {
        violations.add(
            differs(
                "m"
                    + state.member()
                    + " holds "
                    + held.size()
                    + " pairs, not the "
                    + log.finalState().size()
                    + " that its events give"));
      }
    }
    return violations;
  }

  private static Violation differs(String detail) {
    return new Violation(Violation.Kind.MEMBERS_DIFFER, detail);
  }
}
