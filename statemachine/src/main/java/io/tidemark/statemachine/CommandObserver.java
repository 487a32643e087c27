package io.tidemark.statemachine;

import io.tidemark.statemachine.command.Command;
import io.tidemark.statemachine.command.CommandResult;

/**
 * Observes commands as they are applied, for metrics and logging. An observer cannot affect their
 * results. Called on the apply thread; must not block.
 */
public interface CommandObserver {
  /** A no-op observer. */
  CommandObserver NONE = new CommandObserver() {};

  /** Called before the first command of an entry. */
  default void entryStarted() {}

  /** Called after each command, before its entry is committed to the store. */
  default void commandApplied(Command command, CommandResult result) {}
}
