package io.tidemark.tools.hooks;

import io.tidemark.common.failpoint.Failpoint;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Makes one failpoint evaluate a gofail expression, and counts its hits. Thread-safe. */
final class GofailPoint {
  private static final Logger LOG = LoggerFactory.getLogger(GofailPoint.class);

  private final Failpoint failpoint;
  private final Consumer<String> panic;
  private final AtomicLong hits = new AtomicLong();
  private volatile String terms = "";

  GofailPoint(Failpoint failpoint, Consumer<String> panic) {
    this.failpoint = failpoint;
    this.panic = panic;
  }

  /**
   * Returns the gofail expression, such as {@code sleep(100)}, or an empty string if this failpoint
   * is disabled.
   */
  String terms() {
    return terms;
  }

  /** Returns how often this failpoint has triggered since the last call to {@link #set}. */
  long hits() {
    return hits.get();
  }

  /**
   * Enables this failpoint and resets its hit count.
   *
   * @throws IllegalArgumentException if the text is not a gofail expression, such as {@code
   *     2*sleep(100)->panic}
   */
  void set(String text) {
    FailpointTerms parsed = FailpointTerms.parse(text);
    hits.set(0);
    terms = parsed.toString();
    failpoint.enable(() -> execute(parsed.next()));
  }

  /** Disables this failpoint. */
  void clear() {
    failpoint.disable();
    terms = "";
  }

  private void execute(FailpointTerms.Effect effect) {
    if (effect.kind() == FailpointTerms.Kind.OFF) {
      return;
    }
    hits.incrementAndGet();
    LOG.warn("triggered failpoint {}: {}", failpoint.gofailName(), effect);
    switch (effect.kind()) {
      case SLEEP -> sleep(effect.time());
      case PANIC -> panic.accept("failpoint panic: " + failpoint.gofailName());
      case RETURN -> {
        // No other failpoint is at a place that can report an error.
        if (failpoint == Failpoint.DEFRAG_FAIL) {
          throw new UncheckedIOException(new IOException(effect.value()));
        }
      }
      case PRINT, OFF -> {}
    }
  }

  private static void sleep(Duration duration) {
    long deadline = System.nanoTime() + duration.toNanos();
    for (long remaining = duration.toNanos();
        remaining > 0;
        remaining = deadline - System.nanoTime()) {
      LockSupport.parkNanos(remaining);
    }
  }
}
