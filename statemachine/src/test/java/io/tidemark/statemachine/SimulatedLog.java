package io.tidemark.statemachine;

import static java.util.Objects.requireNonNull;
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
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/**
 * The log shared by all simulated replicas, with the expected effect of each entry: the reference
 * model's prediction, and the result on the first replica that applied it. Not thread-safe.
 */
final class SimulatedLog {
  /**
   * How many entries back a duplicate may refer, since a proposer retries a batch soon or never.
   */
  private static final int DUPLICATE_WINDOW = 30;

  /**
   * An entry and its expected effect.
   *
   * @param bytes null for a Raft-internal entry without commands
   * @param results the model's results; null for commands that it does not support
   * @param changes the changes of each revision that the entry creates; null without a model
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
   * Creates an empty log.
   *
   * @param withAuthAndAlarms whether to generate alarms and enable auth, which reject other
   *     commands; the model supports neither and is then not used
   */
  SimulatedLog(Random random, boolean withAuthAndAlarms) {
    this.random = random;
    this.commands = new RandomCommands(random);
    this.model = withAuthAndAlarms ? null : new ReferenceStateMachine();
  }

  long size() {
    return entries.size();
  }

  /** Returns the number of duplicate entries. */
  long duplicates() {
    return duplicates;
  }

  /** Returns the bytes of an entry, or null if it has no commands. */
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

  /**
   * Compares an entry's result with the model's prediction and with the first replica's result.
   *
   * @param respond completes a result from the replica's history
   */
  void check(
      long index, AppliedEntry actual, BiFunction<Command, CommandResult, CommandResult> respond) {
    List<Command> batch = EntryCodec.decode(requireNonNull(bytes(index))).commands();
    ExpectedEntry expectedEntry = entries.get((int) index);
    if (expectedEntry.changes() != null) {
      assertEquals(
          expectedEntry.changes(), actual.batches().stream().map(RevisionBatch::changes).toList());
    }
    for (int i = 0; i < expectedEntry.results().size(); i++) {
      CommandResult expected = expectedEntry.results().get(i);
      if (expected != null) {
        assertEquals(expected, respond.apply(batch.get(i), actual.results().get(i)));
      }
    }
    AppliedEntry first = applied.putIfAbsent(index, actual);
    if (first != null) {
      assertEquals(first, actual, "result differs from the first replica's");
    }
  }

  /** Compares the full state after an entry with the first state recorded at that index. */
  void checkState(long index, List<Object> state) {
    List<Object> first = states.putIfAbsent(index, state);
    if (first != null) {
      assertEquals(first, state, "state differs from another replica's");
    }
  }
}
