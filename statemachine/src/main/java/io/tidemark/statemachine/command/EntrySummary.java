package io.tidemark.statemachine.command;

import com.google.protobuf.ByteString;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;

/** Summarizes a Raft log entry for log messages; see {@link Command#toString}. Stateless. */
public final class EntrySummary {
  private EntrySummary() {}

  /**
   * Returns the number of commands in the entry and a summary of the largest one.
   *
   * @throws EntryFormatException if the entry is malformed
   */
  public static String of(ByteString entry) {
    List<Command> commands = EntryCodec.decode(entry).commands();
    if (commands.isEmpty()) {
      return "no command";
    }
    Command largest =
        Collections.max(commands, Comparator.comparingInt(command -> command.encode().size()));
    String text = largest.toString();
    return commands.size() == 1 ? text : commands.size() + " commands, the largest: " + text;
  }
}
