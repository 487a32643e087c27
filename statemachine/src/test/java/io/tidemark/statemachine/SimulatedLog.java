package io.tidemark.statemachine;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
import io.tidemark.mvcc.model.Change;
import io.tidemark.mvcc.model.RevisionBatch;
import io.tidemark.statemachine.command.BatchId;
import io.tidemark.statemachine.command.Command;
import io.tidemark.statemachine.command.CommandResult;
import io.tidemark.statemachine.command.EntryCodec;
import io.tidemark.statemachine.testing.RandomCommands;
import io.tidemark.statemachine.testing.ReferenceStateMachine;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.jspecify.annotations.Nullable;

/**
 * The log that all simulated replicas apply, and what each entry has to do: what the plain model
 * says, and what it did on the replica that was first. One thread.
 */
final class SimulatedLog {
  /** A batch in doubt comes again soon, or never. */
  private static final int AGAIN_WITHIN = 30;

  /**
   * @param bytes null for an entry of the log's own
   * @param outcomes as the model has them; null for a command that it doesn't know
   * @param changes of each revision that the entry makes; null without a model
   */
  private record ExpectedEntry(
      @Nullable ByteString bytes,
      List<@Nullable CommandResult> outcomes,
      @Nullable List<List<Change>> changes) {}

  private final Random random;
  private final RandomCommands commands;
  private final @Nullable ReferenceStateMachine model;
  private final List<ExpectedEntry> entries = new ArrayList<>();
  private final Map<Long, AppliedEntry> applied = new HashMap<>();
  private final Map<Long, List<Object>> states = new HashMap<>();
  private long repeats;

  /**
   * @param forbidding whether there are alarms and users that forbid what others ask for; the model
   *     knows of neither
   */
  SimulatedLog(Random random, boolean forbidding) {
    this.random = random;
    this.commands = new RandomCommands(random);
    this.model = forbidding ? null : new ReferenceStateMachine();
  }

  long size() {
    return entries.size();
  }

  /** Entries that came a second time. */
  long repeats() {
    return repeats;
  }

  /** The bytes of an entry; null for one without commands. */
  @Nullable ByteString bytes(long index) {
    return entries.get((int) index).bytes();
  }

  void append() {
    int dice = random.nextInt(100);
    if (dice < 5) {
      entries.add(new ExpectedEntry(null, List.of(), List.of()));
    } else if (dice < 12 && !entries.isEmpty()) {
      appendAgain();
    } else {
      appendNew();
    }
  }

  private void appendAgain() {
    int back = 1 + random.nextInt(Math.min(AGAIN_WITHIN, entries.size()));
    ByteString bytes = entries.get(entries.size() - back).bytes();
    entries.add(new ExpectedEntry(bytes, List.of(), List.of()));
    repeats++;
  }

  private void appendNew() {
    List<ByteString> encoded = new ArrayList<>();
    List<@Nullable CommandResult> outcomes = new ArrayList<>();
    long before = model == null ? 0 : model.revision();
    for (int i = 1 + random.nextInt(4); i > 0; i--) {
      int dice = random.nextInt(10);
      if (dice < 7) {
        Command command = commands.plain();
        encoded.add(command.encoded());
        outcomes.add(model == null ? null : model.apply(command));
      } else {
        boolean forbidding = model == null && dice == 9;
        Command command = forbidding ? commands.forbidding() : commands.beside();
        encoded.add(command.encoded());
        outcomes.add(null);
      }
    }
    BatchId id = new BatchId(1, 1, entries.size());
    entries.add(
        new ExpectedEntry(
            EntryCodec.encode(id, encoded),
            outcomes,
            model == null ? null : List.copyOf(model.eventsAfter(before).values())));
  }

  /** Compares what an entry did with what it has to do, and did elsewhere. */
  void check(long index, AppliedEntry done) {
    ExpectedEntry entry = entries.get((int) index);
    if (entry.changes() != null) {
      assertEquals(entry.changes(), done.batches().stream().map(RevisionBatch::changes).toList());
    }
    for (int i = 0; i < entry.outcomes().size(); i++) {
      CommandResult expected = entry.outcomes().get(i);
      if (expected != null) {
        assertEquals(expected, done.outcomes().get(i));
      }
    }
    AppliedEntry first = applied.putIfAbsent(index, done);
    if (first != null) {
      assertEquals(first, done, "not as on the replica that was first");
    }
  }

  /** Compares the whole state after an entry with that of whoever was looked at there before. */
  void checkState(long index, List<Object> state) {
    List<Object> first = states.putIfAbsent(index, state);
    if (first != null) {
      assertEquals(first, state, "not the state that another replica had");
    }
  }
}
