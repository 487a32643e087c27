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
 * Keeps a peer that sends PreVote requests continuously from suppressing this member's elections.
 *
 * <p>Ratis resets its election timer after each pre-vote that it grants (etcd does so only after a
 * real vote). A member that can send but not receive keeps requesting pre-votes, so the other
 * members never campaign and the cluster has no leader. After granting a candidate two pre-votes in
 * one term, this interceptor therefore aborts its requests for twice the maximum randomized
 * election timeout, which is long enough for this member to campaign.
 *
 * <p>Thread-safe; the state is guarded by this object's lock.
 */
public final class PreVoteThrottle implements ServerInterceptor {
  /**
   * A candidate is throttled after this many granted pre-votes in a term. Two, because the first
   * may have reached it too late.
   */
  private static final int MAX_GRANTS_PER_TERM = 2;

  private static final Status THROTTLED =
      Status.ABORTED.withDescription(
          "pre-vote rejected: the candidate was already granted pre-votes in this term and"
              + " did not start an election");

  private final long throttleNanos;

  @GuardedBy("this")
  private final Map<String, Grants> grants = new HashMap<>();

  /** The pre-votes granted to a candidate in its latest term. */
  private record Grants(long term, int count, long lastNanos) {}

  public PreVoteThrottle(Duration electionTimeout) {
    this.throttleNanos =
        RatisProperties.randomizedTimeoutMax(electionTimeout).multipliedBy(2).toNanos();
  }

  /**
   * Returns whether to abort the candidate's PreVote request.
   *
   * @param now a {@link System#nanoTime} value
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
  public <ReqT, RespT> ServerCall.Listener<ReqT> interceptCall(
      ServerCall<ReqT, RespT> call, Metadata headers, ServerCallHandler<ReqT, RespT> next) {
    if (!RequestVoteCall.isRequestVote(call)) {
      return next.startCall(call, headers);
    }
    AtomicReference<@Nullable RequestVoteRequestProto> preVote = new AtomicReference<>();
    AbortableServerCall<ReqT, RespT> abortable =
        new AbortableServerCall<>(new RequestVoteCall<>(call, () -> onGranted(preVote.get())));
    return abortable.new AbortableListener(next, headers) {
      @Override
      public void onMessage(ReqT message) {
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
