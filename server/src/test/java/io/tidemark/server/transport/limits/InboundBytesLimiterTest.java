package io.tidemark.server.transport.limits;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.ServerStreamTracer;
import io.grpc.Status;
import io.tidemark.api.flow.ClientAccount;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

final class InboundBytesLimiterTest {
  private static final int KIB = 1024;

  /** The overhead charged for each received chunk. */
  private static final int FRAME_OVERHEAD_BYTES = 512;

  private final InboundBytesLimiter.Budget budget =
      new InboundBytesLimiter.Budget(
          200 * KIB, new CallMemoryLimiter(1 << 20), attributes -> new ClientAccount("client"));
  private final AtomicInteger rejections = new AtomicInteger();

  private ServerStreamTracer call() {
    ServerStreamTracer call = budget.newServerStreamTracer("kv/Put", new Metadata());
    call.filterContext(Context.ROOT)
        .run(() -> InboundBytesLimiter.onLimitExceeded(rejections::incrementAndGet));
    return call;
  }

  @Test
  void callExceedingBudgetIsRejectedOnce() {
    ServerStreamTracer first = call();
    ServerStreamTracer second = call();
    first.inboundWireSize(150 * KIB);
    second.inboundWireSize(49 * KIB - FRAME_OVERHEAD_BYTES);
    assertEquals(0, rejections.get());
    second.inboundWireSize(50 * KIB);
    assertEquals(1, rejections.get());
    second.inboundWireSize(50 * KIB);
    assertEquals(1, rejections.get());
    assertEquals(150 * KIB + FRAME_OVERHEAD_BYTES, budget.usedBytes());
    second.streamClosed(Status.UNKNOWN);
    assertEquals(150 * KIB + FRAME_OVERHEAD_BYTES, budget.usedBytes());
  }

  @Test
  void requestThatExceededTheBudgetIsNotHandledBeforeItsCallEnds() {
    ServerStreamTracer call = call();
    call.inboundWireSize(201 * KIB);
    call.filterContext(Context.ROOT)
        .run(() -> assertFalse(InboundBytesLimiter.tryChargeTo(new ClientAccount("user"))));
  }

  @Test
  void smallRequestsMayOvercommitByHalf() {
    call().inboundWireSize(199 * KIB);
    call().inboundWireSize(63 * KIB);
    assertEquals(0, rejections.get());
    call().inboundWireSize(36 * KIB);
    assertEquals(0, rejections.get());
    call().inboundWireSize(KIB);
    assertEquals(1, rejections.get());
  }

  @Test
  void messageSentByteByByteIsNotTreatedAsSmall() {
    call().inboundWireSize(199 * KIB);
    ServerStreamTracer trickle = call();
    for (int i = 0; i < 2 * KIB; i++) {
      trickle.inboundWireSize(1);
    }
    assertEquals(1, rejections.get());
  }

  @Test
  void capacityCheckReservesNothing() {
    call().inboundWireSize(100 * KIB - FRAME_OVERHEAD_BYTES);
    assertTrue(budget.hasCapacityFor(100 * KIB));
    assertTrue(budget.hasCapacityFor(100 * KIB));
    assertFalse(budget.hasCapacityFor(100 * KIB + 1));
    call().inboundWireSize(99 * KIB);
    assertTrue(budget.hasCapacityFor(64 * KIB));
  }

  @Test
  void releasesBytesWhenMessageCompletesOrCallEnds() {
    ServerStreamTracer whole = call();
    whole.inboundWireSize(100 * KIB);
    whole.inboundMessageRead(0, 100 * KIB, 100 * KIB);
    assertEquals(0, budget.usedBytes());
    whole.streamClosed(Status.OK);
    assertEquals(0, budget.usedBytes());
    ServerStreamTracer truncated = call();
    truncated.inboundWireSize(70 * KIB);
    truncated.streamClosed(Status.CANCELLED);
    assertEquals(0, budget.usedBytes());
  }

  @Test
  void retainedMessagesCountUntilCallEnds() {
    ServerStreamTracer call = budget.newServerStreamTracer("kv/Put", new Metadata());
    call.filterContext(Context.ROOT)
        .run(() -> InboundBytesLimiter.retainUntilClose(rejections::incrementAndGet));
    call.inboundWireSize(100 * KIB);
    call.inboundMessageRead(0, 100 * KIB, 100 * KIB);
    assertEquals(100 * KIB + FRAME_OVERHEAD_BYTES, budget.usedBytes());
    call.streamClosed(Status.OK);
    assertEquals(0, budget.usedBytes());
  }

  @Test
  void clientLeavesANinthOfTheBudgetToOthers() {
    int chunk = 10_000 - 512;
    InboundBytesLimiter.Budget shared =
        new InboundBytesLimiter.Budget(
            900_000, new CallMemoryLimiter(1 << 20), attributes -> new ClientAccount("unused"));
    ClientAccount busy = new ClientAccount("busy");
    for (int i = 0; i < 80; i++) {
      assertTrue(shared.newLimiter(busy).record(chunk));
    }
    InboundBytesLimiter rejected = shared.newLimiter(busy);
    assertFalse(rejected.record(chunk));
    rejected.release();
    assertEquals(800_000, busy.get(ClientAccount.Usage.INBOUND_BYTES));
    assertTrue(shared.newLimiter(new ClientAccount("quiet")).record(99_000));
  }
}
