package io.tidemark.server.rpc;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.netty.channel.embedded.EmbeddedChannel;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the timeouts for stalled clients, on an event loop with a manual clock. */
final class StallDetectorTest {
  private static final int NEVER = -1;

  private final EmbeddedChannel channel = new EmbeddedChannel();
  private boolean closed;
  private boolean othersWait = true;
  private long transferred;
  private final StallDetector detector =
      new StallDetector(channel.eventLoop(), () -> closed = true);

  StallDetectorTest() {
    channel.freezeTime();
  }

  private StallDetector.Transfer begin(long bytes) {
    return detector.begin(bytes, () -> transferred, () -> othersWait);
  }

  private int secondsUntilClosed(long bytesPerSecond) {
    for (int second = 1; second <= 1000; second++) {
      transferred += bytesPerSecond;
      channel.advanceTimeBy(1, TimeUnit.SECONDS);
      channel.runPendingTasks();
      if (closed) {
        return second;
      }
    }
    return NEVER;
  }

  @ParameterizedTest
  @CsvSource({"100, 0, 5", "100, 2048, 5", "100, 8192, 31", "1048576, 8192, 35"})
  void timeoutDependsOnSizeAndProgress(long bytes, long bytesPerSecond, int seconds) {
    begin(bytes);
    assertEquals(seconds, secondsUntilClosed(bytesPerSecond));
  }

  @Test
  void stalledClientIsClosedOnlyWhenAnotherWaits() {
    othersWait = false;
    begin(100);
    assertEquals(NEVER, secondsUntilClosed(0));
    othersWait = true;
    assertEquals(1, secondsUntilClosed(0));
  }

  @Test
  void stalledMessageIsDetectedOnBusyConnection() {
    begin(100);
    detector.begin(100, () -> 0, () -> true);
    assertEquals(5, secondsUntilClosed(1 << 20));
  }

  @Test
  void serverSideDelayDoesNotCountAsStall() {
    transferred = StallDetector.NOTHING_TO_TRANSFER;
    begin(100);
    assertEquals(NEVER, secondsUntilClosed(0));
    transferred = 0;
    assertEquals(5, secondsUntilClosed(0));
  }

  @Test
  void endedTransferIsNotChecked() {
    begin(100).end();
    assertEquals(NEVER, secondsUntilClosed(0));
  }
}
