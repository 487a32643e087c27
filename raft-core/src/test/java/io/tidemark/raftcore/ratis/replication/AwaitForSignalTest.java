package io.tidemark.raftcore.ratis.replication;

import static org.junit.jupiter.api.Assertions.assertFalse;

import java.util.concurrent.TimeUnit;
import org.apache.ratis.util.AwaitForSignal;
import org.junit.jupiter.api.Test;

final class AwaitForSignalTest {
  /** If this test fails, {@link InlineLogAppender} can wait for Ratis's own signal. */
  @Test
  void ratisLosesASignalThatPrecedesTheWait() throws Exception {
    AwaitForSignal ratisSignal = new AwaitForSignal("test");
    ratisSignal.signal();
    assertFalse(ratisSignal.await(1, TimeUnit.MILLISECONDS));
  }
}
