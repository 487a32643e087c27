package io.tidemark.statemachine.standby;

import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.LeaseGrantRequest;
import io.tidemark.api.logpb.StandbyCommand;
import io.tidemark.api.logpb.StandbyState;
import io.tidemark.api.logpb.StandbyState.Phase;
import io.tidemark.api.mvccpb.Event;
import io.tidemark.api.mvccpb.KeyValue;
import io.tidemark.mvcc.WriteTxn;
import io.tidemark.mvcc.model.StoredRecord;
import io.tidemark.mvcc.model.SystemTable;
import io.tidemark.statemachine.auth.AuthApplier;
import io.tidemark.statemachine.lease.LeaseTxn;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Applies the standby commands of one log entry. They come from whichever member believes that it
 * leads, so each is checked against the state before its first write. Confined to the apply thread.
 */
public final class StandbyApplier {
  private static final Optional<EtcdError> CHANGED = Optional.of(EtcdError.STANDBY_CHANGED);

  private final WriteTxn txn;
  private final long index;
  private final LeaseTxn leases;
  private final AuthApplier auth;
  private Standby state;

  /** Creates the applier of the entry at {@code index}, given the state before that entry. */
  public StandbyApplier(
      WriteTxn txn, long index, LeaseTxn leases, AuthApplier auth, Standby state) {
    this.txn = txn;
    this.index = index;
    this.leases = leases;
    this.auth = auth;
    this.state = state;
  }

  /** Returns the state after the commands applied so far. */
  public Standby state() {
    return state;
  }

  /** Returns the error, or empty if the command has been applied. */
  public Optional<EtcdError> apply(StandbyCommand command) {
    if (!state.exists() && command.hasSource()) {
      return start(command.getSource());
    }
    if (!state.isActive()) {
      return Optional.of(EtcdError.NOT_STANDBY);
    }
    boolean endsLoad = state.isLoading() && command.hasPromote();
    boolean copiesRevisions = command.hasFollow() || command.hasLoad() || endsLoad;
    boolean undoesLoad =
        state.isLoading() && command.hasLoad() && command.getLoad().getRevision() == 0;
    if ((state.isHalted() && !command.hasPromote() && !undoesLoad)
        || (copiesRevisions && command.getSequence() != state.row().getSequence())) {
      return CHANGED;
    }
    return switch (command.getStepCase()) {
      case SOURCE -> recordSource(command.getSource());
      case FOLLOW -> follow(command.getFollow());
      case LOAD -> load(command.getLoad());
      case LEASES -> copyLeases(command.getLeases());
      case AUTH -> auth.replace(command.getAuth()) ? Optional.empty() : CHANGED;
      case COMPACT -> compact(command.getCompact());
      case HALT -> store(next().setHaltReason(command.getHalt()));
      case PROMOTE -> promote(command.getPromote());
      case STEP_NOT_SET -> CHANGED;
    };
  }

  private Optional<EtcdError> start(StandbyCommand.Source source) {
    if (txn.revision() > 1 || auth.state().revision() > 1 || !leases.isEmpty()) {
      return Optional.of(EtcdError.NOT_STANDBY);
    }
    leases.allowKeysWithoutLease();
    return store(
        StandbyState.newBuilder().setPhase(Phase.LOADING).setSource(source).setNextRevision(2));
  }

  private Optional<EtcdError> recordSource(StandbyCommand.Source source) {
    StandbyCommand.Source known = state.row().getSource();
    if (known.getClusterId() != 0 && known.getClusterId() != source.getClusterId()) {
      return CHANGED;
    }
    StandbyCommand.Source newest = source.getLogIndex() < known.getLogIndex() ? known : source;
    return store(
        state.row().toBuilder().setSource(newest.toBuilder().setFenceId(known.getFenceId())));
  }

  private Optional<EtcdError> follow(StandbyCommand.Follow follow) {
    if (state.isLoading() || !ascend(follow.getEventsList(), txn.revision() + 1, false)) {
      return CHANGED;
    }
    follow.getLeasesList().forEach(this::copyLease);
    for (Event event : follow.getEventsList()) {
      if (event.getKv().getModRevision() > txn.revision() + 1) {
        txn.finishCommand();
      }
      txn.copy(isDeletion(event), event.getKv());
    }
    return store(next());
  }

  /** Returns whether events have keys, and revisions that ascend from {@code first}. */
  private static boolean ascend(List<Event> events, long first, boolean withGaps) {
    long lowest = first;
    long highest = first;
    for (Event event : events) {
      long revision = event.getKv().getModRevision();
      if (event.getKv().getKey().isEmpty()
          || revision < lowest
          || (revision > highest && !withGaps)) {
        return false;
      }
      lowest = revision;
      highest = revision + 1;
    }
    return true;
  }

  private Optional<EtcdError> load(StandbyCommand.Load load) {
    StandbyState.Builder next = next();
    if (!state.isLoading()) {
      return store(
          next.setPhase(Phase.LOADING)
              .setCompleteRevision(txn.revision())
              .setNextRevision(txn.revision() + 1));
    }
    if (load.getRevision() != 0) {
      return finishLoad(load, next);
    }
    if (!ascend(load.getEventsList(), next.getNextRevision(), true)) {
      return CHANGED;
    }
    List<StoredRecord> records = new ArrayList<>();
    for (KeyValue stale : load.getStaleList()) {
      KeyValue current = txn.get(stale.getKey(), false);
      if (current != null && current.getModRevision() == stale.getModRevision()) {
        records.add(nextRecord(next, true, stale));
      }
    }
    for (Event event : load.getEventsList()) {
      if (event.getKv().getModRevision() > next.getNextRevision()) {
        next.setNextRevision(event.getKv().getModRevision()).setNextSub(0);
      }
      records.add(nextRecord(next, isDeletion(event), event.getKv()));
      next.setNextSourceSub(load.getNextSourceSub());
    }
    txn.load(records);
    return store(next);
  }

  /** The deletions of stale keys take sub-revisions too, so those of the source are not kept. */
  private static StoredRecord nextRecord(
      StandbyState.Builder position, boolean tombstone, KeyValue kv) {
    int sub = position.getNextSub();
    position.setNextSub(sub + 1);
    return new StoredRecord(position.getNextRevision(), sub, tombstone, kv);
  }

  private Optional<EtcdError> finishLoad(StandbyCommand.Load load, StandbyState.Builder next) {
    if (load.getRevision() < Math.max(txn.revision(), load.getCompactRevision())) {
      return CHANGED;
    }
    txn.skipTo(load.getRevision());
    if (load.getCompactRevision() > txn.compactRevision()) {
      txn.compact(load.getCompactRevision());
    }
    return store(endLoad(next).setPhase(Phase.FOLLOWING));
  }

  private StandbyState.Builder endLoad(StandbyState.Builder next) {
    return state.isLoading()
        ? next.clearNextRevision()
            .clearNextSub()
            .clearNextSourceSub()
            .clearCompleteRevision()
            .setLoadedIndex(index)
        : next;
  }

  private Optional<EtcdError> copyLeases(StandbyCommand.Leases changes) {
    changes.getGrantedList().forEach(this::copyLease);
    changes.getRevokedList().forEach(leases::forget);
    return Optional.empty();
  }

  private void copyLease(LeaseGrantRequest lease) {
    if (lease.getID() != 0) {
      leases.copy(lease.getID(), Math.max(1, lease.getTTL()));
    }
  }

  private Optional<EtcdError> compact(long revision) {
    if (state.isLoading() || revision <= txn.compactRevision() || revision > txn.revision()) {
      return CHANGED;
    }
    txn.compact(revision);
    return Optional.empty();
  }

  private Optional<EtcdError> promote(StandbyCommand.Promote promote) {
    boolean forced = promote.getBumpTo() != 0;
    boolean possible =
        forced
            ? promote.getBumpTo() > txn.revision() && (state.isHalted() || !state.isLoading())
            : promote.getRevision() == txn.revision() && !state.isHalted() && !state.isLoading();
    if (!possible) {
      return CHANGED;
    }
    if (forced) {
      txn.skipTo(promote.getBumpTo());
      txn.compact(promote.getBumpTo());
    }
    return store(endLoad(next()).setPhase(Phase.PROMOTED).clearHaltReason());
  }

  private static boolean isDeletion(Event event) {
    return event.getType() == Event.EventType.DELETE;
  }

  private StandbyState.Builder next() {
    return state.row().toBuilder().setSequence(state.row().getSequence() + 1);
  }

  private Optional<EtcdError> store(StandbyState.Builder changed) {
    state = new Standby(changed.build());
    txn.tablePut(SystemTable.META, Standby.KEY, state.row().toByteString());
    return Optional.empty();
  }
}
