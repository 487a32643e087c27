package io.tidemark.member.propose;

import io.tidemark.api.errors.EtcdError;
import io.tidemark.statemachine.command.CommandResult;
import java.util.Optional;

/** The outcome of a proposal. */
public sealed interface ProposalResult {
  /** Has one method per kind of result, so that callers must handle them all. */
  interface Visitor<R> {
    R applied(Applied applied);

    R notStarted(NotStarted notStarted);

    R unknown(Unknown unknown);
  }

  <R> R accept(Visitor<R> visitor);

  /** Returns the error, or empty if the command is known to have succeeded. */
  default Optional<EtcdError> failure() {
    return accept(
        new Visitor<>() {
          @Override
          public Optional<EtcdError> applied(Applied applied) {
            return applied.commandResult() instanceof CommandResult.Rejected rejected
                ? Optional.of(rejected.error())
                : Optional.empty();
          }

          @Override
          public Optional<EtcdError> notStarted(NotStarted notStarted) {
            return Optional.of(notStarted.error());
          }

          @Override
          public Optional<EtcdError> unknown(Unknown unknown) {
            return Optional.of(unknown.error());
          }
        });
  }

  /**
   * The command was applied on this member.
   *
   * @param commandResult the state machine's result, which may be a rejection
   * @param timestamps the times at which the command's entry passed each stage
   */
  record Applied(CommandResult commandResult, ProposalTimestamps timestamps)
      implements ProposalResult {
    @Override
    public <R> R accept(Visitor<R> visitor) {
      return visitor.applied(this);
    }
  }

  /** The command was not appended to any log and never will be. Retrying is safe. */
  record NotStarted(EtcdError error) implements ProposalResult {
    @Override
    public <R> R accept(Visitor<R> visitor) {
      return visitor.notStarted(this);
    }
  }

  /** The command may or may not have been applied, or may be applied later. */
  record Unknown(EtcdError error) implements ProposalResult {
    @Override
    public <R> R accept(Visitor<R> visitor) {
      return visitor.unknown(this);
    }
  }
}
