package io.tidemark.statemachine;

import io.tidemark.statemachine.command.Command;
import io.tidemark.statemachine.command.CommandResult;

/**
 * Observes commands as they are applied, for metrics and logging. It cannot affect their outcome.
 * Thread: apply; must not block.
 */
public interface CommandObserver {
  /** Observes nothing. */
  CommandObserver NONE = new CommandObserver() {};

  /** Called before the first command of an entry. */
  default void entryStarted() {}

  /** Called after each command, before its entry is committed to the store. */
  default void commandApplied(Command command, CommandResult result) {}
}
