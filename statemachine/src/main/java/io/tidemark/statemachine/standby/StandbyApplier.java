package io.tidemark.statemachine.standby;

import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.logpb.PromotionRecord;
import io.tidemark.api.logpb.StandbyCommand;
import io.tidemark.mvcc.WriteTxn;
import io.tidemark.statemachine.auth.AuthApplier;
import io.tidemark.statemachine.lease.LeaseTxn;
import io.tidemark.statemachine.quota.QuotaTxn;
import io.tidemark.statemachine.standby.Standby.Active;
import io.tidemark.statemachine.standby.Standby.Copy;
import io.tidemark.statemachine.standby.Standby.Following;
import io.tidemark.statemachine.standby.Standby.Halted;
import io.tidemark.statemachine.standby.Standby.LoadPosition;
import io.tidemark.statemachine.standby.Standby.Loading;
import io.tidemark.statemachine.standby.Standby.Progress;
import io.tidemark.statemachine.standby.Standby.Promoted;
import java.util.Optional;

/**
 * Applies the standby commands of one log entry, with the transitions that {@link Standby} lists.
 * The commands come from whichever member believes that it leads, and may be committed long after
 * their proposal, so each is checked against the state before its first write. Confined to the
 * apply thread.
 */
public final class StandbyApplier {
  private static final Optional<EtcdError> APPLIED = Optional.empty();
  private static final Optional<EtcdError> CHANGED = Optional.of(EtcdError.STANDBY_CHANGED);
  private static final Optional<EtcdError> NOT_STANDBY = Optional.of(EtcdError.NOT_STANDBY);

  private final WriteTxn txn;
  private final long index;
  private final CopyWriter writer;
  private final AuthApplier auth;
  private Standby state;

  /** Creates the applier of the entry at {@code index}, given the state before that entry. */
  public StandbyApplier(
      WriteTxn txn, long index, LeaseTxn leases, QuotaTxn quotas, AuthApplier auth, Standby state) {
    this.txn = txn;
    this.index = index;
    this.writer = new CopyWriter(txn, leases, quotas);
    this.auth = auth;
    this.state = state;
  }

  /** Returns the state after the commands applied so far. */
  public Standby state() {
    return state;
  }

  /** Returns the error, or empty if the command has been applied. */
  public Optional<EtcdError> apply(StandbyCommand command) {
    return switch (state) {
      case Standby.None _ -> command.hasSource() ? start(command.getSource()) : NOT_STANDBY;
      case Active active -> apply(active, command);
      case Promoted promoted -> guard(promoted, command);
    };
  }

  private Optional<EtcdError> start(StandbyCommand.Source source) {
    if (txn.revision() > 1 || auth.state().revision() > 1 || !writer.leases().isEmpty()) {
      return NOT_STANDBY;
    }
    writer.leases().allowKeysWithoutLease();
    return enter(
        new Loading(new Progress(source, 0, 0, 0, false, false), new LoadPosition(0, 2, 0, 0)));
  }

  private Optional<EtcdError> apply(Active active, StandbyCommand command) {
    Progress progress = active.progress();
    boolean copies = !(active instanceof Halted);
    boolean follows = active instanceof Following;
    boolean inTurn = command.getSequence() == progress.sequence();
    return switch (command.getStepCase()) {
      case SOURCE -> copies ? recordSource(active, command.getSource()) : CHANGED;
      case FOLLOW ->
          follows && inTurn && writer.follow(command.getFollow())
              ? enter(new Following(progress.next()))
              : CHANGED;
      case LOAD -> inTurn ? load(active, command.getLoad()) : CHANGED;
      case LEASES -> copies ? run(() -> writer.copyLeases(command.getLeases())) : CHANGED;
      case QUOTAS -> copies ? run(() -> writer.copyQuotas(command.getQuotas())) : CHANGED;
      case AUTH -> copies && auth.replace(command.getAuth()) ? APPLIED : CHANGED;
      case COMPACT -> follows && writer.compact(command.getCompact()) ? APPLIED : CHANGED;
      case HALT ->
          copies ? enter(new Halted(progress.next(), command.getHalt(), active.load())) : CHANGED;
      case BEGIN_PROMOTION ->
          command.getBeginPromotion() == progress.attempt() ? nextAttempt(active, true) : CHANGED;
      case FOREIGN_FENCE -> update(active, progress.withForeignFence(command.getForeignFence()));
      case ABORT_PROMOTION -> nextAttempt(active, false);
      case PROMOTE ->
          inTurn || active.load() == null ? promote(active, command.getPromote()) : CHANGED;
      case STEP_NOT_SET -> CHANGED;
    };
  }

  /** A promoted cluster records what it sees of its source, until it stops guarding that. */
  private Optional<EtcdError> guard(Promoted promoted, StandbyCommand command) {
    PromotionRecord promotion = promoted.promotion();
    if (promotion.getGuarded() && command.hasSource()) {
      return recordSource(promoted, command.getSource());
    }
    return promotion.getGuarded() && command.hasHalt()
        ? enter(new Promoted(promoted.progress(), promotion.toBuilder().clearGuarded().build()))
        : NOT_STANDBY;
  }

  private Optional<EtcdError> recordSource(Copy copy, StandbyCommand.Source source) {
    StandbyCommand.Source known = copy.progress().source();
    if (known.getClusterId() != 0 && known.getClusterId() != source.getClusterId()) {
      return CHANGED;
    }
    StandbyCommand.Source newest = source.getLogIndex() < known.getLogIndex() ? known : source;
    return update(
        copy, copy.progress().with(newest.toBuilder().setFenceId(known.getFenceId()).build()));
  }

  private Optional<EtcdError> load(Active active, StandbyCommand.Load part) {
    Progress next = active.progress().next();
    LoadPosition position = active.load();
    if (position == null) {
      return active instanceof Following
          ? enter(new Loading(next, new LoadPosition(txn.revision(), txn.revision() + 1, 0, 0)))
          : CHANGED;
    }
    if (part.getRevision() != 0) {
      return active instanceof Loading && writer.finishLoad(part)
          ? enter(new Following(next.loadedAt(index)))
          : CHANGED;
    }
    LoadPosition after = writer.load(part, position);
    if (after == null) {
      return CHANGED;
    }
    // The parts that a halted standby takes undo its load.
    return enter(
        active instanceof Halted halted
            ? new Halted(next, halted.reason(), after)
            : new Loading(next, after));
  }

  private Optional<EtcdError> nextAttempt(Active active, boolean begins) {
    return update(active, active.progress().withAttempt(active.progress().attempt() + 1, begins));
  }

  private Optional<EtcdError> promote(Active active, StandbyCommand.Promote promote) {
    boolean forced = promote.getBumpTo() != 0;
    boolean possible =
        forced
            ? promote.getBumpTo() > txn.revision() && !(active instanceof Loading)
            : promote.getRevision() == txn.revision() && active instanceof Following;
    if (!possible || promote.getAttempt() != active.progress().attempt()) {
      return CHANGED;
    }
    if (forced) {
      txn.skipTo(promote.getBumpTo());
      txn.compact(promote.getBumpTo());
    }
    PromotionRecord promotion =
        promote.hasRecord()
            ? promote.getRecord().toBuilder().setIndex(index).build()
            : PromotionRecord.getDefaultInstance();
    long attempt = promote.getAttempt() + (promotion.getRehearsal() ? 1 : 0);
    Progress next = active.progress().next().withAttempt(attempt, false);
    return enter(new Promoted(active.load() == null ? next : next.loadedAt(index), promotion));
  }

  private static Optional<EtcdError> run(Runnable write) {
    write.run();
    return APPLIED;
  }

  private Optional<EtcdError> update(Copy copy, Progress progress) {
    return enter(
        switch (copy) {
          case Loading loading -> new Loading(progress, loading.load());
          case Following _ -> new Following(progress);
          case Halted halted -> new Halted(progress, halted.reason(), halted.load());
          case Promoted promoted -> new Promoted(progress, promoted.promotion());
        });
  }

  private Optional<EtcdError> enter(Copy next) {
    state = StandbySchema.write(txn, next);
    return APPLIED;
  }
}
