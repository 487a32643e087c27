package io.tidemark.server.flow;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import com.google.protobuf.ByteString;
import io.tidemark.common.flow.ClientAccount;
import io.tidemark.common.flow.ClientAccount.Usage;
import io.tidemark.common.flow.Limit;
import io.tidemark.server.flow.MemoryPool.Region;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * The account of one connection in the {@link MemoryPool}. A charge never fails, but may evict any
 * connection, so check {@link #isClosed} between charging much and allocating it.
 *
 * <p>Thread-safe. Changes are guarded by this object's monitor, which other event loops take only
 * to evict it.
 */
public final class ConnectionMemory {
  /** One frame of HTTP/2. */
  private static final int MAX_SMALL_BYTES = 16 * 1024;

  private enum State {
    OPEN,
    EVICTED,
    CLOSED
  }

  final long sequence;

  /** What has arrived of the uploads that have been admitted. */
  final AtomicLong admittedBytes = new AtomicLong();

  // The totals of uploads that have had a place, and of large responses. Confined to the event
  // loop.
  long uploadedBytes;
  long downloadedBytes;

  private final MemoryPool pool;
  private final ScheduledExecutorService eventLoop;
  private final Runnable disconnect;
  private @Nullable AdmissionQueue reads;
  private volatile ClientAccount client;
  private volatile State state = State.OPEN;
  private volatile long heapBytes;
  private volatile long bufferBytes;

  ConnectionMemory(
      MemoryPool pool,
      long sequence,
      ClientAccount client,
      ScheduledExecutorService eventLoop,
      Runnable disconnect) {
    this.pool = pool;
    this.sequence = sequence;
    this.client = client;
    this.eventLoop = eventLoop;
    this.disconnect = disconnect;
    client.add(Usage.CONNECTIONS, 1);
  }

  /** Charges heap, or releases it if negative. */
  public void charge(long bytes) {
    add(pool.heap, bytes);
    evictIfFull(pool.heap, bytes);
  }

  /** Returns a handle for the heap of one thing, which holds nothing yet. */
  public Charge newCharge() {
    return new Charge(this, pool.heap);
  }

  /** Returns a handle for the network buffers of one thing, such as an unsent response. */
  public Charge newBufferCharge() {
    return new Charge(this, pool.buffers);
  }

  /**
   * Keeps unsent bytes that can be read again, for as long as they are used and the pool has room.
   *
   * @param onEvicted runs on any thread, and must not block
   */
  public ResponseCache.Entry cache(ByteString bytes, Runnable onEvicted) {
    return pool.cache.add(bytes, this, onEvicted);
  }

  /** Returns how much one write of a response may have: from 4 to 128 KiB. */
  public int partBytes() {
    return pool.partBytes();
  }

  /** Returns the size up to which a response is written whole, even if the client has no room. */
  public int smallBytes() {
    return Math.min(partBytes(), MAX_SMALL_BYTES);
  }

  /** Returns the queue of the responses that are read again. Confined to the event loop. */
  AdmissionQueue reads() {
    if (reads == null) {
      reads = new AdmissionQueue(() -> 2 * MemoryPool.MAX_PART_BYTES);
    }
    return reads;
  }

  /** Returns whether the client is so far behind that even small responses should wait for room. */
  public boolean hasMuchUnsent() {
    return bufferBytes > Math.max(MemoryPool.MIN_PART_BYTES, pool.spareBufferBytes() / 16);
  }

  public MemoryPool pool() {
    return pool;
  }

  public long heapBytes() {
    return heapBytes;
  }

  public long bufferBytes() {
    return bufferBytes;
  }

  /** Returns the client that is charged. */
  public ClientAccount client() {
    return client;
  }

  /** Moves the connection, with all that it holds, to another client. */
  public synchronized void setClient(ClientAccount other) {
    if (state == State.OPEN) {
      addToClient(-1);
      client = other;
      addToClient(1);
    }
  }

  /** Returns whether the connection has been evicted or closed, so that it must take no more. */
  public boolean isClosed() {
    return state != State.OPEN;
  }

  /** Releases all bytes, and ignores later charges. */
  public synchronized void close() {
    leavePool();
    if (state == State.EVICTED) {
      pool.closingBytes.addAndGet(-heapBytes - bufferBytes);
    }
    state = State.CLOSED;
  }

  /** Closes the connection. On its event loop, nothing that is queued is sent any more. */
  public void disconnect() {
    disconnect.run();
  }

  void evict() {
    if (leavePool()) {
      client.recordRejection(Limit.CLIENT_MEMORY);
      execute(disconnect);
    }
  }

  private synchronized boolean leavePool() {
    if (state != State.OPEN) {
      return false;
    }
    state = State.EVICTED;
    pool.connections.remove(this);
    pool.closingBytes.addAndGet(heapBytes + bufferBytes);
    pool.heap.used().addAndGet(-heapBytes);
    pool.buffers.used().addAndGet(-bufferBytes);
    addToClient(-1);
    return true;
  }

  private void addToClient(int sign) {
    client.add(Usage.CONNECTIONS, sign);
    client.add(Usage.HEAP_BYTES, sign * heapBytes);
    client.add(Usage.BUFFER_BYTES, sign * bufferBytes);
  }

  long bytes(Region region) {
    return region.usage() == Usage.HEAP_BYTES ? heapBytes : bufferBytes;
  }

  synchronized void add(Region region, long bytes) {
    if (region.usage() == Usage.HEAP_BYTES) {
      heapBytes += bytes;
    } else {
      bufferBytes += bytes;
    }
    if (state == State.OPEN) {
      region.used().addAndGet(bytes);
      client.add(region.usage(), bytes);
    } else if (state == State.EVICTED) {
      pool.closingBytes.addAndGet(bytes);
    }
  }

  /** Must be called without this monitor, because the thread that evicts takes it. */
  void evictIfFull(Region region, long addedBytes) {
    if (addedBytes > 0 && pool.cache.bytes() > pool.freeBytes()) {
      pool.cache.evict();
    }
    if (addedBytes > 0 && region.free() < 0) {
      pool.evictWhileFull(region);
    }
  }

  void execute(Runnable task) {
    try {
      eventLoop.execute(task);
    } catch (RejectedExecutionException stopping) {
      // The event loop has closed its connections.
    }
  }

  /** Returns what cancels the task. */
  @CanIgnoreReturnValue
  Runnable schedule(Runnable task, long millis) {
    try {
      Future<?> scheduled = eventLoop.schedule(task, millis, TimeUnit.MILLISECONDS);
      return () -> scheduled.cancel(false);
    } catch (RejectedExecutionException stopping) {
      return () -> {}; // the event loop has closed its connections
    }
  }
}
