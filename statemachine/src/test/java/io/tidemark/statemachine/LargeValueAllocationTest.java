package io.tidemark.statemachine;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
import com.sun.management.ThreadMXBean;
import io.tidemark.api.etcdserverpb.Compare;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.api.etcdserverpb.RequestOp;
import io.tidemark.statemachine.command.BatchId;
import io.tidemark.statemachine.command.Command;
import io.tidemark.statemachine.command.EntryCodec;
import io.tidemark.statemachine.testing.TestRequests;
import java.lang.management.ManagementFactory;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** The allocation budget of overwriting a large value, in copies of it on the heap. */
final class LargeValueAllocationTest {
  private static final int VALUE_BYTES = 1_000_000;
  private static final PutRequest PUT = TestRequests.put("k", "v".repeat(VALUE_BYTES));

  @Test
  void putAllocatesNoCopy() {
    assertEquals(0, copies(Command.put(PUT), /* prevKvWatched= */ false));
  }

  @Test
  void putReadsThePreviousValueOnceForWatchers() {
    assertEquals(1, copies(Command.put(PUT), /* prevKvWatched= */ true));
  }

  @Test
  void txnAllocatesOnlyTheDecodedValue() {
    RequestOp[] puts =
        IntStream.range(0, 20)
            .mapToObj(i -> TestRequests.op(i == 0 ? PUT : TestRequests.put("k" + i, "")))
            .toArray(RequestOp[]::new);
    assertEquals(1, copies(Command.txn(TestRequests.txn(puts)), /* prevKvWatched= */ false));
  }

  @Test
  void comparesAndWatchersShareThePreviousValue() {
    Compare notEmpty = TestRequests.value("k", Compare.CompareResult.NOT_EQUAL, "");
    Command txn =
        Command.txn(
            TestRequests.txn(
                List.of(notEmpty, notEmpty), List.of(TestRequests.op(PUT)), List.of()));
    assertEquals(2, copies(txn, /* prevKvWatched= */ true));
  }

  private static long copies(Command command, boolean prevKvWatched) {
    ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
    try (StateMachineFixture fixture = new StateMachineFixture()) {
      fixture.store().setPrevKvWatched(() -> prevKvWatched);
      fixture.put(PUT);
      long least = Long.MAX_VALUE; // The first round also loads classes.
      for (long index = 10; index < 13; index++) {
        ByteString entry = EntryCodec.encode(new BatchId(1, 2, index), List.of(command.encode()));
        long before = threads.getCurrentThreadAllocatedBytes();
        assertEquals(1, fixture.stateMachine().apply(1, index, entry).batches().size());
        least = Math.min(least, threads.getCurrentThreadAllocatedBytes() - before);
      }
      return Math.round((double) least / VALUE_BYTES);
    }
  }
}
