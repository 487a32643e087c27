package io.tidemark.server.logging;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.gson.JsonParser;
import io.tidemark.server.metrics.ProcessMetrics;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class QueueingAppenderTest {
  private static final int LINE_BYTES = 1024;
  private static final int CAPACITY = QueueingAppender.MAX_QUEUED_BYTES / LINE_BYTES;

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 3 * CAPACITY})
  void blockedOutputLosesOnlyTheOldestLinesBeyondTheLimit(int excess) {
    CompletableFuture<Boolean> blocked = new CompletableFuture<>();
    CompletableFuture<Boolean> resumed = new CompletableFuture<>();
    List<String> written = new CopyOnWriteArrayList<>();
    QueueingAppender appender =
        new QueueingAppender(
            new JsonLogEncoder(),
            line -> {
              blocked.complete(true);
              resumed.join();
              written.add(new String(line, StandardCharsets.UTF_8).strip());
            });
    appender.start();
    long droppedBefore = ProcessMetrics.DROPPED_LOG_LINES.sum();
    appender.add(line(-1));
    blocked.join();

    IntStream.range(0, CAPACITY + excess).forEach(i -> appender.add(line(i)));
    appender.flush(System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(10));
    assertEquals(List.of(), written);
    assertEquals(droppedBefore + excess, ProcessMetrics.DROPPED_LOG_LINES.sum());

    resumed.complete(true);
    appender.flush(System.nanoTime() + TimeUnit.HOURS.toNanos(1));
    assertEquals("-1", written.remove(0));
    if (excess > 0) {
      assertEquals(
          excess,
          JsonParser.parseString(written.remove(0)).getAsJsonObject().get("dropped").getAsInt());
    }
    assertEquals(
        IntStream.range(excess, CAPACITY + excess).mapToObj(Integer::toString).toList(), written);
  }

  private static byte[] line(int number) {
    String text = Integer.toString(number);
    return (text + " ".repeat(LINE_BYTES - text.length())).getBytes(StandardCharsets.UTF_8);
  }
}
