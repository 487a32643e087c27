package io.tidemark.statemachine.command;

import java.util.List;

/**
 * One decoded log entry.
 *
 * @param id the batch it carries
 * @param commands in the order in which they are applied
 */
public record CommandBatch(BatchId id, List<Command> commands) {
  public CommandBatch {
    commands = List.copyOf(commands);
  }
}
