package io.tidemark.statemachine;

import static io.tidemark.statemachine.testing.TestRequests.absent;
import static io.tidemark.statemachine.testing.TestRequests.compact;
import static io.tidemark.statemachine.testing.TestRequests.delete;
import static io.tidemark.statemachine.testing.TestRequests.op;
import static io.tidemark.statemachine.testing.TestRequests.put;
import static io.tidemark.statemachine.testing.TestRequests.range;
import static io.tidemark.statemachine.testing.TestRequests.rangeAt;
import static io.tidemark.statemachine.testing.TestRequests.txn;
import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.tidemark.api.etcdserverpb.RangeRequest;
import io.tidemark.api.etcdserverpb.RequestOp;
import io.tidemark.mvcc.ReadView;
import io.tidemark.statemachine.command.Command;
import io.tidemark.statemachine.command.CommandResult;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests what is kept of a response. See {@link RepeatableResponseProperties} for its bytes. */
final class RepeatableResponseTest {
  /** Three of these fill an entry, so that the deletion of further ones is deferred. */
  private static final int VALUE_BYTES = 1_400_000;

  private static final String VALUE = "v".repeat(VALUE_BYTES);
  private static final Command OVERWRITE =
      new Command.Put(put("a", VALUE).toBuilder().setPrevKv(true).build());

  private final StateMachineFixture fixture = new StateMachineFixture();

  @BeforeEach
  void putKeys() {
    List.of("a", "b", "c", "d", "e").forEach(key -> fixture.put(key, VALUE));
  }

  @AfterEach
  void close() {
    fixture.close();
  }

  @Test
  void keepsNoValueThatTheHistoryHas() {
    RequestOp all = op(range("a", "z"));
    RequestOp sorted =
        op(
            range("a", "z").toBuilder()
                .setSortOrder(RangeRequest.SortOrder.DESCEND)
                .setLimit(2)
                .build());
    assertKeeps(0, OVERWRITE);
    assertKeeps(
        0, new Command.Txn(txn(List.of(absent("a")), List.of(op(put("a", ""))), List.of(all))));
    assertKeeps(0, ops(all, op(put("a", VALUE))));
    assertKeeps(0, ops(op(put("a", VALUE)), op(txn(sorted))));
    assertKeeps(0, ops(op(put("a", VALUE)), op(range("a", "c")), op(put("c", VALUE))));
    assertKeeps(0, ops(op(put("a", VALUE)), op(rangeAt("a", 2))));
    assertKeeps(0, ops(op(delete("x")), all, op(put("a", VALUE))));
    assertKeeps(0, new Command.DeleteRange(delete("a", "z").toBuilder().setPrevKv(true).build()));
  }

  @Test
  void keepsNoValueOfAStateBetweenTwoRevisions() {
    assertKeeps(0, ops(op(put("a", VALUE)), op(range("a", "c")), op(put("b", "")), op(range("d"))));
    RequestOp rest = op(delete("c", "z").toBuilder().setPrevKv(true).build());
    assertKeeps(0, ops(op(delete("d")), op(range("a", "z")), rest));
  }

  @Test
  void cannotRepeatWhatHasBeenCompacted() {
    CommandResult.Success result = apply(OVERWRITE);
    fixture.apply(new Command.Compact(compact(result.revision())));
    try (ReadView view = fixture.store().view()) {
      assertNull(RepeatableResponse.of(OVERWRITE, result, view));
    }
  }

  @Test
  void failsRatherThanReturnOtherBytes() {
    CommandResult.Success result = apply(OVERWRITE);
    var misdated = new CommandResult.Success(result.response(), result.revision() + 1);
    try (ReadView view = fixture.store().view()) {
      RepeatableResponse response =
          requireNonNull(RepeatableResponse.of(OVERWRITE, misdated, view));
      assertThrows(IllegalStateException.class, () -> response.read(view));
    }
  }

  private static Command ops(RequestOp... operations) {
    return new Command.Txn(txn(operations));
  }

  private CommandResult.Success apply(Command command) {
    return (CommandResult.Success) fixture.apply(command).results().get(0);
  }

  private void assertKeeps(int values, Command command) {
    CommandResult.Success result = apply(command);
    try (ReadView view = fixture.store().view()) {
      RepeatableResponse response = requireNonNull(RepeatableResponse.of(command, result, view));
      assertEquals(values, response.heapBytes() / VALUE_BYTES);
      assertEquals(result.response(), response.read(view));
    }
  }
}
