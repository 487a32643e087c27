package io.tidemark.raftcore.ratis.replication;

import io.tidemark.clusterconfig.types.GoDuration;
import io.tidemark.raftcore.metrics.SnapshotTransferMetrics;
import io.tidemark.raftcore.ratis.snapshot.SnapshotRetryPolicy;
import io.tidemark.raftcore.ratis.snapshot.SnapshotSender;
import io.tidemark.raftcore.ratis.workaround.FollowerProgressFix;
import io.tidemark.raftcore.ratis.workaround.InlineCommitAdvancer;
import io.tidemark.raftcore.ratis.workaround.RatisReflection;
import io.tidemark.raftcore.ratis.workaround.StickySignal;
import io.tidemark.raftcore.snapshot.SnapshotPins;
import java.io.IOException;
import java.time.Duration;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.ratis.grpc.server.GrpcLogAppender;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotReplyProto;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc.RaftServerProtocolServiceStub;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.leader.LeaderState;
import org.apache.ratis.statemachine.SnapshotInfo;
import org.apache.ratis.util.Timestamp;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends the log to one follower, in Ratis's messages and over Ratis's channels (ADR 11).
 *
 * <p>While the follower keeps up, the thread that has appended or committed an entry sends it, or
 * word of it: waking another one costs more than that. The appender's own thread does what may take
 * long or waits for its time: connecting, heartbeats, older entries, and snapshots.
 */
public final class InlineLogAppender extends GrpcLogAppender {
  private static final Logger LOGGER = LoggerFactory.getLogger(InlineLogAppender.class);

  /** For the answer to a chunk of a snapshot; the last one waits for the follower's disk. */
  private static final Duration CHUNK_TIMEOUT = Duration.ofSeconds(12);

  private static final int MAX_INLINE_LAG_ENTRIES = 8;

  private final StickySignal signal;
  private final LogAppenderRegistry appenders;
  private final FollowerProgressFix progressFix;
  private final SnapshotPins snapshotPins;
  private final long heartbeatNanos;
  private final ReplicationBackoff replicationBackoff = new ReplicationBackoff();
  private final AtomicLong callIds = new AtomicLong();

  /** Replaced by the own thread only, once it has ended. */
  private volatile @Nullable ReplicationStream stream;

  /** What another thread met while it sent. The own one ends of it, and Ratis makes a successor. */
  private volatile @Nullable Throwable failure;

  private volatile boolean disconnected;

  /** Own thread. */
  private final SnapshotRetryPolicy snapshotRetries = new SnapshotRetryPolicy();

  /** Own thread. */
  private long nextProbeNanos;

  public InlineLogAppender(
      RaftServer.Division division,
      LeaderState leader,
      FollowerInfo follower,
      LogAppenderRegistry appenders,
      FollowerProgressFix progressFix,
      SnapshotPins snapshotPins,
      Duration heartbeatInterval) {
    super(division, leader, follower);
    this.signal = new StickySignal(follower.getName());
    this.appenders = appenders;
    this.progressFix = progressFix;
    this.snapshotPins = snapshotPins;
    this.heartbeatNanos = heartbeatInterval.toNanos();
  }

  @Override
  public void run() throws IOException {
    AppendEntriesRequestFactory requests = new AppendEntriesRequestFactory(this, progressFix);
    AppendEntriesMetrics metrics = AppendEntriesMetrics.of(this, appenders.peerMetrics());
    ReplicationStream current = new ReplicationStream(this, requests, metrics);
    try {
      while (isRunning()) {
        if (failure != null) {
          throw new IOException("sending failed", failure);
        }
        if (!current.isOpen() && replicationBackoff.remainingNanos() == 0) {
          current = new ReplicationStream(this, requests, metrics);
          connect(current);
        }
        signal.await(
            current.isOpen() ? runOnce(current) : replicationBackoff.remainingNanos(),
            TimeUnit.NANOSECONDS);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } finally {
      current.close();
    }
  }

  private Object client() throws IOException {
    return getServerRpc().getProxies().getProxy(getFollowerId());
  }

  private void connect(ReplicationStream newStream) throws IOException {
    Object client = client();
    PeerReconnector.RESET_CONNECT_BACKOFF.invoke(client);
    newStream.open(client);
    stream = newStream;
    nextProbeNanos = System.nanoTime();
  }

  /** Does what is due; returns for how many nanoseconds nothing else is. */
  private long runOnce(ReplicationStream openStream) throws IOException, InterruptedException {
    if (openStream.isStalled()) {
      openStream.onError(new TimeoutException("entries stay without an answer"));
    }
    if (System.nanoTime() - nextProbeNanos >= 0) {
      checkHeartbeatDelay(System.nanoTime() - nextProbeNanos, heartbeatNanos);
      nextProbeNanos = System.nanoTime() + heartbeatNanos;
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
   * As in etcd, a heartbeat is late when more than two intervals have passed since the previous
   * one.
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

  /** Sends a snapshot or a request with entries, if one is needed. Blocks. */
  private boolean sendSnapshotOrEntries(ReplicationStream openStream)
      throws IOException, InterruptedException {
    SnapshotInfo snapshot = shouldInstallSnapshot();
    if (snapshot == null) {
      return hasAppendEntries() && openStream.sendEntries();
    }
    if (!snapshotRetries.allowsAttempt(System.nanoTime())) {
      return false;
    }
    openStream.close();
    sendSnapshot(snapshot);
    replicationBackoff.recordFailure(); // or not: the next line finds out
    return true;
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
        getFollowerId().toString(),
        snapshot,
        new FollowerProgress(getFollower()),
        Timestamp.currentTime());
    SnapshotTransferMetrics metrics =
        appenders.peerMetrics().peer(getFollowerId().toString()).snapshotsSent();
    metrics.recordStarted();
    long startNanos = System.nanoTime();
    boolean sent = false;
    try {
      SnapshotSender sender =
          new SnapshotSender(CHUNK_TIMEOUT, this::isRunning, this::onChunkReply);
      var stub = (RaftServerProtocolServiceStub) RatisReflection.getField(client(), "asyncStub");
      sender.send(
          newInstallSnapshotRequests(UUID.randomUUID().toString(), snapshot),
          stub.installSnapshot(sender));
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

  /** Thread: network, without a lock. */
  private void onChunkReply(InstallSnapshotReplyProto reply) {
    getFollower().updateLastRpcResponseTime();
    disconnected = false;
    switch (reply.getResult()) {
      case SUCCESS, ALREADY_INSTALLED -> getFollower().setAttemptedToInstallSnapshot();
      case NOT_LEADER -> onFollowerTerm(reply.getTerm());
      default -> {}
    }
  }

  /** The log has grown, more is committed, or there is room. Any thread. */
  @Override
  public void notifyLogAppender() {
    ReplicationStream openStream = stream;
    if (openStream == null || !isRunning()) {
      return;
    }
    try {
      openStream.sendCommitNotification();
      while (hasAppendEntries() && openStream.hasCapacity()) {
        if (!isFollowerUpToDate() || !openStream.sendEntries()) {
          signal.signal();
          return;
        }
      }
    } catch (IOException | RuntimeException | Error e) {
      fail(e);
    }
  }

  /**
   * Whether the follower lacks only the newest entries, not even applied here, which are in memory.
   */
  private boolean isFollowerUpToDate() {
    return getFollower().getNextIndex() > getServer().getInfo().getLastAppliedIndex()
        && getFollower().getNextIndex() + MAX_INLINE_LAG_ENTRIES >= getRaftLog().getNextIndex()
        && !getLeaderState().isFollowerBootstrapping(getFollower())
        && replicationBackoff.remainingNanos() == 0;
  }

  @Override
  public void triggerHeartbeat() {
    ReplicationStream openStream = stream;
    try {
      if (openStream != null) {
        openStream.sendReadIndexHeartbeat();
      }
    } catch (RuntimeException | Error e) {
      fail(e);
    }
  }

  private void fail(Throwable cause) {
    failure = cause;
    signal.signal();
  }

  /** Thread: network, without a lock. */
  void onReply(AppendEntriesReplyProto reply) {
    FollowerInfo follower = getFollower();
    follower.updateLastRpcResponseTime();
    disconnected = false;
    if (reply.getResult() == AppendEntriesReplyProto.AppendResult.SUCCESS) {
      replicationBackoff.recordSuccess();
      follower.updateCommitIndex(reply.getFollowerCommit());
      if (follower.updateMatchIndex(reply.getMatchIndex())) {
        InlineCommitAdvancer.onMatchIndexAdvanced(getServer(), getLeaderState(), follower);
      }
    } else if (reply.getResult() == AppendEntriesReplyProto.AppendResult.NOT_LEADER
        && onFollowerTerm(reply.getTerm())) {
      return;
    }
    appenders.onReply(this, reply);
    progressFix.markCaughtUp(getLeaderState(), follower);
    notifyLogAppender();
  }

  /**
   * The follower didn't take a request. Under the line's lock.
   *
   * @param firstIndex of that request's entries; -1 without any
   */
  void onRejected(long firstIndex, AppendEntriesReplyProto reply) {
    if (reply.getResult() == AppendEntriesReplyProto.AppendResult.INCONSISTENCY) {
      getFollower().setNextIndex(getNextIndexForInconsistency(firstIndex, reply.getNextIndex()));
    }
    if (!reply.getIsHearbeat()) { // those come more often than the longest pause ends
      replicationBackoff.recordFailure();
    }
  }

  /** The line has failed. Under its lock. */
  void onStreamFailed(Throwable cause) {
    disconnected = true;
    if (replicationBackoff.recordFailure() && isRunning()) {
      LOGGER
          .atWarn()
          .addKeyValue("local-member-id", getServer().getId())
          .addKeyValue("remote-peer-id", getFollowerId())
          .addKeyValue("error", cause.toString())
          .log("lost TCP streaming connection with remote peer");
    }
    signal.signal();
  }

  /** False from a failure of the stream until the follower's next response. Any thread. */
  boolean isConnected() {
    return !disconnected;
  }

  /** See {@link Inflights#extraTimeoutMillis}. */
  long extraTimeoutMillis() {
    ReplicationStream openStream = stream;
    return openStream == null ? 0 : openStream.extraTimeoutMillis();
  }

  /** The id for a request that is sent now. */
  long allocateCallId() {
    return callIds.getAndIncrement();
  }

  @Override
  public long getCallId() {
    return callIds.get();
  }

  private record FollowerProgress(FollowerInfo follower) implements SnapshotPins.FollowerProgress {
    @Override
    public long matchIndex() {
      return follower.getMatchIndex();
    }

    @Override
    public Timestamp lastResponseTime() {
      return follower.getLastRpcResponseTime();
    }
  }
}
