package io.tidemark.raftcore.ratis.election;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.tidemark.raftcore.ratis.config.RatisProperties;
import io.tidemark.raftcore.ratis.rpc.AbortableServerCall;
import io.tidemark.raftcore.ratis.rpc.RaftRpcHeaders;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.jspecify.annotations.Nullable;

/**
 * Lets this member stand for election though somebody else keeps asking for votes.
 *
 * <p>Ratis waits for another whole election timeout after each pre-vote that it grants. A member
 * that can send but hears nothing asks for ever, and the others never stand: a cluster whose leader
 * was cut off that way had none for 14 s. (etcd waits anew only after real votes.) So a candidate
 * that was granted two pre-votes of one term and still asks isn't answered for two of the longest
 * randomized timeouts, within which this member campaigns itself.
 *
 * <p>Thread-safe; the state is under this object's lock.
 */
public final class PreVoteThrottle implements ServerInterceptor {
  /** The first answer may have come too late, from a busy member. */
  private static final int MAX_GRANTS_PER_TERM = 2;

  private static final Status THROTTLED =
      Status.ABORTED.withDescription("was granted votes before, and didn't take them");

  private final long throttleNanos;

  @GuardedBy("this")
  private final Map<String, Grants> grants = new HashMap<>();

  /** What a candidate was granted in its latest term. */
  private record Grants(long term, int count, long lastNanos) {}

  public PreVoteThrottle(Duration electionTimeout) {
    this.throttleNanos =
        RatisProperties.randomizedTimeoutMax(electionTimeout).multipliedBy(2).toNanos();
  }

  /**
   * Whether a candidate gets no answer now.
   *
   * @param now on the clock of {@link System#nanoTime}
   */
  synchronized boolean isThrottled(String candidate, long term, long now) {
    Grants previous = grants.get(candidate);
    return previous != null
        && previous.term == term
        && previous.count >= MAX_GRANTS_PER_TERM
        && now - previous.lastNanos < throttleNanos;
  }

  synchronized void recordGrant(String candidate, long term, long now) {
    Grants previous = grants.get(candidate);
    int before = previous != null && previous.term == term ? previous.count : 0;
    grants.put(candidate, new Grants(term, before + 1, now));
  }

  @Override
  public <Q, A> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
    if (!RequestVoteCall.isRequestVote(call)) {
      return next.startCall(call, headers);
    }
    AtomicReference<@Nullable RequestVoteRequestProto> preVote = new AtomicReference<>();
    AbortableServerCall<Q, A> abortable =
        new AbortableServerCall<>(new RequestVoteCall<>(call, () -> onGranted(preVote.get())));
    return abortable.new AbortableListener(next, headers) {
      @Override
      public void onMessage(Q message) {
        if (message instanceof RequestVoteRequestProto vote && vote.getPreVote()) {
          preVote.set(vote);
          if (isThrottled(candidate(vote), vote.getCandidateTerm(), System.nanoTime())) {
            abort(THROTTLED);
          }
        }
        super.onMessage(message);
      }
    };
  }

  private void onGranted(@Nullable RequestVoteRequestProto preVote) {
    if (preVote != null) {
      recordGrant(candidate(preVote), preVote.getCandidateTerm(), System.nanoTime());
    }
  }

  private static String candidate(RequestVoteRequestProto vote) {
    return Objects.requireNonNull(RaftRpcHeaders.senderOf(vote));
  }
}
