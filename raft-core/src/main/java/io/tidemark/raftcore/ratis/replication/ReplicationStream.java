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
  private static final RatisReflection OPEN =
      RatisReflection.method(
          "grpc.server.GrpcServerProtocolClient",
          "appendEntries",
          StreamObserver.class,
          boolean.class);

  /** With so many unanswered, readers wait for an answer before they have another one sent. */
  private static final int HEARTBEATS_FOR_READERS = 2;

  /** Ratis's follower can lose an answer, and then holds back all later ones of that stream. */
  private static final long STUCK_NANOS = TimeUnit.SECONDS.toNanos(30);

  private final InlineLogAppender appender;
  private final FollowerInfo follower;
  private final AppendEntriesRequestFactory requests;
  private final AppendEntriesMetrics metrics;

  @GuardedBy("this")
  private final Inflights underWay = new Inflights();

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

  private volatile long toldCommit = RaftLog.INVALID_LOG_INDEX;
  private volatile boolean answered;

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
            (CallStreamObserver<AppendEntriesRequestProto>) OPEN.call(client, this, false),
            (CallStreamObserver<AppendEntriesRequestProto>) OPEN.call(client, this, true));
  }

  synchronized boolean isOpen() {
    return streams != null;
  }

  /** Whether entries or a snapshot may go: somebody is there, and little is under way. */
  synchronized boolean hasRoom() {
    return streams != null && answered && underWay.hasRoom();
  }

  synchronized boolean isStuck() {
    return !underWay.isEmpty() && System.nanoTime() - waitingSinceNanos > STUCK_NANOS;
  }

  synchronized long patienceMillis() {
    return streams == null ? 0 : underWay.patienceMillis();
  }

  /** Sends the next entries; false if the log doesn't have them. May block on the disk. */
  boolean sendEntries() throws RaftLogIOException {
    long first = follower.getNextIndex();
    AppendEntriesRequestProto.Builder request = requests.entries(first);
    if (request == null) {
      return false;
    }
    synchronized (this) {
      // Another thread may have sent them meanwhile.
      if (streams != null && underWay.hasRoom() && follower.getNextIndex() == first) {
        long callId = appender.takeCallId();
        AppendEntriesRequestProto numbered = requests.numbered(request, callId);
        if (underWay.isEmpty()) {
          waitingSinceNanos = System.nanoTime();
        }
        underWay.sent(
            new Inflights.Request(
                callId, first, numbered.getSerializedSize(), metrics.entries().time()));
        follower.increaseNextIndex(first + numbered.getEntriesCount());
        send(streams.entries(), numbered);
      }
    }
    return true;
  }

  /**
   * Tells the follower which of the entries that it has confirmed are committed, if that is news.
   */
  void sendCommit() {
    RaftLog log = appender.getRaftLog();
    long index = Math.min(log.getLastCommittedIndex(), follower.getMatchIndex());
    TermIndex committed = answered && index > toldCommit ? log.getTermIndex(index) : null;
    if (committed == null) {
      return;
    }
    AppendEntriesRequestProto notice =
        requests.numbered(requests.heartbeat(committed), CommitNotificationInterceptor.CALL_ID);
    synchronized (this) {
      if (streams != null && index > toldCommit) {
        toldCommit = index;
        metrics.notices().inc();
        send(streams.entries(), notice);
      }
    }
  }

  /**
   * A heartbeat that also finds out what the follower has: see {@link
   * DurableMatchIndexInterceptor}.
   */
  void probe() {
    long next = follower.getNextIndex();
    TermIndex previous = appender.getPrevious(next);
    synchronized (this) {
      if (streams != null && (heartbeats.isEmpty() || streams.heartbeats().isReady())) {
        // It would overtake entries that are under way, and find them missing.
        sendHeartbeat(
            streams, underWay.isEmpty() && follower.getNextIndex() == next ? previous : null);
      }
    }
  }

  /** A heartbeat for readers, unless an answer is due that has them ask again. Doesn't block. */
  synchronized void confirmLeadership() {
    if (streams != null && heartbeats.size() < HEARTBEATS_FOR_READERS) {
      sendHeartbeat(streams, null);
    }
  }

  @GuardedBy("this")
  private void sendHeartbeat(Streams open, @Nullable TermIndex previous) {
    heartbeats.add(metrics.heartbeats().time());
    send(open.heartbeats(), requests.numbered(requests.heartbeat(previous), appender.takeCallId()));
  }

  @GuardedBy("this")
  private void send(
      StreamObserver<AppendEntriesRequestProto> stream, AppendEntriesRequestProto request) {
    if (!appender.isRunning()) {
      return; // what was read may be another leader's
    }
    CodeInjectionForTesting.execute(
        GrpcServicesImpl.GRPC_SEND_SERVER_REQUEST, appender.getServer().getId(), null, request);
    metrics.traffic().sends(request.getSerializedSize());
    stream.onNext(request);
  }

  @Override
  public void onNext(AppendEntriesReplyProto reply) {
    metrics.traffic().receives(reply.getSerializedSize());
    if (reply.getServerReply().getCallId() != CommitNotificationInterceptor.CALL_ID
        && note(reply)) {
      appender.onReply(reply);
    }
  }

  /** False if the line has ended. */
  private synchronized boolean note(AppendEntriesReplyProto reply) {
    if (streams == null) {
      return false;
    }
    answered = true;
    long callId = reply.getServerReply().getCallId();
    if (!reply.getIsHearbeat()) {
      waitingSinceNanos = System.nanoTime();
    } else if (!heartbeats.isEmpty()) {
      heartbeats.remove().stop();
    }
    if (reply.getResult() == AppendEntriesReplyProto.AppendResult.SUCCESS) {
      underWay.taken(callId);
      follower.updateNextIndex(reply.getMatchIndex() + 1);
    } else if (callId >= firstValidCallId) {
      firstValidCallId = appender.getCallId();
      appender.onRefusal(underWay.refused(callId), reply);
    }
    return true;
  }

  /** The next index stays: the first probe of the next line finds out what has arrived. */
  @Override
  public synchronized void onError(Throwable cause) {
    if (streams != null) {
      appender.onLost(cause);
      end(stream -> stream.onError(cause));
    }
  }

  @Override
  public void onCompleted() {
    onError(new EOFException("the follower ended the stream"));
  }

  /** What was sent still arrives; answers to it don't count. */
  synchronized void close() {
    end(StreamObserver::onCompleted);
  }

  @GuardedBy("this")
  private void end(Consumer<StreamObserver<?>> how) {
    Streams open = streams;
    streams = null;
    if (open != null) {
      how.accept(open.entries());
      how.accept(open.heartbeats());
    }
  }
}
