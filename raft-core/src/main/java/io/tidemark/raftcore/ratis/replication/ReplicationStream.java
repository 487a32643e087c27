package io.tidemark.raftcore.ratis.replication;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.grpc.ManagedChannel;
import io.grpc.stub.CallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.tidemark.common.failpoint.Failpoint;
import io.tidemark.raftcore.ratis.rpc.RaftTransport.Channels;
import io.tidemark.raftcore.ratis.workaround.CommitNotifications;
import java.io.EOFException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.apache.ratis.metrics.Timekeeper;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.raftlog.RaftLogIOException;
import org.jspecify.annotations.Nullable;

/**
 * A pair of AppendEntries streams to one follower, one for entries and one for heartbeats. When
 * either fails, both are closed and the appender creates a new instance.
 *
 * <p>Any thread may send; responses arrive on network threads. This object's lock guards the
 * streams and the follower's next index. Ratis's log lock and server lock are never acquired while
 * it is held.
 *
 * <p>A read replica gets only committed entries, so it applies each as soon as it has fsynced it,
 * and needs no commit notification. Its entries are compressed under the lock, which no thread on
 * the path of a commit may therefore acquire.
 *
 * <p>Compare etcd-raft's {@code sendAppend}, {@code MsgApp} and {@code MsgAppResp}.
 */
final class ReplicationStream implements StreamObserver<AppendEntriesReplyProto> {
  /** The number of heartbeats in flight at which further ReadIndex heartbeats are dropped. */
  private static final int MAX_READ_INDEX_HEARTBEATS = 2;

  /**
   * The time without a response after which the streams are reopened. A Ratis follower can lose a
   * response, and then withholds all later responses on that stream.
   */
  private static final long STALL_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(30);

  private final InlineLogAppender appender;
  private final FollowerInfo follower;
  private final AppendEntriesRequestFactory requests;
  private final AppendEntriesMetrics metrics;
  private final boolean toReadReplica;

  @GuardedBy("this")
  private final Inflights inflights;

  /** The latency timers of the heartbeats in flight. Bounded by the stream's flow control. */
  @GuardedBy("this")
  private final Deque<Timekeeper.Context> heartbeats = new ArrayDeque<>();

  /** Null before the streams are opened and after they are closed. */
  @GuardedBy("this")
  private @Nullable Streams streams;

  /**
   * Rejections with a lower call ID are ignored: those requests were sent before the last rejection
   * was handled.
   */
  @GuardedBy("this")
  private long firstValidCallId;

  /**
   * When the wait for the follower's next response to entries began: at its last one, or at the
   * first send after an idle period. Used to detect a stalled stream.
   */
  @GuardedBy("this")
  private long waitingSinceNanos;

  private volatile long notifiedCommitIndex = RaftLog.INVALID_LOG_INDEX;
  private volatile boolean responded;

  private record Streams(
      CallStreamObserver<AppendEntriesRequestProto> entries,
      CallStreamObserver<AppendEntriesRequestProto> heartbeats) {}

  ReplicationStream(
      InlineLogAppender appender,
      AppendEntriesRequestFactory requests,
      AppendEntriesMetrics metrics,
      long maxInflightBytes) {
    this.appender = appender;
    this.follower = appender.getFollower();
    this.requests = requests;
    this.metrics = metrics;
    this.toReadReplica = appender.isReadReplica();
    this.inflights = new Inflights(maxInflightBytes);
  }

  boolean isToReadReplica() {
    return toReadReplica;
  }

  /** Opens the streams. Does not wait for a connection. */
  synchronized void open(Channels channels) {
    streams =
        new Streams(
            open(channels.entries()),
            open(toReadReplica ? channels.entries() : channels.heartbeats()));
    streams.heartbeats().setMessageCompression(false);
  }

  private CallStreamObserver<AppendEntriesRequestProto> open(ManagedChannel channel) {
    return (CallStreamObserver<AppendEntriesRequestProto>)
        appender.stub(channel, toReadReplica).appendEntries(this);
  }

  synchronized boolean isOpen() {
    return streams != null;
  }

  /**
   * Returns whether entries or a snapshot may be sent: the follower has responded on these streams
   * and the in-flight window is not full.
   */
  synchronized boolean hasCapacity() {
    return streams != null && responded && inflights.hasCapacity();
  }

  synchronized boolean isStalled() {
    return !inflights.isEmpty() && System.nanoTime() - waitingSinceNanos > STALL_TIMEOUT_NANOS;
  }

  synchronized long extraTimeoutMillis() {
    return streams == null ? 0 : inflights.extraTimeoutMillis();
  }

  /**
   * Sends the next batch of entries. Returns false if the log does not contain them. May block on
   * disk I/O.
   */
  boolean sendEntries() throws RaftLogIOException {
    long firstIndex = follower.getNextIndex();
    RaftLog log = appender.getRaftLog();
    long lastIndex = toReadReplica ? log.getLastCommittedIndex() : log.getNextIndex() - 1;
    AppendEntriesRequestProto.Builder request = requests.newEntriesRequest(firstIndex, lastIndex);
    if (request == null) {
      return false;
    }
    synchronized (this) {
      // Another thread may have sent the same entries in the meantime.
      if (streams != null && inflights.hasCapacity() && follower.getNextIndex() == firstIndex) {
        long callId = appender.allocateCallId();
        AppendEntriesRequestProto requestProto = requests.buildWithCallId(request, callId);
        if (inflights.isEmpty()) {
          waitingSinceNanos = System.nanoTime();
        }
        inflights.add(
            new Inflights.Request(
                callId,
                firstIndex,
                requestProto.getEntriesCount(),
                requestProto.getSerializedSize(),
                metrics.entries().time()));
        follower.increaseNextIndex(firstIndex + requestProto.getEntriesCount());
        send(streams.entries(), requestProto);
      }
    }
    return true;
  }

  /**
   * Sends the commit index, capped at the follower's match index, if it has advanced since the last
   * notification.
   */
  void sendCommitNotification() {
    RaftLog log = appender.getRaftLog();
    long index = Math.min(log.getLastCommittedIndex(), follower.getMatchIndex());
    TermIndex committed = responded && index > notifiedCommitIndex ? log.getTermIndex(index) : null;
    if (committed == null) {
      return;
    }
    AppendEntriesRequestProto notification =
        requests.buildWithCallId(requests.newHeartbeat(committed), CommitNotifications.CALL_ID);
    synchronized (this) {
      if (streams != null && index > notifiedCommitIndex) {
        notifiedCommitIndex = index;
        metrics.commitNotifications().inc();
        // On the other connection, it would wait for the entries in flight to be transferred.
        send(inflights.isEmpty() ? streams.entries() : streams.heartbeats(), notification);
      }
    }
  }

  /**
   * Sends a heartbeat that also probes the follower's match index; see {@code
   * AppendEntriesHandler}.
   */
  void sendProbe() {
    long next = follower.getNextIndex();
    TermIndex previous = appender.getPrevious(next);
    synchronized (this) {
      if (streams != null && (heartbeats.isEmpty() || streams.heartbeats().isReady())) {
        // Omit the previous entry while entries are in flight: the heartbeat could overtake them
        // and be rejected.
        boolean idle = inflights.isEmpty() && follower.getNextIndex() == next;
        sendHeartbeat(streams, requests.newHeartbeat(idle ? previous : null));
      }
    }
  }

  /**
   * Sends a heartbeat for a ReadIndex round, unless too many are in flight. In that case the next
   * response makes the round trigger another heartbeat. Does not block.
   */
  synchronized void sendReadIndexHeartbeat() {
    if (streams != null && heartbeats.size() < MAX_READ_INDEX_HEARTBEATS) {
      sendHeartbeat(streams, requests.newReadIndexHeartbeat());
    }
  }

  @GuardedBy("this")
  private void sendHeartbeat(Streams openStreams, AppendEntriesRequestProto.Builder heartbeat) {
    heartbeats.add(metrics.heartbeats().time());
    long callId = appender.allocateCallId();
    send(
        openStreams.heartbeats(),
        responded
            ? requests.buildWithCallId(heartbeat, callId)
            : requests.buildWithHistory(heartbeat, callId));
  }

  @GuardedBy("this")
  private void send(
      StreamObserver<AppendEntriesRequestProto> stream, AppendEntriesRequestProto request) {
    if (!appender.isRunning()) {
      return; // no longer the leader, so the entries may be a newer leader's
    }
    Failpoint.BEFORE_SEND_APPEND.hit(request);
    metrics.peerMetrics().recordSent(request.getSerializedSize());
    stream.onNext(request);
  }

  @Override
  public void onNext(AppendEntriesReplyProto reply) {
    metrics.peerMetrics().recordReceived(reply.getSerializedSize());
    if (reply.getServerReply().getCallId() != CommitNotifications.CALL_ID && recordReply(reply)) {
      appender.onReply(reply);
    }
  }

  /** Updates the in-flight state from a response. Returns false if the streams are closed. */
  private synchronized boolean recordReply(AppendEntriesReplyProto reply) {
    if (streams == null) {
      return false;
    }
    responded = true;
    long callId = reply.getServerReply().getCallId();
    if (!reply.getIsHearbeat()) {
      waitingSinceNanos = System.nanoTime();
    } else if (!heartbeats.isEmpty()) {
      heartbeats.remove().stop();
    }
    if (reply.getResult() == AppendEntriesReplyProto.AppendResult.SUCCESS) {
      inflights.onAck(callId);
      follower.updateNextIndex(reply.getMatchIndex() + 1);
    } else if (callId >= firstValidCallId) {
      firstValidCallId = appender.getCallId();
      appender.onRejected(inflights.onReject(callId), reply);
    }
    return true;
  }

  /**
   * Closes both streams. The next index is kept: the first probe on the new streams determines
   * which entries have arrived.
   */
  @Override
  public synchronized void onError(Throwable cause) {
    if (streams != null) {
      appender.onStreamFailed(cause);
      closeStreams(stream -> stream.onError(cause));
    }
  }

  @Override
  public void onCompleted() {
    onError(new EOFException("the follower closed the stream"));
  }

  /**
   * Half-closes both streams. Requests in flight are still delivered, but their responses are
   * ignored.
   */
  synchronized void close() {
    closeStreams(StreamObserver::onCompleted);
  }

  @GuardedBy("this")
  private void closeStreams(Consumer<StreamObserver<?>> closer) {
    Streams openStreams = streams;
    streams = null;
    if (openStreams != null) {
      closer.accept(openStreams.entries());
      closer.accept(openStreams.heartbeats());
    }
  }
}
