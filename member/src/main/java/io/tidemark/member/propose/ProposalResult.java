package io.tidemark.member.propose;

import io.tidemark.api.errors.EtcdError;
import io.tidemark.statemachine.command.CommandResult;
import io.tidemark.statemachine.quota.QuotaRejection;
import java.util.Optional;

/** The outcome of a proposal. */
public sealed interface ProposalResult {

  /** Returns the error, or empty if the command is known to have succeeded. */
  default Optional<EtcdError> failure() {
    return switch (this) {
      case Applied(CommandResult.Success _, _) -> Optional.empty();
      case Applied(CommandResult.Rejected(EtcdError error), _) -> Optional.of(error);
      case Applied(CommandResult.RejectedByQuota(QuotaRejection rejection), _) ->
          Optional.of(rejection.error());
      case NotStarted(EtcdError error) -> Optional.of(error);
      case Unknown(EtcdError error) -> Optional.of(error);
    };
  }

  /**
   * The command was applied on this member.
   *
   * @param commandResult the state machine's result, which may be a rejection
   * @param timestamps the times at which the command's entry passed each stage
   */
  record Applied(CommandResult commandResult, ProposalTimestamps timestamps)
      implements ProposalResult {}

  /** The command was not appended to any log and never will be. Retrying is safe. */
  record NotStarted(EtcdError error) implements ProposalResult {}

  /** The command may or may not have been applied, or may be applied later. */
  record Unknown(EtcdError error) implements ProposalResult {}
}
