package io.tidemark.server.logging;

import static org.junit.jupiter.api.Assertions.assertEquals;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.util.LogbackMDCAdapter;
import ch.qos.logback.core.read.ListAppender;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.slf4j.Logger;

/** Tests log rate limiting with a manual clock. */
class RateLimitingAppenderTest {
  private final LoggerContext context = new LoggerContext();
  private final ListAppender<ILoggingEvent> output = new ListAppender<>();
  private final TreeMap<Long, Runnable> timers = new TreeMap<>();
  private final Logger own = context.getLogger("io.tidemark.server.Example");
  private final Logger ratis = context.getLogger("org.apache.ratis.Example");
  private long now;
  private final RateLimitingAppender limiter =
      new RateLimitingAppender(
          List.of(output),
          () -> now,
          (task, delay, unit) -> timers.put(now + unit.toNanos(delay), task));

  @BeforeEach
  void start() {
    context.setMDCAdapter(new LogbackMDCAdapter());
    output.start();
    limiter.start();
    context.getLogger(Logger.ROOT_LOGGER_NAME).setLevel(Level.DEBUG);
    context.getLogger(Logger.ROOT_LOGGER_NAME).addAppender(limiter);
  }

  private void advance(Duration time) {
    now += time.toNanos();
    while (!timers.isEmpty() && timers.firstKey() <= now) {
      timers.pollFirstEntry().getValue().run();
    }
  }

  /** Returns the lines written since the last call. */
  private List<String> written() {
    List<String> lines = new ArrayList<>();
    for (ILoggingEvent event : output.list) {
      Object fields = event.getKeyValuePairs() == null ? "" : event.getKeyValuePairs();
      lines.add(event.getFormattedMessage() + fields);
    }
    output.list.clear();
    return lines;
  }

  private void flood(int lines) {
    for (int n = 1; n <= lines; n++) {
      own.atWarn().addKeyValue("n", n).log("rejected");
    }
  }

  @Test
  void everyLineOfAFloodIsWrittenOrCounted() {
    flood(1000);
    assertEquals(50, written().size());
    advance(Duration.ofMillis(999));
    assertEquals(List.of(), written());
    advance(Duration.ofMillis(1));
    assertEquals(List.of("rejected[n=\"1000\", suppressed=\"949\"]"), written());

    flood(3);
    assertEquals(List.of(), written());
    advance(Duration.ofSeconds(1));
    assertEquals(List.of("rejected[n=\"3\", suppressed=\"2\"]"), written());

    advance(Duration.ofHours(1));
    flood(1000);
    assertEquals(50, written().size());
  }

  @Test
  void aFloodHidesNoOtherMessage() {
    flood(1000);
    written();
    own.warn("lost leader");
    own.error("rejected");
    assertEquals(List.of("lost leader", "rejected"), written());
  }

  @Test
  void librariesAreLimitedByLogger() {
    for (int n = 1; n <= 100; n++) {
      ratis.warn("request " + n + " failed");
    }
    assertEquals(5, written().size());
    limiter.stop();
    assertEquals(List.of("request 100 failed[suppressed=\"94\"]"), written());
  }

  @Test
  void debugLinesAreNotLimited() {
    for (int n = 0; n < 100; n++) {
      own.debug("detail");
    }
    assertEquals(100, written().size());
  }
}
