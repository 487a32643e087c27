package io.tidemark.raftcore.propose;

import io.tidemark.api.errors.EtcdError;
import io.tidemark.statemachine.command.CommandResult;

/** What became of a proposed command. */
public sealed interface ProposalResult {
  /** One method per kind. */
  interface Visitor<R> {
    R applied(Applied applied);

    R notStarted(NotStarted notStarted);

    R unknown(Unknown unknown);
  }

  /** Calls the method for this kind. */
  <R> R accept(Visitor<R> visitor);

  /**
   * The command was applied on this member.
   *
   * @param commandResult possibly a rejection
   * @param timestamps when its entry got from stage to stage
   */
  record Applied(CommandResult commandResult, ProposalTimestamps timestamps)
      implements ProposalResult {
    @Override
    public <R> R accept(Visitor<R> visitor) {
      return visitor.applied(this);
    }
  }

  /** The command never reached a log and never will; it may be sent again freely. */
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
