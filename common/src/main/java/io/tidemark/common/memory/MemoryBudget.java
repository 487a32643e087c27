package io.tidemark.common.memory;

import com.sun.management.HotSpotDiagnosticMXBean;
import com.sun.management.OperatingSystemMXBean;
import io.tidemark.common.concurrent.ThreadCounts;
import java.lang.management.ManagementFactory;

/**
 * Divides the memory of a member among the heap, the network buffers and the store. {@link Heap}
 * divides the heap further. All values are in bytes, and are ceilings, not reservations. The table
 * in {@code docs/operations/sizing.md} lists them for users.
 *
 * @param totalBytes the memory that the process may use
 * @param heap the JVM's heap limit, which the launcher sets to half of the total, or 3/8 of a small
 *     one
 * @param networkBytes direct memory for network buffers
 * @param storeBytes native memory for RocksDB's block cache and memtables
 */
public record MemoryBudget(long totalBytes, Heap heap, long networkBytes, long storeBytes) {
  private static final long MIB = 1 << 20;

  /** The smallest total that has room for all parts. */
  static final long MIN_TOTAL_BYTES = 256 * MIB;

  /** The largest message with the default {@code --max-request-bytes}. */
  private static final long DEFAULT_MESSAGE_BYTES = 2 * MIB;

  /**
   * The large entries in the network buffers of a leader: one to each of four followers, and one
   * from each.
   */
  public static final int PEER_MESSAGES = 8;

  /**
   * The copies of large requests on the heap that are charged to no client: the entries that the
   * members have proposed, those in the log's cache, and what the threads that parse, apply, read
   * and watch are working on.
   */
  private static final int UNCHARGED_MESSAGES = 20;

  /**
   * What the threads of one processor may hold at once: the stages of parsing a JSON request, or
   * three events with their previous values. All processors together get a quarter of the heap.
   */
  private static final int MESSAGES_PER_PROCESSOR = 6;

  private static final long MIN_STORE_BYTES = 16 * MIB;

  /** Ratis's direct buffers for writing the log: one entry of the largest size, and padding. */
  private static final long LOG_BUFFER_BYTES = 18 * MIB;

  /** The budget of a member with 2 GiB, for tests and benchmarks. */
  public static final MemoryBudget DEFAULT =
      divide(2048 * MIB, new Heap(768 * MIB, ThreadCounts.current()), Long.MAX_VALUE);

  /**
   * Divides {@code totalBytes}. The store gets what the other parts leave, up to an eighth of the
   * total plus 64 MiB. The rest remains for the page cache, which holds the store's files in
   * compressed form.
   *
   * @param maxDirectBytes the JVM's limit on direct memory
   */
  public static MemoryBudget divide(long totalBytes, Heap heap, long maxDirectBytes) {
    long share = (Math.max(totalBytes, MIN_TOTAL_BYTES) - 64 * MIB) / 8;
    long network = Math.min(maxDirectBytes, share + PEER_MESSAGES * heap.extraMessageBytes());
    long left = new MemoryBudget(totalBytes, heap, network, 0).unassignedBytes();
    long store = Math.max(MIN_STORE_BYTES, Math.min(left, totalBytes / 8 + 64 * MIB));
    return new MemoryBudget(totalBytes, heap, network, store);
  }

  /**
   * Returns the budget from which the launcher sized the heap. Without one, returns the memory
   * limit of the container (cgroup v1 or v2), or else the machine's memory.
   */
  public static long availableBytes() {
    return Long.getLong(
        "tidemark.memoryBytes",
        ((OperatingSystemMXBean) ManagementFactory.getOperatingSystemMXBean())
            .getTotalMemorySize());
  }

  /** Returns this JVM's limit on direct memory, which is the heap limit by default. */
  public static long maxDirectBytes() {
    String flag =
        ManagementFactory.getPlatformMXBean(HotSpotDiagnosticMXBean.class)
            .getVMOption("MaxDirectMemorySize")
            .getValue();
    return flag.equals("0") ? Heap.current().bytes() : Long.parseLong(flag);
  }

  /** Returns a copy with the given memory for the store. */
  public MemoryBudget withStoreBytes(long bytes) {
    return new MemoryBudget(totalBytes, heap, networkBytes, bytes);
  }

  /**
   * Returns the allowance for what no limit controls: classes, compiled code, thread stacks, the
   * GC's tables, the allocator's overhead and the Raft log's write buffer.
   */
  public long runtimeBytes() {
    return 88 * MIB + totalBytes / 32 + LOG_BUFFER_BYTES;
  }

  /** Returns what remains for the page cache; negative if the parts exceed the total. */
  public long unassignedBytes() {
    return totalBytes - heap.bytes() - networkBytes - storeBytes - runtimeBytes();
  }

  /**
   * Returns the size of all memtables at which they are flushed. More than 64 MiB gains nothing.
   */
  public long memtableBytes() {
    return Math.min(storeBytes / 3, 64 * MIB);
  }

  /**
   * Returns the size of the block cache, which leaves room for memtables that are being flushed.
   */
  public long blockCacheBytes() {
    return storeBytes - memtableBytes() * 3 / 2;
  }

  /**
   * Returns the network buffers of the clients' pool. The rest is for peers, for reading sockets,
   * and for what the allocator cannot reuse.
   */
  public long clientBufferBytes() {
    long forLargeEntries = Math.min(networkBytes / 2, PEER_MESSAGES * heap.extraMessageBytes());
    return (networkBytes - forLargeEntries) * 5 / 8;
  }

  /**
   * Divides the heap. The shares, with their spare capacity, add up to at most all of it, without
   * the quotas for stored state. A cache has an upper limit too, because it stays full.
   *
   * @param bytes the heap limit
   * @param threads the thread pools, among which some shares are divided
   * @param messageBytes the largest request, and so the largest value; at least the default
   */
  public record Heap(long bytes, ThreadCounts threads, long messageBytes) {
    public Heap {
      messageBytes = Math.max(messageBytes, DEFAULT_MESSAGE_BYTES);
    }

    /** Creates the shares for the default limit on the size of a request. */
    public Heap(long bytes, ThreadCounts threads) {
      this(bytes, threads, DEFAULT_MESSAGE_BYTES);
    }

    /** Returns the shares of this JVM's heap. Members in the same JVM each get all of them. */
    public static Heap current() {
      return new Heap(Runtime.getRuntime().maxMemory(), ThreadCounts.current());
    }

    /**
     * Returns the shares for another limit on the size of a request. If that is large for this
     * heap, fewer processors serve clients.
     */
    public Heap withMessageBytes(long limit) {
      long extra = Math.max(1, limit - DEFAULT_MESSAGE_BYTES);
      long processors = Math.max(2, bytes / 4 / (MESSAGES_PER_PROCESSOR * extra));
      return new Heap(
          bytes, new ThreadCounts((int) Math.min(threads.processors(), processors)), limit);
    }

    /** The shares have room for messages of the default size, so only the excess counts. */
    private long extraMessageBytes() {
      return messageBytes - DEFAULT_MESSAGE_BYTES;
    }

    /**
     * Returns the pool for connections, streams, watchers, and calls with their requests. The
     * largest reads and requests also draw on it. It gets what the other shares leave, and less of
     * a small heap, much of which the member's own objects take. It gives up to two thirds of that
     * to the copies of larger requests than the default.
     */
    public long clientBytes() {
      long share = Math.max(bytes / 4, Math.min((bytes - 64 * MIB) * 2 / 3, bytes * 5 / 8));
      return Math.max(share / 3, share - UNCHARGED_MESSAGES * extraMessageBytes());
    }

    /** Returns the most that one request may grow by. Such a request is processed alone. */
    public long largestRequestBytes() {
      return bytes / 8;
    }

    /** Returns the number of reads that may wait for the leader, including cancelled ones. */
    public int leaderRequests() {
      return (int) Math.min(bytes / (8 * 1024), 1 << 20);
    }

    /** Returns the limit on the bytes that unfinished TLS handshakes have sent to one port. */
    public long handshakeBytes() {
      return bytes / 16;
    }

    /** Returns the size of a Raft log segment. Ratis caches the open one and the previous one. */
    public long logSegmentBytes() {
      return Math.min(bytes / 32, 8 * MIB);
    }

    /** Returns the committed entries that a follower may hold unapplied, in the log's cache. */
    public long applyBacklogBytes() {
      return 2 * logSegmentBytes();
    }

    /** Returns the entries or snapshot chunks that a leader has in flight to one follower. */
    public long replicationBytes() {
      return Math.min(bytes / 64, logSegmentBytes());
    }

    /** Returns the size of the cache of recently written keys, a power of two. */
    public long recentWriteBytes() {
      return Long.highestOneBit(Math.min(bytes / 32, 16 * MIB));
    }

    /** Returns the size of the apply thread's caches of stored values and of key counts, each. */
    public long applyBufferBytes() {
      return Math.min(bytes / 32, 8 * MIB);
    }

    /** Returns the quota for leases, and the equal one for users and roles. */
    public long storedStateBytes() {
      return bytes / 16;
    }

    /**
     * Returns the quota for the long keys that bound RocksDB's files. They take several times this
     * in native memory, of which the small members have the least to spare.
     */
    public long longKeyBytes() {
      return Math.max(bytes / 32, bytes / 16 - 6 * MIB);
    }

    /** Returns the limit for simple tokens. */
    public long tokenBytes() {
      return Math.min(bytes / 32, 48 * MIB);
    }

    /** Returns the size of the cache of leases, and of the cache of their attached keys. */
    public long leaseCacheBytes() {
      return Math.min(bytes / 64, 32 * MIB);
    }

    /**
     * Returns the size of each of the two read pools. Each thread gets room for the largest value,
     * unless the pools would have fewer than two.
     */
    public int readThreads() {
      return (int) Math.min(threads.readThreads(), Math.max(2, bytes / 16 / (2 * messageBytes)));
    }

    /** Returns the further threads for scans, which serve only clients that have none running. */
    public int spareScanThreads() {
      return readThreads() / 2;
    }

    /** Returns the largest response that each thread of the two read pools may build. */
    public long readBytes() {
      return bytes / 16 / (2L * readThreads());
    }

    /** Returns the largest response that is built on the heap. One is built at a time. */
    public long largestReadBytes() {
      return bytes / 8;
    }

    /** Returns the size of the ring of recent revisions. More processors fill it faster. */
    public long watchRingBytes() {
      return Math.min(bytes / 64, 4 * MIB * Math.max(2, threads.processors()));
    }

    /**
     * Returns the size of the cache of events that clients have yet to take. The chunks of large
     * revisions take half as much again.
     */
    public long watchCacheBytes() {
      return Math.min(bytes / 32, 256 * MIB);
    }

    /** Returns the history that a catch-up task scans. Two such tasks run at a time. */
    public long catchUpBytes() {
      return Math.min(bytes / 64, 8 * MIB);
    }
  }
}
