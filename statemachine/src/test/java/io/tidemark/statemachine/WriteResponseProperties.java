package io.tidemark.statemachine;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
import io.tidemark.api.etcdserverpb.RequestOp;
import io.tidemark.api.etcdserverpb.TxnRequest;
import io.tidemark.mvcc.CompactionHold;
import io.tidemark.mvcc.ReadView;
import io.tidemark.mvcc.read.RangeScan;
import io.tidemark.statemachine.command.Command;
import io.tidemark.statemachine.command.CommandResult;
import io.tidemark.statemachine.kv.KvResponse;
import io.tidemark.statemachine.kv.ResponseEncoder;
import io.tidemark.statemachine.kv.WriteResponse;
import io.tidemark.statemachine.testing.CommandArbitraries;
import io.tidemark.statemachine.testing.ReferenceStateMachine;
import io.tidemark.statemachine.testing.TestRequests;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Combinators;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;
import net.jqwik.api.Tuple;

/** Whatever a write does, the history must give the bytes of the reference model's response. */
final class WriteResponseProperties {
  private static final int ENTRIES_PER_HOLD = 8;

  @Provide
  Arbitrary<List<List<Command>>> entries() {
    Arbitrary<RequestOp> range = CommandArbitraries.ranges().map(TestRequests::op);
    // The store keeps values of these sizes in different places.
    Arbitrary<RequestOp> largePut =
        Combinators.combine(Arbitraries.of("a", "b", "c"), Arbitraries.of(600, 9000))
            .as((key, size) -> TestRequests.op(TestRequests.put(key, key.repeat(size))));
    Arbitrary<RequestOp> write =
        Arbitraries.frequencyOf(
            Tuple.of(3, CommandArbitraries.txns(1).map(TestRequests::op)), Tuple.of(1, largePut));
    Arbitrary<TxnRequest> readsAroundWrites =
        Combinators.combine(range, write, range, write, range).as(TestRequests::txn);
    return Arbitraries.oneOf(CommandArbitraries.commands(), readsAroundWrites.map(Command::txn))
        .list()
        .ofMinSize(1)
        .ofMaxSize(5)
        .list()
        .ofSize(40);
  }

  @Property(seed = "1", tries = 30)
  void readsTheBytesOfTheModel(@ForAll("entries") List<List<Command>> entries) {
    ReferenceStateMachine model = new ReferenceStateMachine();
    Random random = new Random(1);
    try (StateMachineFixture fixture = new StateMachineFixture()) {
      for (int from = 0; from < entries.size(); from += ENTRIES_PER_HOLD) {
        Map<WriteResponse, CommandResult.Success> responses = new LinkedHashMap<>();
        try (CompactionHold hold = fixture.store().holdCompaction()) {
          for (List<Command> commands : entries.subList(from, from + ENTRIES_PER_HOLD)) {
            apply(commands, fixture, model, responses);
            // A member takes its view when any number of further entries have been applied.
            try (ReadView view = fixture.store().view(hold)) {
              responses.forEach((response, expected) ->
                  assertEquals(expected.response(), response.readAll(view)));
            }
          }
          try (ReadView view = fixture.store().view(hold)) {
            responses.forEach((response, expected) ->
                assertEquals(
                    expected.response(),
                    ResponseEncoder.headerOnly(expected.revision())
                        .concat(readInChunks(response, view, random))));
          }
        }
      }
    }
  }

  /** Applies an entry, and adds each response with key-values and the model's result for it. */
  private static void apply(
      List<Command> commands,
      StateMachineFixture fixture,
      ReferenceStateMachine model,
      Map<WriteResponse, CommandResult.Success> responses) {
    List<CommandResult> results = fixture.applyWithoutResponding(commands.toArray(Command[]::new));
    for (int i = 0; i < commands.size(); i++) {
      Command command = commands.get(i);
      CommandResult expected = model.apply(command);
      if (results.get(i) instanceof CommandResult.Success result
          && WriteResponse.hasKeyValues(command)) {
        responses.put(new WriteResponse(command, result), (CommandResult.Success) expected);
        if (!result.complete()) {
          continue;
        }
      }
      assertEquals(expected, results.get(i));
    }
  }

  /** Reads like a member whose client takes any part of each chunk, and that drops the rest. */
  private static ByteString readInChunks(WriteResponse response, ReadView view, Random random) {
    view.limitResponseBytes(Long.MAX_VALUE);
    if (random.nextBoolean()) {
      view.measureOnly();
    }
    KvResponse fields = response.read(view, () -> false);
    ByteString first = fields.takeFirst();
    ByteString taken = first.substring(0, random.nextInt(first.size() + 1));
    while (taken.size() < fields.size()) {
      ByteString chunk = fields.read(view, taken.size(), 1 + random.nextInt(60));
      taken = taken.concat(chunk.substring(0, 1 + random.nextInt(chunk.size())));
      RangeScan sorted = view.sortedScan();
      if (random.nextInt(4) == 0 && sorted != null) {
        sorted.dropSortedKeys();
      }
    }
    return taken;
  }
}
