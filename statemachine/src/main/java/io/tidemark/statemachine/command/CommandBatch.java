package io.tidemark.statemachine.command;

import java.util.List;

/**
 * A decoded log entry.
 *
 * @param id the batch ID
 * @param commands the commands in apply order
 */
public record CommandBatch(BatchId id, List<Command> commands) {
  public CommandBatch {
    commands = List.copyOf(commands);
  }
}
