package io.tidemark.raftcore.metrics;

import java.net.SocketAddress;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Limits the open connections of one listener, and logs and counts those rejected. It is asked on
 * the thread that accepts, so a burst cannot hold descriptors while it waits for an event loop.
 * Thread-safe; never blocks.
 */
public final class ConnectionQuota {
  private static final Logger LOG = LoggerFactory.getLogger(ConnectionQuota.class);

  private final String listener;
  private final int limit;
  private final Semaphore free;
  private final LongAdder rejected = new LongAdder();

  /**
   * A quota of {@code limit} connections.
   *
   * @param listener its name in the log
   */
  public ConnectionQuota(String listener, int limit) {
    this.listener = listener;
    this.limit = limit;
    this.free = new Semaphore(limit);
  }

  /** Whether another connection may be open; if so, {@link #release} must follow its close. */
  public boolean tryAcquire() {
    return free.tryAcquire();
  }

  /** An acquired connection was closed. */
  public void release() {
    free.release();
  }

  /** Logs and counts a connection that was closed because of this quota. */
  public void recordRejection(@Nullable SocketAddress remote) {
    rejected.increment();
    LOG.atWarn()
        .addKeyValue("listener", listener)
        .addKeyValue("remote-addr", remote)
        .addKeyValue("limit", limit)
        .log(
            "rejected connection: too many open connections; the limit follows from the file"
                + " descriptor limit (ulimit -n) and the heap size");
  }

  /** The number of rejected connections since the start. */
  public long rejections() {
    return rejected.sum();
  }
}
