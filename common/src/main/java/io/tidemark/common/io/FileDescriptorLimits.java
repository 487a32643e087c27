package io.tidemark.common.io;

import com.sun.management.UnixOperatingSystemMXBean;
import java.lang.management.ManagementFactory;

/**
 * Divides the process's file descriptors ({@code RLIMIT_NOFILE}), so that no number of connections
 * makes a flush or an fsync fail with {@code EMFILE}. The shares assume one member per process.
 *
 * @param storeFiles RocksDB's {@code max_open_files}
 * @param clientConnections accepted connections on the client URLs
 * @param metricsConnections accepted connections on the metrics URLs
 * @param peerConnections accepted connections on the peer URLs
 */
public record FileDescriptorLimits(
    int storeFiles, int clientConnections, int metricsConnections, int peerConnections) {
  /**
   * Descriptors reserved for the JVM's jars, event loops, the Raft log, snapshots and outbound peer
   * connections.
   */
  private static final int RESERVED = 256;

  /**
   * Bounds the memory of inbound peer connections. A peer opens three, so this is ample for any
   * cluster.
   */
  private static final int MAX_PEER_CONNECTIONS = 128;

  /**
   * Returns the limits for this process. The JVM raises the soft limit to the hard limit at
   * startup.
   */
  public static FileDescriptorLimits ofProcess() {
    long max =
        ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean unix
            ? unix.getMaxFileDescriptorCount()
            : -1;
    int limit = max <= 0 || max > Integer.MAX_VALUE ? Integer.MAX_VALUE : (int) max;
    int shared = Math.max(limit / 2, limit - RESERVED);
    // These shares leave one sixteenth for the second RocksDB store that is open while a snapshot
    // is installed.
    int peers = Math.min(shared / 8, MAX_PEER_CONNECTIONS);
    return new FileDescriptorLimits(
        shared / 4, shared / 2 + shared / 8 - peers, shared / 16, peers);
  }
}
