package io.tidemark.member.apply;

import static org.junit.jupiter.api.Assertions.assertEquals;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import com.codahale.metrics.MetricRegistry;
import com.google.protobuf.ByteString;
import io.tidemark.member.propose.WriteMetrics;
import io.tidemark.statemachine.command.BatchId;
import io.tidemark.statemachine.command.EntryCodec;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

/** Tests the logging of slow applies, with timestamps supplied by the test. */
class ApplyLatencyRecorderTest {
  private static final ByteString ENTRY = EntryCodec.encode(new BatchId(1, 1, 1), List.of());
  private static final long SLOW = TimeUnit.MILLISECONDS.toNanos(200);

  private final Logger log = (Logger) LoggerFactory.getLogger(ApplyLatencyRecorder.class);
  private final ListAppender<ILoggingEvent> appender = new ListAppender<>();
  private final MetricRegistry registry = new MetricRegistry();
  private final WriteMetrics metrics = new WriteMetrics(registry);
  private final ApplyLatencyRecorder recorder =
      new ApplyLatencyRecorder(metrics, Duration.ofMillis(100));
  private final long now = System.nanoTime();

  @BeforeEach
  void attachAppender() {
    log.setAdditive(false);
    appender.start();
    log.addAppender(appender);
  }

  @AfterEach
  void detachAppender() {
    log.detachAppender(appender);
    log.setAdditive(true);
  }

  private void recordApplies(int count, long nanos) {
    for (int i = 0; i < count; i++) {
      recorder.record(ENTRY, 7, now, now + nanos);
    }
  }

  private List<Object> pairs(int line) {
    return appender.list.get(line).getKeyValuePairs().stream()
        .<Object>map(pair -> pair.key + "=" + pair.value)
        .toList();
  }

  @Test
  void logsNothingDuringStartup() {
    recordApplies(3, SLOW);
    assertEquals(List.of(), appender.list);
    assertEquals(3, registry.counter("etcd_server_slow_apply_total").getCount());
  }

  @Test
  void slowAppliesAreLoggedAndCounted() {
    recorder.enableLogging();
    recordApplies(5, TimeUnit.MILLISECONDS.toNanos(100));
    assertEquals(List.of(), appender.list, "applies at the threshold are not logged");
    recordApplies(3, SLOW);
    assertEquals(3, appender.list.size());
    assertEquals(3, registry.counter("etcd_server_slow_apply_total").getCount());
    for (ILoggingEvent line : appender.list) {
      assertEquals(Level.WARN, line.getLevel());
      assertEquals("apply request took too long", line.getFormattedMessage());
    }
    List<Object> plain =
        List.of("took=200.000ms", "expected-duration=100.000ms", "index=7", "request=no command");
    assertEquals(plain, pairs(0));
  }
}
