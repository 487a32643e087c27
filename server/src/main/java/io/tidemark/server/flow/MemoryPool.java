package io.tidemark.server.flow;

import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.summingLong;

import io.tidemark.common.flow.ClientAccount;
import io.tidemark.common.flow.ClientAccount.Usage;
import io.tidemark.common.flow.Limit;
import java.util.Comparator;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.atomic.AtomicLong;

/**
 * The memory that the connections of one server hold, on the heap and in network buffers. A charge
 * never fails. When either kind is exhausted, the client that holds the most of it loses its
 * largest connection, as with Redis's {@code maxmemory-clients}.
 *
 * <p>Thread-safe. The pool's lock is taken only to evict.
 */
public final class MemoryPool {
  public static final int MIN_PART_BYTES = 4 * 1024;
  public static final int MAX_PART_BYTES = 128 * 1024;

  /**
   * Holders of up to this much count as equal, and the oldest goes first. A new connection that
   * logs in or probes would otherwise be larger than any idle one.
   */
  private static final long SMALL_HOLDER_BYTES = 64 * 1024;

  /** One kind of memory. {@code used} leaves out the connections that are being closed. */
  record Region(long capacity, Usage usage, AtomicLong used) {
    long free() {
      return capacity - used.get();
    }
  }

  final Region heap;
  final Region buffers;

  /** What evicted connections hold until their event loops have closed them. */
  final AtomicLong closingBytes = new AtomicLong();

  final Set<ConnectionMemory> connections = ConcurrentHashMap.newKeySet();

  // An upload keeps its place while it waits for its expansion, and both while they wait for their
  // sort, so a single queue could deadlock.
  final AdmissionQueue uploads = new AdmissionQueue(this::roomBytes);
  final AdmissionQueue smallUploads = new AdmissionQueue(() -> roomBytes() / 4);
  private final AdmissionQueue expansions = new AdmissionQueue(this::roomBytes);
  final AdmissionQueue sorts = new AdmissionQueue(this::roomBytes);

  final ResponseCache cache = new ResponseCache(this::cacheCapacity);

  private final AtomicLong opened = new AtomicLong();

  /**
   * Creates an empty pool.
   *
   * @param heapBytes the capacity for connections, calls, watchers and requests
   * @param bufferBytes the capacity for direct memory, most of which holds unsent responses
   */
  public MemoryPool(long heapBytes, long bufferBytes) {
    heap = new Region(heapBytes, Usage.HEAP_BYTES, new AtomicLong());
    buffers = new Region(bufferBytes, Usage.BUFFER_BYTES, new AtomicLong());
  }

  /**
   * Opens the account of a connection, which must be {@linkplain ConnectionMemory#close closed}.
   *
   * @param disconnect closes the connection; may run on any thread
   */
  public ConnectionMemory open(
      ClientAccount client, ScheduledExecutorService eventLoop, Runnable disconnect) {
    ConnectionMemory connection =
        new ConnectionMemory(this, opened.incrementAndGet(), client, eventLoop, disconnect);
    connections.add(connection);
    return connection;
  }

  public long capacity() {
    return heap.capacity;
  }

  public long bufferCapacity() {
    return buffers.capacity;
  }

  /** Returns the heap that is charged. */
  public long usedBytes() {
    return heap.used.get();
  }

  /** Returns the network buffers that are charged. */
  public long usedBufferBytes() {
    return buffers.used.get();
  }

  /** Returns how often cached bytes of a response were dropped, and had to be read again. */
  public long cacheEvictions() {
    return cache.evictions();
  }

  private long cacheCapacity() {
    return Math.min(heap.free(), heap.capacity / 2);
  }

  /** Returns the heap that can be charged without an eviction. */
  public long freeBytes() {
    return Math.max(0, heap.free());
  }

  /** Large requests get half of the free heap, because they are copied while they are processed. */
  private long roomBytes() {
    return freeBytes() / 2;
  }

  /** Returns the queue of the requests that grow when they are decompressed or parsed. */
  public AdmissionQueue expansions() {
    return expansions;
  }

  /** Returns the large requests that wait for room. */
  public int waitingRequests() {
    return uploads.size() + smallUploads.size() + expansions.size() + sorts.size();
  }

  /** Returns whether the heap is filling up, so that bursts should wait in their clients. */
  public boolean isUnderPressure() {
    return heap.free() < heap.capacity / 2;
  }

  /** Returns whether so much is yet to be freed by evictions that no socket should be read. */
  public boolean isOverdrawn() {
    return closingBytes.get() > heap.capacity / 32;
  }

  /** Returns what each connection could add at once without endangering the pool. */
  public long spareBytesPerConnection() {
    return freeBytes() / 8 / Math.max(1, connections.size());
  }

  /** Parts shrink so that all connections can leave one unread in half of the buffers. */
  int partBytes() {
    long share = spareBufferBytes() / Math.max(64, connections.size());
    return (int) Math.max(MIN_PART_BYTES, Math.min(share, MAX_PART_BYTES));
  }

  long spareBufferBytes() {
    return buffers.free() - buffers.capacity / 2;
  }

  synchronized void evictWhileFull(Region region) {
    while (region.free() < 0 && !connections.isEmpty()) {
      connections.stream().max(evictionOrder(region)).ifPresent(ConnectionMemory::evict);
    }
  }

  /** Leaves out the requests whose turn it is, because they are about to free their memory. */
  private Comparator<ConnectionMemory> evictionOrder(Region region) {
    Map<ClientAccount, Long> admitted =
        connections.stream()
            .filter(c -> c.admittedBytes.get() > 0)
            .collect(groupingBy(ConnectionMemory::client, summingLong(c -> c.admittedBytes.get())));
    return Comparator.comparing(
            ConnectionMemory::client,
            Comparator.comparingLong(client ->
                rank(region, client.get(region.usage), admitted.getOrDefault(client, 0L))))
        .thenComparingLong(c -> rank(region, c.bytes(region), c.admittedBytes.get()))
        .thenComparingLong(c -> -c.sequence);
  }

  private long rank(Region region, long bytes, long admittedBytes) {
    return region.equals(heap) ? Math.max(bytes - admittedBytes, SMALL_HOLDER_BYTES) : bytes;
  }

  /** Evicts the oldest connection of a client, at {@link Limit#CLIENT_MEMORY}. */
  public synchronized void evictOldest(ClientAccount client) {
    connections.stream()
        .filter(connection -> connection.client() == client)
        .min(Comparator.comparingLong(connection -> connection.sequence))
        .ifPresent(ConnectionMemory::evict);
  }
}
