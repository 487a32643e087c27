package io.tidemark.statemachine;

import static io.tidemark.statemachine.testing.TestRequests.OPEN_END;
import static io.tidemark.statemachine.testing.TestRequests.absent;
import static io.tidemark.statemachine.testing.TestRequests.compact;
import static io.tidemark.statemachine.testing.TestRequests.delete;
import static io.tidemark.statemachine.testing.TestRequests.op;
import static io.tidemark.statemachine.testing.TestRequests.put;
import static io.tidemark.statemachine.testing.TestRequests.range;
import static io.tidemark.statemachine.testing.TestRequests.rangeAt;
import static io.tidemark.statemachine.testing.TestRequests.txn;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.InvalidProtocolBufferException;
import com.sun.management.ThreadMXBean;
import io.tidemark.api.etcdserverpb.RangeRequest;
import io.tidemark.api.etcdserverpb.RequestOp;
import io.tidemark.api.etcdserverpb.TxnRequest;
import io.tidemark.api.etcdserverpb.TxnResponse;
import io.tidemark.mvcc.CompactionHold;
import io.tidemark.mvcc.ReadView;
import io.tidemark.mvcc.model.CompactedException;
import io.tidemark.statemachine.command.Command;
import io.tidemark.statemachine.command.CommandResult;
import io.tidemark.statemachine.kv.WriteResponse;
import io.tidemark.statemachine.testing.ReferenceStateMachine;
import java.lang.management.ManagementFactory;
import java.util.Collections;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests what is kept of a response. See {@link WriteResponseProperties} for its bytes. */
final class WriteResponseTest {
  /** Three of these fill an entry, so that the deletion of further ones is deferred. */
  private static final int VALUE_BYTES = 1_400_000;

  private static final String VALUE = "v".repeat(VALUE_BYTES);
  private static final Command OVERWRITE =
      Command.put(put("a", VALUE).toBuilder().setPrevKv(true).build());

  private final StateMachineFixture fixture = new StateMachineFixture();
  private final ReferenceStateMachine model = new ReferenceStateMachine();

  @BeforeEach
  void putKeys() {
    for (String key : List.of("a", "b", "c", "d", "e")) {
      Command put = Command.put(put(key, VALUE));
      assertEquals(List.of(model.apply(put)), fixture.apply(put).results());
    }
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
    assertKeepsNoValue(OVERWRITE);
    assertKeepsNoValue(
        Command.txn(txn(List.of(absent("a")), List.of(op(put("a", ""))), List.of(all))));
    assertKeepsNoValue(ops(all, op(put("a", VALUE))));
    assertKeepsNoValue(ops(op(put("a", VALUE)), op(txn(sorted))));
    assertKeepsNoValue(ops(op(put("a", VALUE)), op(range("a", "c")), op(put("c", VALUE))));
    assertKeepsNoValue(ops(op(put("a", VALUE)), op(rangeAt("a", 2))));
    assertKeepsNoValue(ops(op(delete("x")), all, op(put("a", VALUE))));
    assertKeepsNoValue(Command.deleteRange(delete("a", "z").toBuilder().setPrevKv(true).build()));
  }

  @Test
  void keepsNoValueOfAStateBetweenTwoRevisions() {
    assertKeepsNoValue(
        ops(op(put("a", VALUE)), op(range("a", "c")), op(put("b", "")), op(range("d"))));
    RequestOp rest = op(delete("c", "z").toBuilder().setPrevKv(true).build());
    assertKeepsNoValue(ops(op(delete("d")), op(range("a", "z")), rest));
  }

  @Test
  void readsAKeyThatOneRevisionPutsAndDeletes() {
    RequestOp all = op(range("c", OPEN_END));
    RequestOp deleteAll = op(delete("c", OPEN_END).toBuilder().setPrevKv(true).build());
    RequestOp putAgain = op(put("e", "again").toBuilder().setPrevKv(true).build());
    assertKeepsNoValue(
        ops(op(put("d", "1")), op(put("n", "w".repeat(9000))), all, deleteAll, all, putAgain, all));
  }

  /** Each range would otherwise look at every write before it, which takes minutes. */
  @Test
  @Timeout(30)
  void readsThousandsOfRangesAfterThousandsOfWrites() {
    TxnRequest.Builder request = TxnRequest.newBuilder();
    int keys = 3_000;
    IntStream.range(0, keys).forEach(key -> request.addSuccess(op(put("n" + key, ""))));
    RequestOp first = op(range("n", "o").toBuilder().setLimit(1).build());
    request.addAllSuccess(Collections.nCopies(keys / 10, first));
    Command command = Command.txn(request.build());

    CommandResult result = fixture.applyWithoutResponding(command).get(0);
    try (ReadView view = fixture.store().view()) {
      assertEquals(
          ((CommandResult.Success) model.apply(command)).response(),
          new WriteResponse(command, (CommandResult.Success) result).readAll(view));
    }
  }

  /** Each range would otherwise count every write before it, or pass every write after it. */
  @Test
  @Timeout(30)
  @Tag("slow")
  void countsBetweenThousandsOfWrites() throws InvalidProtocolBufferException {
    int keys = 40_000;
    int keysPerRange = 10;
    RequestOp first = op(range("n", "o").toBuilder().setLimit(1).build());
    TxnRequest.Builder request = TxnRequest.newBuilder();
    for (int key = 0; key < keys; key++) {
      request.addSuccess(op(put("n" + (100_000 + key), "")));
      if ((key + 1) % keysPerRange == 0) {
        request.addSuccess(first);
      }
    }

    assertEquals(
        LongStream.rangeClosed(1, keys / keysPerRange).map(i -> i * keysPerRange).boxed().toList(),
        rangeCounts(request));
  }

  /** Each range would otherwise pass every key that was put and deleted before it. */
  @Test
  @Timeout(30)
  void readsPastThousandsOfKeysThatWerePutAndDeleted() throws InvalidProtocolBufferException {
    TxnRequest.Builder request = TxnRequest.newBuilder();
    IntStream.range(0, 30_000).forEach(key -> request.addSuccess(op(put("n" + key, ""))));
    request.addSuccess(op(delete("n", OPEN_END))).addSuccess(op(put("nz", "")));
    request.addAllSuccess(Collections.nCopies(5_000, op(range("n", "o"))));

    assertEquals(Collections.nCopies(5_000, 1L), rangeCounts(request));
  }

  /** An event loop describes the response, so the work of a read must wait for that read. */
  @Test
  void describingAResponseAllocatesNoMoreThanItIsCharged() {
    TxnRequest.Builder request = TxnRequest.newBuilder();
    for (int i = 0; i < 2_000; i++) {
      String key = "n".repeat(64) + i;
      request.addSuccess(op(put(key, "")));
      request.addSuccess(
          i % 2 == 0 ? op(range(key)) : op(put(key + "/", "").toBuilder().setPrevKv(true).build()));
    }
    Command command = Command.txn(request.build());
    CommandResult.Success result =
        (CommandResult.Success) fixture.applyWithoutResponding(command).get(0);
    long charged = new WriteResponse(command, result).heapBytes(); // also loads the classes

    ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
    long before = threads.getCurrentThreadAllocatedBytes();
    var unused = new WriteResponse(command, result);
    long allocated = threads.getCurrentThreadAllocatedBytes() - before;
    assertTrue(allocated <= charged, allocated + " bytes allocated, " + charged + " charged");
  }

  private List<Long> rangeCounts(TxnRequest.Builder request) throws InvalidProtocolBufferException {
    Command command = Command.txn(request.build());
    CommandResult result = fixture.applyWithoutResponding(command).get(0);
    try (ReadView view = fixture.store().view()) {
      return TxnResponse.parseFrom(
              new WriteResponse(command, (CommandResult.Success) result).readAll(view))
          .getResponsesList()
          .stream()
          .filter(op -> op.hasResponseRange())
          .map(op -> op.getResponseRange().getCount())
          .toList();
    }
  }

  @Test
  void readsPastACompactionInTheSameEntryOnlyWithAHold() {
    Command compaction = Command.of(m -> m.setCompact(compact(model.revision() + 1)));
    CommandResult.Success expected = (CommandResult.Success) model.apply(OVERWRITE);
    try (CompactionHold hold = fixture.store().holdCompaction()) {
      CommandResult result = fixture.applyWithoutResponding(OVERWRITE, compaction).get(0);
      WriteResponse response = new WriteResponse(OVERWRITE, (CommandResult.Success) result);
      try (ReadView held = fixture.store().view(hold);
          ReadView view = fixture.store().view()) {
        assertEquals(expected.response(), response.readAll(held));
        assertThrows(CompactedException.class, () -> response.read(view, () -> false));
      }
    }
  }

  private static Command ops(RequestOp... operations) {
    return Command.txn(txn(operations));
  }

  private void assertKeepsNoValue(Command command) {
    CommandResult.Success expected = (CommandResult.Success) model.apply(command);
    CommandResult applied = fixture.applyWithoutResponding(command).get(0);
    // The model's result stands for one that is complete.
    for (CommandResult result : List.of(applied, expected)) {
      WriteResponse response = new WriteResponse(command, (CommandResult.Success) result);
      assertTrue(response.heapBytes() < 8192);
      try (ReadView view = fixture.store().view()) {
        assertEquals(expected.response(), response.readAll(view));
      }
    }
  }
}
