package io.tidemark.common.concurrent;

/**
 * The sizes of a member's thread pools for a number of processors.
 *
 * @param processors the processors that the member may use
 */
public record ThreadCounts(int processors) {

  /**
   * Returns the sizes for this JVM, which follow a container's CPU limit and {@code
   * -XX:ActiveProcessorCount}.
   */
  public static ThreadCounts current() {
    return new ThreadCounts(Runtime.getRuntime().availableProcessors());
  }

  /** Returns the number of event loops for client connections. */
  public int clientEventLoops() {
    return clamp(processors, 2, 32);
  }

  /**
   * Returns the number of event loops for peer connections. On a small machine one thread writes to
   * all followers, so each Raft entry costs only one thread wakeup.
   */
  public int peerEventLoops() {
    return (processors + 1) / 2;
  }

  /** Returns the size of the pool for short reads, and of the pool for scans. */
  public int readThreads() {
    return Math.max(2, processors / 2);
  }

  /**
   * Returns the number of threads for the TLS handshakes of the client ports, and of the peer port.
   */
  public int handshakeThreads() {
    return Math.max(1, processors / 2);
  }

  /** Returns the number of threads that hash passwords. */
  public int passwordThreads() {
    return processors;
  }

  /** Returns the number of threads that read history for unsynced watchers. */
  public int watchCatchUpThreads() {
    return 2 * clamp(processors / 4, 1, 8);
  }

  /** Returns RocksDB's {@code max_background_jobs}: its concurrent flushes and compactions. */
  public int rocksDbBackgroundJobs() {
    return clamp(processors / 2, 3, 16);
  }

  private static int clamp(int value, int min, int max) {
    return Math.max(min, Math.min(max, value));
  }
}
