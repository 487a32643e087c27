package io.tidemark.server.logging;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.LoggingEvent;
import ch.qos.logback.core.UnsynchronizedAppenderBase;
import ch.qos.logback.core.encoder.Encoder;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.tidemark.common.concurrent.DaemonThreads;
import io.tidemark.server.metrics.ProcessMetrics;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.slf4j.event.KeyValuePair;

/**
 * Writes to one log output on a thread of its own, so that a stalled disk or a full pipe blocks no
 * other thread and no other output. Logback's {@code AsyncAppender} limits the number of events but
 * not their size, and drops the newest without a report.
 *
 * <p>The queue holds {@link #MAX_QUEUED_BYTES}, or one larger line. When it is full, the oldest
 * lines are dropped, because the last ones explain an exit. A warning with their number takes their
 * place. Thread-safe. The thread runs until the process exits.
 */
final class QueueingAppender extends UnsynchronizedAppenderBase<ILoggingEvent> {
  static final int MAX_QUEUED_BYTES = 2 << 20;

  private final Encoder<ILoggingEvent> encoder;
  private final Consumer<byte[]> output;

  @GuardedBy("this")
  private final Queue<byte[]> queue = new ArrayDeque<>();

  @GuardedBy("this")
  private long queuedBytes;

  @GuardedBy("this")
  private long unreportedDrops;

  @GuardedBy("this")
  private boolean writing;

  QueueingAppender(Encoder<ILoggingEvent> encoder, Consumer<byte[]> output) {
    this.encoder = encoder;
    this.output = output;
  }

  @Override
  public void start() {
    super.start();
    DaemonThreads.create("tidemark-log", this::run).start();
  }

  @Override
  protected void append(ILoggingEvent event) {
    add(encoder.encode(event));
  }

  /** Queues an encoded line. Does not block. */
  synchronized void add(byte[] line) {
    queuedBytes += line.length;
    while (queuedBytes > MAX_QUEUED_BYTES && !queue.isEmpty()) {
      queuedBytes -= queue.remove().length;
      unreportedDrops++;
      ProcessMetrics.DROPPED_LOG_LINES.increment();
    }
    queue.add(line);
    notifyAll();
  }

  /** Waits until all lines are written, or until a {@link System#nanoTime} deadline. */
  synchronized void flush(long deadlineNanos) {
    try {
      while ((writing || !queue.isEmpty()) && deadlineNanos - System.nanoTime() > 0) {
        TimeUnit.NANOSECONDS.timedWait(this, deadlineNanos - System.nanoTime());
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private void run() {
    try {
      while (true) {
        writeNext();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private void writeNext() throws InterruptedException {
    byte[] line;
    long drops;
    synchronized (this) {
      while (queue.isEmpty()) {
        writing = false;
        notifyAll();
        wait();
      }
      writing = true;
      line = queue.remove();
      queuedBytes -= line.length;
      drops = unreportedDrops;
      unreportedDrops = 0;
    }
    if (drops > 0) {
      output.accept(encoder.encode(dropWarning(drops)));
    }
    output.accept(line);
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
