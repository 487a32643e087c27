package io.tidemark.raftcore.ratis.replication;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.util.AwaitForSignal;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(30)
final class StickySignalTest {
  private final StickySignal signal = new StickySignal("test");

  @Test
  void staysSetUntilAwaited() throws Exception {
    signal.signal();
    signal.signal();
    assertTrue(signal.await(1, TimeUnit.HOURS));
    assertFalse(signal.await(1, TimeUnit.MILLISECONDS), "signals are coalesced");
    signal.signal();
    signal.await();
    assertFalse(signal.await(1, TimeUnit.MILLISECONDS));
  }

  @Test
  void zeroTimeoutDoesNotConsumeSignal() throws Exception {
    signal.signal();
    assertFalse(signal.await(0, TimeUnit.MILLISECONDS));
    assertTrue(signal.await(1, TimeUnit.HOURS));
  }

  @Test
  void wakesWaitingThread() throws Exception {
    CompletableFuture<Boolean> woken = new CompletableFuture<>();
    Thread waiting =
        new Thread(
            () -> {
              try {
                woken.complete(signal.await(1, TimeUnit.HOURS));
              } catch (InterruptedException e) {
                woken.completeExceptionally(e);
              }
            });
    waiting.start();
    while (waiting.getState() != Thread.State.TIMED_WAITING) {
      Thread.onSpinWait();
    }
    signal.signal();
    assertEquals(true, woken.get());
  }

  /** If this test fails, Ratis no longer loses signals and {@link StickySignal} can be removed. */
  @Test
  void isNeededAsLongAsRatisLosesSignals() throws Exception {
    AwaitForSignal ratisSignal = new AwaitForSignal("test");
    ratisSignal.signal();
    assertFalse(ratisSignal.await(1, TimeUnit.MILLISECONDS));
  }
}
