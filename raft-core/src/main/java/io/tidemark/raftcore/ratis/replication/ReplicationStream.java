package io.tidemark.raftcore.ratis.replication;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.tidemark.raftcore.ratis.workaround.CommitNotificationInterceptor;
import io.tidemark.raftcore.ratis.workaround.RatisReflection;
import java.io.EOFException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.apache.ratis.grpc.server.GrpcServicesImpl;
import org.apache.ratis.metrics.Timekeeper;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.raftlog.RaftLogIOException;
import org.apache.ratis.thirdparty.io.grpc.stub.CallStreamObserver;
import org.apache.ratis.thirdparty.io.grpc.stub.StreamObserver;
import org.apache.ratis.util.CodeInjectionForTesting;
import org.jspecify.annotations.Nullable;

/**
 * Two streams to a follower, for entries and for heartbeats, until one of them fails.
 *
 * <p>Any thread sends; replies come on network threads. The lock is this object: it guards the
 * streams and the follower's next index, and neither the log nor Ratis's server is locked under it.
 */
final class ReplicationStream implements StreamObserver<AppendEntriesReplyProto> {
  private static final RatisReflection APPEND_ENTRIES =
      RatisReflection.method(
          "grpc.server.GrpcServerProtocolClient",
          "appendEntries",
          StreamObserver.class,
          boolean.class);

  /** With so many unanswered, readers wait for an answer before they have another one sent. */
  private static final int MAX_READ_INDEX_HEARTBEATS = 2;

  /** Ratis's follower can lose an answer, and then holds back all later ones of that stream. */
  private static final long STALL_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(30);

  private final InlineLogAppender appender;
  private final FollowerInfo follower;
  private final AppendEntriesRequestFactory requests;
  private final AppendEntriesMetrics metrics;

  @GuardedBy("this")
  private final Inflights inflights = new Inflights();

  /** The times of those without an answer. As many as the stream takes. */
  @GuardedBy("this")
  private final Deque<Timekeeper.Context> heartbeats = new ArrayDeque<>();

  /** Null before they are open, and after their end. */
  @GuardedBy("this")
  private @Nullable Streams streams;

  /** Refusals of earlier requests say what is known already. */
  @GuardedBy("this")
  private long firstValidCallId;

  /** When entries were last answered, or began to wait for it. */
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
      AppendEntriesMetrics metrics) {
    this.appender = appender;
    this.follower = appender.getFollower();
    this.requests = requests;
    this.metrics = metrics;
  }

  /** Opens the streams by Ratis's client for the follower. Doesn't wait for a connection. */
  @SuppressWarnings("unchecked")
  synchronized void open(Object client) {
    streams =
        new Streams(
            (CallStreamObserver<AppendEntriesRequestProto>)
                APPEND_ENTRIES.invoke(client, this, false),
            (CallStreamObserver<AppendEntriesRequestProto>)
                APPEND_ENTRIES.invoke(client, this, true));
  }

  synchronized boolean isOpen() {
    return streams != null;
  }

  /** Whether entries or a snapshot may go: somebody is there, and little is under way. */
  synchronized boolean hasCapacity() {
    return streams != null && responded && inflights.hasCapacity();
  }

  synchronized boolean isStalled() {
    return !inflights.isEmpty() && System.nanoTime() - waitingSinceNanos > STALL_TIMEOUT_NANOS;
  }

  synchronized long extraTimeoutMillis() {
    return streams == null ? 0 : inflights.extraTimeoutMillis();
  }

  /** Sends the next entries; false if the log doesn't have them. May block on the disk. */
  boolean sendEntries() throws RaftLogIOException {
    long firstIndex = follower.getNextIndex();
    AppendEntriesRequestProto.Builder request = requests.newEntriesRequest(firstIndex);
    if (request == null) {
      return false;
    }
    synchronized (this) {
      // Another thread may have sent them meanwhile.
      if (streams != null && inflights.hasCapacity() && follower.getNextIndex() == firstIndex) {
        long callId = appender.allocateCallId();
        AppendEntriesRequestProto requestProto = requests.buildWithCallId(request, callId);
        if (inflights.isEmpty()) {
          waitingSinceNanos = System.nanoTime();
        }
        inflights.add(
            new Inflights.Request(
                callId, firstIndex, requestProto.getSerializedSize(), metrics.entries().time()));
        follower.increaseNextIndex(firstIndex + requestProto.getEntriesCount());
        send(streams.entries(), requestProto);
      }
    }
    return true;
  }

  /**
   * Tells the follower which of the entries that it has confirmed are committed, if that is news.
   */
  void sendCommitNotification() {
    RaftLog log = appender.getRaftLog();
    long index = Math.min(log.getLastCommittedIndex(), follower.getMatchIndex());
    TermIndex committed = responded && index > notifiedCommitIndex ? log.getTermIndex(index) : null;
    if (committed == null) {
      return;
    }
    AppendEntriesRequestProto notification =
        requests.buildWithCallId(
            requests.newHeartbeat(committed), CommitNotificationInterceptor.CALL_ID);
    synchronized (this) {
      if (streams != null && index > notifiedCommitIndex) {
        notifiedCommitIndex = index;
        metrics.commitNotifications().inc();
        send(streams.entries(), notification);
      }
    }
  }

  /**
   * A heartbeat that also finds out what the follower has: see {@link
   * DurableMatchIndexInterceptor}.
   */
  void sendProbe() {
    long next = follower.getNextIndex();
    TermIndex previous = appender.getPrevious(next);
    synchronized (this) {
      if (streams != null && (heartbeats.isEmpty() || streams.heartbeats().isReady())) {
        // It would overtake entries that are under way, and find them missing.
        sendHeartbeat(
            streams, inflights.isEmpty() && follower.getNextIndex() == next ? previous : null);
      }
    }
  }

  /** A heartbeat for readers, unless an answer is due that has them ask again. Doesn't block. */
  synchronized void sendReadIndexHeartbeat() {
    if (streams != null && heartbeats.size() < MAX_READ_INDEX_HEARTBEATS) {
      sendHeartbeat(streams, null);
    }
  }

  @GuardedBy("this")
  private void sendHeartbeat(Streams openStreams, @Nullable TermIndex previous) {
    heartbeats.add(metrics.heartbeats().time());
    send(
        openStreams.heartbeats(),
        requests.buildWithCallId(requests.newHeartbeat(previous), appender.allocateCallId()));
  }

  @GuardedBy("this")
  private void send(
      StreamObserver<AppendEntriesRequestProto> stream, AppendEntriesRequestProto request) {
    if (!appender.isRunning()) {
      return; // what was read may be another leader's
    }
    CodeInjectionForTesting.execute(
        GrpcServicesImpl.GRPC_SEND_SERVER_REQUEST, appender.getServer().getId(), null, request);
    metrics.peerMetrics().recordSent(request.getSerializedSize());
    stream.onNext(request);
  }

  @Override
  public void onNext(AppendEntriesReplyProto reply) {
    metrics.peerMetrics().recordReceived(reply.getSerializedSize());
    if (reply.getServerReply().getCallId() != CommitNotificationInterceptor.CALL_ID
        && recordReply(reply)) {
      appender.onReply(reply);
    }
  }

  /** False if the line has ended. */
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

  /** The next index stays: the first probe of the next line finds out what has arrived. */
  @Override
  public synchronized void onError(Throwable cause) {
    if (streams != null) {
      appender.onStreamFailed(cause);
      closeStreams(stream -> stream.onError(cause));
    }
  }

  @Override
  public void onCompleted() {
    onError(new EOFException("the follower ended the stream"));
  }

  /** What was sent still arrives; answers to it don't count. */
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
