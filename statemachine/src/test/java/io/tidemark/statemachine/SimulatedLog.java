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
  private static final int DUPLICATE_WINDOW = 30;

  /**
   * @param bytes null for an entry of the log's own
   * @param results as the model has them; null for a command that it doesn't know
   * @param changes of each revision that the entry makes; null without a model
   */
  private record ExpectedEntry(
      @Nullable ByteString bytes,
      List<@Nullable CommandResult> results,
      @Nullable List<List<Change>> changes) {}

  private final Random random;
  private final RandomCommands commands;
  private final @Nullable ReferenceStateMachine model;
  private final List<ExpectedEntry> entries = new ArrayList<>();
  private final Map<Long, AppliedEntry> applied = new HashMap<>();
  private final Map<Long, List<Object>> states = new HashMap<>();
  private long duplicates;

  /**
   * @param withAuthAndAlarms whether there are alarms and users that forbid what others ask for;
   *     the model knows of neither
   */
  SimulatedLog(Random random, boolean withAuthAndAlarms) {
    this.random = random;
    this.commands = new RandomCommands(random);
    this.model = withAuthAndAlarms ? null : new ReferenceStateMachine();
  }

  long size() {
    return entries.size();
  }

  /** Entries that came a second time. */
  long duplicates() {
    return duplicates;
  }

  /** The bytes of an entry; null for one without commands. */
  @Nullable ByteString bytes(long index) {
    return entries.get((int) index).bytes();
  }

  void append() {
    int roll = random.nextInt(100);
    if (roll < 5) {
      entries.add(new ExpectedEntry(null, List.of(), List.of()));
    } else if (roll < 12 && !entries.isEmpty()) {
      appendDuplicate();
    } else {
      appendNew();
    }
  }

  private void appendDuplicate() {
    int back = 1 + random.nextInt(Math.min(DUPLICATE_WINDOW, entries.size()));
    ByteString bytes = entries.get(entries.size() - back).bytes();
    entries.add(new ExpectedEntry(bytes, List.of(), List.of()));
    duplicates++;
  }

  private void appendNew() {
    List<ByteString> encoded = new ArrayList<>();
    List<@Nullable CommandResult> results = new ArrayList<>();
    long before = model == null ? 0 : model.revision();
    for (int i = 1 + random.nextInt(4); i > 0; i--) {
      int roll = random.nextInt(10);
      if (roll < 7) {
        Command command = commands.nextKvOrLeaseCommand();
        encoded.add(command.encode());
        results.add(model == null ? null : model.apply(command));
      } else {
        boolean withAuthAndAlarms = model == null && roll == 9;
        Command command =
            withAuthAndAlarms ? commands.nextAuthOrAlarmCommand() : commands.nextMetadataCommand();
        encoded.add(command.encode());
        results.add(null);
      }
    }
    BatchId id = new BatchId(1, 1, entries.size());
    entries.add(
        new ExpectedEntry(
            EntryCodec.encode(id, encoded),
            results,
            model == null ? null : List.copyOf(model.eventsAfter(before).values())));
  }

  /** Compares what an entry did with what it has to do, and did elsewhere. */
  void check(long index, AppliedEntry actual) {
    ExpectedEntry expectedEntry = entries.get((int) index);
    if (expectedEntry.changes() != null) {
      assertEquals(
          expectedEntry.changes(), actual.batches().stream().map(RevisionBatch::changes).toList());
    }
    for (int i = 0; i < expectedEntry.results().size(); i++) {
      CommandResult expected = expectedEntry.results().get(i);
      if (expected != null) {
        assertEquals(expected, actual.results().get(i));
      }
    }
    AppliedEntry first = applied.putIfAbsent(index, actual);
    if (first != null) {
      assertEquals(first, actual, "not as on the replica that was first");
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
