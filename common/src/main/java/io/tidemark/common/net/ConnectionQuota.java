package io.tidemark.common.net;

import io.tidemark.common.metrics.BucketHistogram;
import java.net.SocketAddress;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Limits the number of open connections of one listener, and logs and counts rejections. It is
 * checked on the accept thread, so a burst of connections cannot hold file descriptors while
 * waiting for an event loop. Thread-safe; never blocks.
 */
public final class ConnectionQuota {
  private static final Logger LOG = LoggerFactory.getLogger(ConnectionQuota.class);

  private final String listener;
  private final int limit;
  private final Semaphore free;
  private final LongAdder rejected = new LongAdder();
  private final BucketHistogram durationSeconds = BucketHistogram.exponential(0.1, 4, 12);

  /**
   * Creates a quota of {@code limit} connections.
   *
   * @param listener the listener's name in log messages and metrics
   */
  public ConnectionQuota(String listener, int limit) {
    this.listener = listener;
    this.limit = limit;
    this.free = new Semaphore(limit);
  }

  /**
   * Tries to admit a connection. If this returns true, {@link #release} must be called when the
   * connection closes.
   */
  public boolean tryAcquire() {
    return free.tryAcquire();
  }

  /**
   * Stops counting a closed connection against the limit.
   *
   * @param acceptedNanos the {@link System#nanoTime} at which it was accepted
   */
  public void release(long acceptedNanos) {
    durationSeconds.observe((System.nanoTime() - acceptedNanos) / 1e9);
    free.release();
  }

  public int openConnections() {
    return limit - free.availablePermits();
  }

  public String listener() {
    return listener;
  }

  public int limit() {
    return limit;
  }

  /** Returns the lifetimes of the connections that have closed. */
  public BucketHistogram durationSeconds() {
    return durationSeconds;
  }

  /** Logs and counts a connection that was closed because of this quota. */
  public void recordRejection(@Nullable SocketAddress remote) {
    rejected.increment();
    LOG.atWarn()
        .addKeyValue("listener", listener)
        .addKeyValue("remote-addr", remote)
        .addKeyValue("limit", limit)
        .log(
            "rejected connection: too many open connections; raise the file descriptor limit"
                + " (ulimit -n), give the member more memory, or close unused connections");
  }

  /** Returns the number of connections rejected since startup. */
  public long rejections() {
    return rejected.sum();
  }
}
