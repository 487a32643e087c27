package io.tidemark.server.flow;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.ByteString;
import io.tidemark.common.flow.ReadAheadCache;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The unsent bytes of the large responses that can be read again. It uses memory that is free in
 * the pool, and gives it up when the pool needs it. Thread-safe.
 */
public final class ResponseCache {
  @GuardedBy("this")
  private final ReadAheadCache cache;

  @GuardedBy("this")
  private boolean timerArmed;

  @GuardedBy("this")
  private long evictions;

  private volatile long bytes;

  /** Some bytes of one response. */
  public final class Entry extends ReadAheadCache.Entry {
    private final Runnable onEvicted;
    private volatile @Nullable ByteString content;

    private Entry(ByteString content, Runnable onEvicted) {
      this.content = content;
      this.onEvicted = onEvicted;
    }

    /** Returns the bytes, or null if they have been evicted. */
    public @Nullable ByteString get() {
      synchronized (ResponseCache.this) {
        cache.touch(this);
        return content;
      }
    }

    public void remove() {
      synchronized (ResponseCache.this) {
        cache.remove(this);
        content = null;
        bytes = cache.bytes();
      }
    }

    @Override
    protected void onEvicted() {
      content = null;
      onEvicted.run();
    }
  }

  ResponseCache(LongSupplier capacity) {
    this.cache = new ReadAheadCache(capacity, System::nanoTime);
  }

  /**
   * Adds an entry, and evicts others if necessary.
   *
   * @param connection whose event loop runs the timer that evicts unused entries
   * @param onEvicted runs on any thread, under the lock of the cache
   */
  synchronized Entry add(ByteString content, ConnectionMemory connection, Runnable onEvicted) {
    Entry entry = new Entry(content, onEvicted);
    cache.add(entry, content.size());
    evict();
    armTimer(connection);
    return entry;
  }

  synchronized void evict() {
    evictions += cache.evict();
    bytes = cache.bytes();
  }

  synchronized long evictions() {
    return evictions;
  }

  /** Takes no lock. */
  long bytes() {
    return bytes;
  }

  @GuardedBy("this")
  private void armTimer(ConnectionMemory connection) {
    if (!timerArmed && bytes > 0) {
      timerArmed = true;
      connection.schedule(
          () -> onTimer(connection), 1 + TimeUnit.NANOSECONDS.toMillis(cache.nanosUntilEviction()));
    }
  }

  private synchronized void onTimer(ConnectionMemory connection) {
    timerArmed = false;
    evict();
    armTimer(connection);
  }
}
