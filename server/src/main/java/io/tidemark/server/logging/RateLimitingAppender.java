package io.tidemark.server.logging;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.LoggingEvent;
import ch.qos.logback.core.Appender;
import ch.qos.logback.core.UnsynchronizedAppenderBase;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.event.KeyValuePair;

/**
 * Rate-limits repeated log lines, so that no client, peer or overload can flood the log. Code that
 * logs needs no limiter of its own; it only has to keep variable text out of the message.
 *
 * <p>Each kind of line has a token bucket. A kind is a logger, a level and a message template; for
 * libraries, which concatenate their messages, it is a logger and a level. Of the lines that exceed
 * the limit only the newest is kept. It is written as soon as the limit allows, with the number of
 * dropped lines in the field {@code suppressed}. Debug lines are not limited.
 *
 * <p>Thread-safe: all state is guarded by this appender's monitor. Memory is bounded by one line
 * per kind, and the number of kinds by the log statements in the code.
 */
final class RateLimitingAppender extends UnsynchronizedAppenderBase<ILoggingEvent> {
  /** Allows a burst of {@code burst} lines, then one line per {@code interval}. */
  record Limit(int burst, Duration interval) {}

  static final Limit TIDEMARK_LIMIT = new Limit(50, Duration.ofSeconds(1));

  /**
   * The limit for lines logged by libraries. Stricter than for Tidemark's own, because Ratis logs a
   * warning for every failed RPC, and so for every heartbeat while a peer is down.
   */
  static final Limit LIBRARY_LIMIT = new Limit(5, Duration.ofSeconds(30));

  /** Runs a task later, on any thread. */
  interface Timer {
    void schedule(Runnable task, long delay, TimeUnit unit);
  }

  private record Kind(String logger, Level level, @Nullable String template) {}

  private final List<Appender<ILoggingEvent>> outputs;
  private final LongSupplier nanoTime;
  private final Timer timer;
  private final Map<Kind, Bucket> buckets = new HashMap<>();

  RateLimitingAppender(List<Appender<ILoggingEvent>> outputs, LongSupplier nanoTime, Timer timer) {
    this.outputs = List.copyOf(outputs);
    this.nanoTime = nanoTime;
    this.timer = timer;
  }

  @Override
  protected void append(ILoggingEvent event) {
    // Format outside the monitor: the toString of an argument may wait for one of Ratis's locks.
    var unused = event.getFormattedMessage();
    limit(event);
  }

  private synchronized void limit(ILoggingEvent event) {
    if (!event.getLevel().isGreaterOrEqual(Level.INFO)) {
      write(event);
      return;
    }
    boolean isTidemark = event.getLoggerName().startsWith("io.tidemark.");
    Kind kind =
        new Kind(event.getLoggerName(), event.getLevel(), isTidemark ? event.getMessage() : null);
    buckets
        .computeIfAbsent(kind, unused -> new Bucket(isTidemark ? TIDEMARK_LIMIT : LIBRARY_LIMIT))
        .offer(event);
  }

  /** Writes the lines that are waiting for the rate limit now. */
  synchronized void flush() {
    buckets.values().forEach(this::release);
  }

  @Override
  public synchronized void stop() {
    flush();
    outputs.forEach(Appender::stop);
    super.stop();
  }

  private void write(ILoggingEvent event) {
    outputs.forEach(output -> output.doAppend(event));
  }

  private synchronized void release(Bucket bucket) {
    ILoggingEvent event = bucket.held;
    if (event == null) {
      return;
    }
    if (bucket.dropped > 0 && event instanceof LoggingEvent mutable) {
      mutable.addKeyValuePair(new KeyValuePair("suppressed", bucket.dropped));
    }
    bucket.held = null;
    bucket.dropped = 0;
    write(event);
  }

  private final class Bucket {
    private final long intervalNanos;
    private final long burstNanos;

    /** The time at which the bucket is full again. */
    private long fullAt = nanoTime.getAsLong();

    private @Nullable ILoggingEvent held;
    private long dropped;

    Bucket(Limit limit) {
      intervalNanos = limit.interval().toNanos();
      burstNanos = limit.burst() * intervalNanos;
    }

    void offer(ILoggingEvent event) {
      if (held != null) {
        dropped++;
        hold(event);
        return;
      }
      long now = nanoTime.getAsLong();
      long debtNanos = Math.max(fullAt - now, 0) + intervalNanos;
      fullAt = now + debtNanos;
      if (debtNanos <= burstNanos) {
        write(event);
      } else {
        hold(event);
        timer.schedule(() -> release(this), debtNanos - burstNanos, TimeUnit.NANOSECONDS);
      }
    }

    private void hold(ILoggingEvent event) {
      event.prepareForDeferredProcessing();
      held = event;
    }
  }
}
