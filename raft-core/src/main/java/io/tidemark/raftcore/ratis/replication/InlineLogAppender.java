package io.tidemark.raftcore.ratis.replication;

import io.grpc.ManagedChannel;
import io.tidemark.clusterconfig.types.GoDuration;
import io.tidemark.common.failpoint.Failpoint;
import io.tidemark.raftcore.metrics.SnapshotTransferMetrics;
import io.tidemark.raftcore.ratis.rpc.RaftTransport;
import io.tidemark.raftcore.ratis.rpc.RaftTransport.Channels;
import io.tidemark.raftcore.ratis.workaround.InlineCommitAdvancer;
import io.tidemark.raftcore.readindex.HeartbeatTarget;
import io.tidemark.raftcore.snapshot.SnapshotPins;
import io.tidemark.raftcore.snapshot.SnapshotRetryPolicy;
import io.tidemark.raftcore.snapshot.SnapshotSender;
import io.tidemark.raftcore.transport.PeerCompression;
import java.io.IOException;
import java.time.Duration;
import java.util.Comparator;
import java.util.UUID;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.ratis.grpc.metrics.GrpcServerMetrics;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotReplyProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotResult;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc.RaftServerProtocolServiceStub;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.leader.LeaderState;
import org.apache.ratis.server.leader.LogAppenderBase;
import org.apache.ratis.statemachine.SnapshotInfo;
import org.apache.ratis.util.LifeCycle;
import org.apache.ratis.util.Timestamp;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Replicates the log to one follower, using Ratis's gRPC protocol (ADR 7).
 *
 * <p>Ratis's own appender wakes its thread for every append, reply and commit, and the wake-up
 * costs more than sending the request. While the follower keeps up, this class therefore sends
 * entries and commit notifications inline, on the thread that appended or committed them. The
 * appender thread handles only slow or periodic work: connecting, heartbeats, older entries and
 * snapshots. It also does all sending to a read replica, which must not delay a commit.
 */
public final class InlineLogAppender extends LogAppenderBase implements HeartbeatTarget {
  private static final Logger LOGGER = LoggerFactory.getLogger(InlineLogAppender.class);

  /**
   * The response timeout for a snapshot chunk. The response to the last chunk waits for the
   * follower's fsync.
   */
  private static final Duration CHUNK_TIMEOUT = Duration.ofSeconds(12);

  private static final int MAX_INLINE_LAG_ENTRIES = 8;

  private final Channels channels;
  private final GrpcServerMetrics grpcMetrics;
  private final LogAppenderRegistry appenders;
  private final SnapshotPins snapshotPins;
  private final long heartbeatNanos;
  private final ReplicationBackoff replicationBackoff = new ReplicationBackoff();
  private final AtomicLong callIds = new AtomicLong();
  private final String id;
  private final long createdNanos = System.nanoTime();

  /**
   * Keeps a wake-up until the appender thread takes it. Ratis's {@code AwaitForSignal} loses one
   * that arrives after the thread has checked for work and before it starts to wait.
   */
  private final BlockingQueue<Boolean> wakeUps = new ArrayBlockingQueue<>(1);

  /** Replaced only by the appender thread, after the previous stream has closed. */
  private volatile @Nullable ReplicationStream stream;

  private volatile boolean disconnected;

  /** Confined to the appender thread. */
  private final SnapshotRetryPolicy snapshotRetries = new SnapshotRetryPolicy();

  /** Confined to the appender thread. */
  private long nextProbeNanos;

  public InlineLogAppender(
      RaftServer.Division division,
      LeaderState leader,
      FollowerInfo follower,
      LogAppenderRegistry appenders,
      SnapshotPins snapshotPins,
      Duration heartbeatInterval) {
    super(division, leader, follower);
    this.id = follower.getId().toString();
    this.channels = RaftTransport.channels(division.getRaftServer(), follower.getId());
    this.grpcMetrics = new GrpcServerMetrics(division.getMemberId().toString());
    this.appenders = appenders;
    this.snapshotPins = snapshotPins;
    this.heartbeatNanos = heartbeatInterval.toNanos();
  }

  /**
   * Opens new streams after every failure. If it threw, Ratis would replace this appender with one
   * that it takes for a new member's, and whose acknowledgements it may not count.
   */
  @Override
  public void run() {
    AppendEntriesRequestFactory requests =
        new AppendEntriesRequestFactory(this, appenders.leaderHistory());
    AppendEntriesMetrics metrics =
        AppendEntriesMetrics.of(id, grpcMetrics.getRegistry(), appenders.peerMetrics());
    ReplicationStream current =
        new ReplicationStream(this, requests, metrics, appenders.maxInflightBytes());
    try {
      while (isRunning() && isToSelf()) {
        var unused = wakeUps.take();
      }
      while (isRunning()) {
        if (current.isToReadReplica() != isReadReplica()) {
          current.close(); // a new leader may not have applied the latest member table yet
        }
        try {
          if (!current.isOpen() && replicationBackoff.remainingNanos() == 0) {
            current = new ReplicationStream(this, requests, metrics, appenders.maxInflightBytes());
            connect(current);
          }
          wakeUps.poll(
              current.isOpen() ? runOnce(current) : replicationBackoff.remainingNanos(),
              TimeUnit.NANOSECONDS);
        } catch (IOException | RuntimeException | Error e) {
          onStreamFailed(e);
          current.close();
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } finally {
      current.close();
    }
  }

  @Override
  public CompletableFuture<LifeCycle.State> stopAsync() {
    grpcMetrics.unregister();
    return super.stopAsync();
  }

  /** Ratis gives a learner that leads an appender to itself, which must stay idle. */
  public boolean isToSelf() {
    return getFollowerId().equals(getServer().getId());
  }

  boolean isReadReplica() {
    return appenders.isReadReplica(id);
  }

  RaftServerProtocolServiceStub stub(ManagedChannel channel, boolean compressed) {
    RaftServerProtocolServiceStub stub = RaftServerProtocolServiceGrpc.newStub(channel);
    return compressed ? stub.withCompression(PeerCompression.GZIP.getMessageEncoding()) : stub;
  }

  private void connect(ReplicationStream newStream) {
    channels.resetConnectBackoff();
    newStream.open(channels);
    stream = newStream;
    nextProbeNanos = System.nanoTime();
  }

  /** Runs one iteration of the appender loop and returns the nanoseconds until the next is due. */
  private long runOnce(ReplicationStream openStream) throws IOException, InterruptedException {
    if (openStream.isStalled()) {
      openStream.onError(new TimeoutException("timed out waiting for an AppendEntries response"));
    }
    if (System.nanoTime() - nextProbeNanos >= 0) {
      checkHeartbeatDelay(System.nanoTime() - nextProbeNanos, heartbeatNanos);
      nextProbeNanos = System.nanoTime() + heartbeatNanos;
      Failpoint.BEFORE_SAVE.hit();
      openStream.sendProbe();
    }
    long backoffNanos = replicationBackoff.remainingNanos();
    if (backoffNanos == 0 && openStream.hasCapacity() && sendSnapshotOrEntries(openStream)) {
      return 0;
    }
    long untilProbe = nextProbeNanos - System.nanoTime();
    return backoffNanos == 0 ? untilProbe : Math.min(backoffNanos, untilProbe);
  }

  /**
   * Warns about a late heartbeat. As in etcd, a heartbeat is late when more than two intervals have
   * passed since the previous one.
   */
  private void checkHeartbeatDelay(long delayNanos, long intervalNanos) {
    if (delayNanos > intervalNanos) {
      appenders.peerMetrics().recordLateHeartbeat();
      LOGGER
          .atWarn()
          .addKeyValue("to", getFollowerId())
          .addKeyValue("heartbeat-interval", GoDuration.formatMillis(intervalNanos))
          .addKeyValue("expected-duration", GoDuration.formatMillis(2 * intervalNanos))
          .addKeyValue("exceeded-duration", GoDuration.formatMillis(delayNanos - intervalNanos))
          .log(
              "leader failed to send out heartbeat on time; took too long, leader is overloaded"
                  + " likely from slow disk");
    }
  }

  /**
   * Sends a snapshot or one batch of entries if the follower needs it, and returns whether there
   * was work to do. Blocks.
   */
  private boolean sendSnapshotOrEntries(ReplicationStream openStream)
      throws IOException, InterruptedException {
    SnapshotInfo snapshot =
        lacksPreviousEntry()
            ? getServer().getStateMachine().getLatestSnapshot()
            : shouldInstallSnapshot();
    if (snapshot == null) {
      return hasAppendEntries() && openStream.sendEntries();
    }
    if (!snapshotRetries.allowsAttempt(System.nanoTime())) {
      return false;
    }
    openStream.close();
    sendSnapshot(snapshot);
    // Back off even after a successful transfer. The next stream then finds out with a heartbeat
    // where the follower's log ends.
    replicationBackoff.recordFailure();
    return true;
  }

  /**
   * Returns whether the next entries would have no previous entry to be checked against. Ratis
   * would send them if it takes the follower to have a snapshot there, as it does by default at
   * index 0. An empty log counts too, because a new member would apply a long log more slowly than
   * the leader extends it.
   */
  private boolean lacksPreviousEntry() {
    long next = getFollower().getNextIndex();
    return next < getRaftLog().getNextIndex() && getPrevious(next) == null;
  }

  private void sendSnapshot(SnapshotInfo snapshot) throws InterruptedException {
    LOGGER
        .atInfo()
        .addKeyValue("snapshot-index", snapshot.getIndex())
        .addKeyValue("remote-peer-id", getFollowerId())
        .addKeyValue("peer-next-index", getFollower().getNextIndex())
        .addKeyValue("log-start-index", getRaftLog().getStartIndex())
        .log("sending database snapshot");
    snapshotPins.pin(
        id,
        snapshot,
        new SnapshotRecipient(getFollower(), !isReadReplica()),
        Timestamp.currentTime());
    SnapshotTransferMetrics metrics = appenders.peerMetrics().peer(id).snapshotsSent();
    metrics.recordStarted();
    long startNanos = System.nanoTime();
    boolean sent = false;
    try {
      SnapshotSender sender =
          new SnapshotSender(
              appenders.maxInflightBytes(), CHUNK_TIMEOUT, this::isRunning, this::onChunkReply);

      sender.send(
          newInstallSnapshotRequests(UUID.randomUUID().toString(), snapshot),
          stub(channels.entries(), isReadReplica()).installSnapshot(sender));
      getFollower().setSnapshotIndex(snapshot.getIndex());
      snapshotRetries.recordSuccess();
      sent = true;
      LOGGER
          .atInfo()
          .addKeyValue("snapshot-index", snapshot.getIndex())
          .addKeyValue("remote-peer-id", getFollowerId())
          .log("sent database snapshot");
    } catch (IOException | RuntimeException e) {
      LOGGER
          .atWarn()
          .addKeyValue("snapshot-index", snapshot.getIndex())
          .addKeyValue("remote-peer-id", getFollowerId())
          .addKeyValue("error", e.toString())
          .log("failed to send database snapshot");
      if (snapshotRetries.recordFailure(System.nanoTime())) {
        LOGGER
            .atWarn()
            .addKeyValue("remote-peer-id", getFollowerId())
            .addKeyValue("backoff", SnapshotRetryPolicy.BACKOFF.toSeconds() + "s")
            .log("snapshot transfers keep failing; backing off, see the peer's log");
      }
    } finally {
      metrics.recordFinished(sent, System.nanoTime() - startNanos);
    }
  }

  /** Handles an InstallSnapshot response. Called on a network thread without a lock. */
  private void onChunkReply(InstallSnapshotReplyProto reply) {
    getFollower().updateLastRpcResponseTime();
    disconnected = false;
    if (reply.getResult() == InstallSnapshotResult.NOT_LEADER) {
      onFollowerTerm(reply.getTerm());
    }
  }

  /**
   * Sends a commit notification and new entries inline, or wakes the appender thread if the
   * follower lags. Called on any thread when the log grows, the commit index advances or a response
   * frees capacity.
   */
  @Override
  public void notifyLogAppender() {
    ReplicationStream openStream = stream;
    if (openStream == null || !isRunning()) {
      return;
    }
    if (openStream.isToReadReplica()) {
      wakeUps.offer(true);
      return;
    }
    try {
      openStream.sendCommitNotification();
      while (hasAppendEntries() && openStream.hasCapacity()) {
        if (!isFollowerUpToDate() || !openStream.sendEntries()) {
          wakeUps.offer(true);
          return;
        }
      }
    } catch (IOException | RuntimeException | Error e) {
      openStream.onError(e);
    }
  }

  /**
   * Returns whether the follower lacks only a few recent entries that the leader has not applied
   * yet, and that are therefore still in memory.
   */
  private boolean isFollowerUpToDate() {
    return getFollower().getNextIndex() > getServer().getInfo().getLastAppliedIndex()
        && getFollower().getNextIndex() + MAX_INLINE_LAG_ENTRIES >= getRaftLog().getNextIndex()
        && replicationBackoff.remainingNanos() == 0;
  }

  @Override
  public void triggerHeartbeat() {
    ReplicationStream openStream = stream;
    if (openStream == null || openStream.isToReadReplica()) {
      return;
    }
    try {
      openStream.sendReadIndexHeartbeat();
    } catch (RuntimeException | Error e) {
      openStream.onError(e);
    }
  }

  /**
   * Omits the server lock, which is held while a new term is fsynced. The leader only queues an
   * event here, and handles it under that lock.
   */
  @Override
  public boolean onFollowerTerm(long followerTerm) {
    return isRunning() && getLeaderState().onFollowerTerm(getFollower(), followerTerm);
  }

  /** Handles an AppendEntries response. Called on a network thread without a lock. */
  void onReply(AppendEntriesReplyProto reply) {
    FollowerInfo follower = getFollower();
    follower.updateLastRpcResponseTime();
    disconnected = false;
    if (reply.getResult() == AppendEntriesReplyProto.AppendResult.SUCCESS) {
      replicationBackoff.recordSuccess();
      follower.updateCommitIndex(reply.getFollowerCommit());
      boolean advanced = follower.updateMatchIndex(reply.getMatchIndex());
      InlineCommitAdvancer.onAcknowledged(getServer(), getLeaderState(), follower, advanced);
    } else if (reply.getResult() == AppendEntriesReplyProto.AppendResult.NOT_LEADER
        && onFollowerTerm(reply.getTerm())) {
      return;
    }
    appenders.onReply(this, reply);
    notifyLogAppender();
  }

  /**
   * Handles a rejected AppendEntries request. Called under the stream's lock.
   *
   * @param firstIndex the index of the request's first entry, or -1 if it had none
   */
  void onRejected(long firstIndex, AppendEntriesReplyProto reply) {
    if (reply.getResult() == AppendEntriesReplyProto.AppendResult.INCONSISTENCY) {
      getFollower().setNextIndex(getNextIndexForInconsistency(firstIndex, reply.getNextIndex()));
    }
    // Do not back off for rejected heartbeats: they recur faster than the longest backoff ends, so
    // entries would never be sent.
    if (!reply.getIsHearbeat()) {
      replicationBackoff.recordFailure();
    }
  }

  /** Handles a stream failure. Does not block. */
  void onStreamFailed(Throwable cause) {
    disconnected = true;
    if (replicationBackoff.recordFailure() && isRunning()) {
      LOGGER
          .atWarn()
          .addKeyValue("local-member-id", getServer().getId())
          .addKeyValue("remote-peer-id", getFollowerId())
          .addKeyValue("remote-peer-name", appenders.name(id))
          .addKeyValue("error", cause.toString())
          .log("lost TCP streaming connection with remote peer");
    }
    wakeUps.offer(true);
  }

  /** Returns false from a stream failure until the follower's next response. Thread-safe. */
  public boolean isConnected() {
    return !disconnected;
  }

  /**
   * Returns whether the follower responded, or this appender was created, within the timeout. The
   * timeout is extended in proportion to the bytes in flight to the follower.
   */
  public boolean respondedWithin(Duration timeout) {
    long ageMillis = (System.nanoTime() - createdNanos) / 1_000_000;
    long sinceResponseMillis = getFollower().getLastRpcResponseTime().elapsedTimeMs();
    ReplicationStream openStream = stream;
    long extraMillis =
        openStream == null || openStream.isToReadReplica() ? 0 : openStream.extraTimeoutMillis();
    return Math.min(ageMillis, sinceResponseMillis) <= timeout.toMillis() + extraMillis;
  }

  public long matchIndex() {
    return getFollower().getMatchIndex();
  }

  @Override
  public String id() {
    return id;
  }

  @Override
  public long nextCallId() {
    return callIds.get();
  }

  /** Allocates the call ID for a request that is about to be sent. */
  long allocateCallId() {
    return callIds.getAndIncrement();
  }

  @Override
  public long getCallId() {
    return callIds.get();
  }

  @Override
  public Comparator<Long> getCallIdComparator() {
    return Comparator.naturalOrder();
  }
}
