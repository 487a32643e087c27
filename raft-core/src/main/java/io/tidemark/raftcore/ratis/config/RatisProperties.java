package io.tidemark.raftcore.ratis.config;

import io.tidemark.clusterconfig.types.HostPort;
import io.tidemark.raftcore.config.RaftLimits;
import io.tidemark.raftcore.config.RaftMemberConfig;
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

/** Ratis's settings for a member. Why each is set stands in {@code docs/ratis.md}. */
public final class RatisProperties {
  private static final long MIB = 1 << 20;

  /** A cluster may grow; this bounds bytes on their way, so what no cluster exceeds will do. */
  private static final int MAX_CLUSTER_SIZE = 7;

  /**
   * The largest log record: an entry plus Ratis's ids and term. Ratis calls it the appender's byte
   * limit. A leader that is given a larger one steps down, and the log reader rejects it.
   */
  public static final int MAX_RECORD_BYTES = RaftLimits.MAX_ENTRY_BYTES + 1024;

  /** The largest gRPC message between members. Ratis requires 1 MiB more than a record. */
  public static final int MAX_MESSAGE_BYTES = MAX_RECORD_BYTES + (2 << 20);

  /** With a window below the size of an entry, each one would take round trips of its own. */
  public static final int FLOW_CONTROL_WINDOW_BYTES = 4 << 20;

  private RatisProperties() {}

  /**
   * The settings.
   *
   * @param soleVoter whether there is no other voter to wait for at the start
   */
  public static RaftProperties of(RaftMemberConfig config, Path storageDir, boolean soleVoter) {
    // As text, Ratis would split the path at commas and expand ${...} in it.
    RaftProperties p =
        new RaftProperties() {
          @Override
          public List<File> getFiles(String name, List<File> defaultValue) {
            return name.equals(RaftServerConfigKeys.STORAGE_DIR_KEY)
                ? List.of(storageDir.toAbsolutePath().toFile())
                : super.getFiles(name, defaultValue);
          }
        };
    configureTimeouts(p, config.electionTimeout(), soleVoter);
    configureLog(p, config);
    configureReplication(p, config);
    configureSnapshots(p);
    configureTransport(p, config);
    return p;
  }

  /**
   * The upper end of Ratis's randomized timeout, for an election timeout T.
   *
   * <p>An etcd follower campaigns T to 2 T after the last heartbeat. Ratis doesn't restart its
   * timer at a heartbeat: it sleeps for a randomized timeout and campaigns only if it heard nothing
   * during the whole sleep, which adds half a timeout on average. With T to 1.5 T it never
   * campaigns before T, mostly before 2 T, and always before 3 T.
   */
  public static Duration randomizedTimeoutMax(Duration electionTimeout) {
    return electionTimeout.multipliedBy(3).dividedBy(2);
  }

  private static void configureTimeouts(
      RaftProperties p, Duration electionTimeout, boolean soleVoter) {
    long timeout = electionTimeout.toMillis();
    RaftServerConfigKeys.Rpc.setTimeoutMin(p, millis(timeout));
    RaftServerConfigKeys.Rpc.setTimeoutMax(
        p, millis(randomizedTimeoutMax(electionTimeout).toMillis()));
    // As etcd's --initial-election-tick-advance. Pre-vote protects a leader that exists already.
    long firstTimeout = Math.max(2, soleVoter ? timeout / 10 : timeout);
    RaftServerConfigKeys.Rpc.setFirstElectionTimeoutMin(p, millis(firstTimeout / 2));
    RaftServerConfigKeys.Rpc.setFirstElectionTimeoutMax(p, millis(firstTimeout));
    RaftServerConfigKeys.LeaderElection.setLeaderStepDownWaitTime(p, millis(2 * timeout));
    RaftServerConfigKeys.setCloseThreshold(p, TimeDuration.valueOf(10, TimeUnit.DAYS));
  }

  private static void configureLog(RaftProperties p, RaftMemberConfig config) {
    RaftLimits limits = config.limits();
    RaftServerConfigKeys.Log.setLogMetadataEnabled(p, false);
    RaftServerConfigKeys.Log.setAppendEntriesComposeEnabled(p, false);
    RaftServerConfigKeys.Log.setForceSyncNum(p, 1024);
    RaftServerConfigKeys.Log.setSegmentSizeMax(p, size(limits.segmentBytes()));
    RaftServerConfigKeys.Log.setPreallocatedSize(p, size(limits.preallocatedBytes()));
    RaftServerConfigKeys.Log.setSegmentCacheNumMax(p, 2);
    RaftServerConfigKeys.Log.setSegmentCacheSizeMax(p, size(32 * MIB));
    // Allocated at start, so no larger than Ratis requires: a record, its length and its checksum.
    RaftServerConfigKeys.Log.setWriteBufferSize(p, size(MAX_RECORD_BYTES + 8));
    RaftServerConfigKeys.Log.setQueueByteLimit(p, size(64 * MIB));
    RaftServerConfigKeys.Log.setPurgeUptoSnapshotIndex(p, true);
    RaftServerConfigKeys.Log.setPurgePreservationLogNum(p, 0);
    RaftServerConfigKeys.Log.setPurgeGap(p, limits.purgeGap());
    RaftServerConfigKeys.Log.setCorruptionPolicy(
        p, RaftServerConfigKeys.Log.CorruptionPolicy.EXCEPTION);
  }

  private static void configureReplication(RaftProperties p, RaftMemberConfig config) {
    long clusterInFlightBytes =
        MAX_CLUSTER_SIZE * config.limits().inFlightBytes() + 2L * MAX_RECORD_BYTES;
    RaftServerConfigKeys.Log.Appender.setBufferByteLimit(p, size(MAX_RECORD_BYTES));

    RaftServerConfigKeys.Write.setByteLimit(
        p, size(Math.max(64 * MIB, roundUpToMib(clusterInFlightBytes))));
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

  private static void configureTransport(RaftProperties p, RaftMemberConfig config) {
    RaftConfigKeys.Rpc.setType(p, new TidemarkRpcType());
    // Ratis needs a TCP address. With Unix sockets PeerServer replaces it, so it is never bound.
    HostPort peerAddress =
        config.listensOnUnixSockets()
            ? new HostPort("127.0.0.1", 4)
            : HostPort.of(config.listenPeerUrls().get(0));
    GrpcConfigKeys.Server.setHost(p, peerAddress.host());
    GrpcConfigKeys.Server.setPort(p, peerAddress.port());
    // Only "not the peer port" matters: PeerServer replaces what would listen there.
    GrpcConfigKeys.Admin.setHost(p, "127.0.0.1");
    GrpcConfigKeys.Admin.setPort(p, peerAddress.port() == 1 ? 3 : 1);
    GrpcConfigKeys.Client.setHost(p, "127.0.0.1");
    GrpcConfigKeys.Client.setPort(p, peerAddress.port() == 2 ? 3 : 2);
    GrpcConfigKeys.setFlowControlWindow(p, size(FLOW_CONTROL_WINDOW_BYTES));
    GrpcConfigKeys.setMessageSizeMax(p, size(MAX_MESSAGE_BYTES));
    // 0: PeerServer brings event loops of its own, and clients share gRPC's. Ratis would wait 2 s
    // for each of its own groups when it closes.
    GrpcConfigKeys.Server.setBossGroupSize(p, 0);
    GrpcConfigKeys.Server.setWorkerGroupSize(p, 0);
    GrpcConfigKeys.Client.setWorkerGroupSize(p, 0);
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
