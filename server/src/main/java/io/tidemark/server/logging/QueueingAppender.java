package io.tidemark.server.logging;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.LoggingEvent;
import ch.qos.logback.core.UnsynchronizedAppenderBase;
import ch.qos.logback.core.encoder.Encoder;
import io.tidemark.server.metrics.ProcessMetrics;
import java.time.Instant;
import java.util.function.Consumer;
import org.slf4j.event.KeyValuePair;

/**
 * Passes the lines for one log output to its {@link BoundedLogWriter}. Logback's {@code
 * AsyncAppender} limits the number of events but not their size, and drops the newest without a
 * report. This appender drops the oldest, because the last lines explain an exit. Thread-safe.
 */
final class QueueingAppender extends UnsynchronizedAppenderBase<ILoggingEvent> {
  static final int MAX_QUEUED_BYTES = 2 << 20;

  private final Encoder<ILoggingEvent> encoder;
  private final BoundedLogWriter writer;

  QueueingAppender(Encoder<ILoggingEvent> encoder, Consumer<byte[]> output) {
    this.encoder = encoder;
    this.writer =
        new BoundedLogWriter(
            "log",
            "tidemark-log",
            lines -> lines.forEach(output),
            MAX_QUEUED_BYTES,
            ProcessMetrics.DROPPED_LOG_LINES::add,
            drops -> encoder.encode(dropWarning(drops)));
  }

  @Override
  protected void append(ILoggingEvent event) {
    add(encoder.encode(event));
  }

  /** Queues an encoded line. Does not block. */
  void add(byte[] line) {
    writer.addDroppingOldest(line);
  }

  /** Waits until all lines are written, or until a {@link System#nanoTime} deadline. */
  void flush(long deadlineNanos) {
    writer.flush(deadlineNanos);
  }

  private static ILoggingEvent dropWarning(long drops) {
    LoggingEvent warning = new LoggingEvent();
    warning.setLoggerName(QueueingAppender.class.getName());
    warning.setLevel(Level.WARN);
    warning.setInstant(Instant.now());
    warning.setMessage(
        "dropped log lines because this output was blocked; check its disk or reader");
    warning.addKeyValuePair(new KeyValuePair("dropped", drops));
    return warning;
  }
}
