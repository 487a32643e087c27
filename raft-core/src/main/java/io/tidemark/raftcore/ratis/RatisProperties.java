package io.tidemark.raftcore.ratis;

import io.tidemark.raftcore.config.RaftLimits;
import io.tidemark.raftcore.config.RaftNodeConfig;
import io.tidemark.raftcore.ratis.rpc.TermFence;
import io.tidemark.raftcore.transport.PeerTransport;
import java.io.File;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.RaftConfigKeys;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.grpc.GrpcConfigKeys;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.util.SizeInBytes;
import org.apache.ratis.util.TimeDuration;

/**
 * Builds the Ratis properties of a member. {@code docs/internals/ratis.md} lists those on which
 * safety depends.
 */
final class RatisProperties {
  private static final long MIB = 1 << 20;

  /**
   * The cluster size assumed for the limit on pending write bytes. It is a fixed upper bound,
   * because the cluster may grow after the limit is set.
   */
  private static final int MAX_CLUSTER_SIZE = 7;

  private RatisProperties() {}

  /** Returns the properties for a member. */
  static RaftProperties of(RaftNodeConfig config, Path storageDir) {
    // Override the getter: in a string property, Ratis would split the path at commas and expand
    // ${...}.
    RaftProperties p =
        new RaftProperties() {
          @Override
          public List<File> getFiles(String name, List<File> defaultValue) {
            return name.equals(RaftServerConfigKeys.STORAGE_DIR_KEY)
                ? List.of(storageDir.toAbsolutePath().toFile())
                : super.getFiles(name, defaultValue);
          }
        };
    configureTimeouts(p, config.electionTimeout());
    configureLog(p, config);
    configureReplication(p, config);
    configureSnapshots(p);
    configureTransport(p);
    TermFence.checkProperties(p);
    return p;
  }

  /** Ratis holds no elections, but its leader steps down if no quorum responds in the maximum. */
  private static void configureTimeouts(RaftProperties p, Duration electionTimeout) {
    long timeout = electionTimeout.toMillis();
    RaftServerConfigKeys.Rpc.setTimeoutMin(p, millis(timeout));
    RaftServerConfigKeys.Rpc.setTimeoutMax(p, millis(timeout * 3));
    RaftServerConfigKeys.setCloseThreshold(p, TimeDuration.valueOf(10, TimeUnit.DAYS));
  }

  private static void configureLog(RaftProperties p, RaftNodeConfig config) {
    RaftLimits limits = config.limits();
    RaftServerConfigKeys.Log.setLogMetadataEnabled(p, false);
    // Required for safety: otherwise Ratis appends on another thread, where TermFence
    // cannot keep messages of different terms apart.
    RaftServerConfigKeys.Log.setAppendEntriesComposeEnabled(p, false);
    RaftServerConfigKeys.Log.setForceSyncNum(p, 1024);
    RaftServerConfigKeys.Log.setSegmentSizeMax(p, size(limits.segmentBytes()));
    RaftServerConfigKeys.Log.setPreallocatedSize(p, size(limits.preallocatedBytes()));
    RaftServerConfigKeys.Log.setSegmentCacheNumMax(p, 2);
    // Ratis evicts when it rolls a segment, so this keeps only the segment that was just closed.
    RaftServerConfigKeys.Log.setSegmentCacheSizeMax(p, size(limits.segmentBytes() * 3 / 2));
    // The buffer is allocated at startup, so use Ratis's minimum: one record with length and
    // checksum.
    RaftServerConfigKeys.Log.setWriteBufferSize(p, size(RaftLimits.MAX_RECORD_BYTES + 8));
    RaftServerConfigKeys.Log.setPurgeUptoSnapshotIndex(p, true);
    RaftServerConfigKeys.Log.setPurgePreservationLogNum(p, 0);
    RaftServerConfigKeys.Log.setPurgeGap(p, limits.purgeGap());
    RaftServerConfigKeys.Log.setCorruptionPolicy(
        p, RaftServerConfigKeys.Log.CorruptionPolicy.EXCEPTION);
  }

  private static void configureReplication(RaftProperties p, RaftNodeConfig config) {
    long clusterInFlightBytes =
        MAX_CLUSTER_SIZE * config.limits().inFlightBytes() + 2L * RaftLimits.MAX_RECORD_BYTES;
    RaftServerConfigKeys.Log.Appender.setBufferByteLimit(p, size(RaftLimits.MAX_RECORD_BYTES));

    long pendingBytes = Math.max(64 * MIB, roundUpToMib(clusterInFlightBytes));
    RaftServerConfigKeys.Write.setByteLimit(p, size(pendingBytes));
    // A leader must reject entries before the queue of its log worker is full, because Ratis waits
    // for capacity under the server lock, which a leadership transfer needs.
    RaftServerConfigKeys.Log.setQueueByteLimit(p, size(pendingBytes + 2 * MIB));
    RaftServerConfigKeys.Log.setQueueElementLimit(
        p, 2 * RaftServerConfigKeys.Write.ELEMENT_LIMIT_DEFAULT);
    // Builds the responses to AppendEntries, which would otherwise get a thread each. A leadership
    // transfer can keep a thread waiting for another member.
    RaftServerConfigKeys.ThreadPool.setServerCached(p, false);
    RaftServerConfigKeys.ThreadPool.setServerSize(p, 4);
    RaftServerConfigKeys.RetryCache.setExpiryTime(p, millis(100));
    RaftServerConfigKeys.Read.ReadAfterWriteConsistent.setWriteIndexCacheExpiryTime(
        p, TimeDuration.valueOf(2, TimeUnit.SECONDS));
    RaftServerConfigKeys.Read.setOption(p, RaftServerConfigKeys.Read.Option.DEFAULT);
  }

  private static void configureSnapshots(RaftProperties p) {
    RaftServerConfigKeys.Snapshot.setAutoTriggerEnabled(p, false);
    RaftServerConfigKeys.Snapshot.setTriggerWhenStopEnabled(p, false);
    RaftServerConfigKeys.Snapshot.setCreationGap(p, 1);
    RaftServerConfigKeys.Log.Appender.setInstallSnapshotEnabled(p, true);
    RaftServerConfigKeys.Log.Appender.setSnapshotChunkSizeMax(p, size(MIB));
  }

  private static void configureTransport(RaftProperties p) {
    RaftConfigKeys.Rpc.setType(p, new TidemarkRpcType());
    // PeerServer replaces the settings of Ratis's gRPC server, but Ratis still validates this one.
    GrpcConfigKeys.setMessageSizeMax(p, size(PeerTransport.MAX_MESSAGE_BYTES));
  }

  private static long roundUpToMib(long bytes) {
    return (bytes + MIB - 1) / MIB * MIB;
  }

  private static TimeDuration millis(long millis) {
    return TimeDuration.valueOf(millis, TimeUnit.MILLISECONDS);
  }

  private static SizeInBytes size(long bytes) {
    return SizeInBytes.valueOf(bytes);
  }
}
