package io.tidemark.server.rpc;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.grpc.Status;
import io.tidemark.common.flow.ClientAccount.Usage;
import io.tidemark.common.flow.Limit;
import io.tidemark.member.propose.ProposalTimestamps;
import org.jspecify.annotations.Nullable;

/**
 * Reports the events of one call to the auditor, the tracer, the slow request log, the metrics and
 * the client's account. It has no influence on the response.
 *
 * <p>The request arrives before other threads know the call, and the threads that process it report
 * its stages one after another, without a lock. After a cancellation, the stage that is logged and
 * traced may thus be one out of date. The lock of the {@link Responder} guards the other events.
 */
final class CallObserver {
  private final Responder call;
  private final CallInterceptors interceptors;
  private long sentBytes;

  // The request, until the call has been audited, and until its timing ends; null if the call is
  // not audited or not timed. This costs no memory, because a handler keeps it as long, to retry.
  private @Nullable Message auditedRequest;
  private @Nullable Message timedRequest;

  private @Nullable String user;
  private CallTracer.@Nullable Trace trace;
  private boolean readOnlyTxn;
  private long startNanos;
  private CallStage stage = CallStage.HANDLING;
  private long stageStartNanos;
  private CallStage longestStage = CallStage.HANDLING;
  private long longestStageNanos;

  CallObserver(Responder call, CallInterceptors interceptors) {
    this.call = call;
    this.interceptors = interceptors;
  }

  void onRequest(Message request, int bytes, boolean timed) {
    auditedRequest = interceptors.auditor() == null ? null : request;
    call.flow().client().add(Usage.REQUESTS, 1);
    call.flow().client().add(Usage.RECEIVED_BYTES, bytes);
    if (timed) {
      trace = interceptors.tracer().start(call.method(), call.headers());
      startNanos = System.nanoTime();
      stageStartNanos = startNanos;
      timedRequest = request;
    }
  }

  void onAuthorized(String name) {
    if (interceptors.auditor() != null) {
      synchronized (call) {
        user = user == null || !name.isEmpty() ? name : user;
      }
    }
  }

  void onReadOnlyTxn() {
    readOnlyTxn = true;
  }

  void onStage(CallStage next, long nowNanos) {
    if (stage == CallStage.QUEUE || stage == CallStage.THREAD) {
      call.flow().client().add(Usage.QUEUE_NANOS, Math.max(0, nowNanos - stageStartNanos));
    }
    recordStage(nowNanos);
    stage = next;
    stageStartNanos = nowNanos;
  }

  void onWriteStages(ProposalTimestamps timestamps) {
    stage = CallStage.QUEUE;
    onStage(CallStage.COMMIT, timestamps.sentNanos());
    onStage(CallStage.APPLY, timestamps.applyStartNanos());
    onStage(CallStage.REPLY, timestamps.applyEndNanos());
  }

  private void recordStage(long endNanos) {
    if (endNanos - stageStartNanos > longestStageNanos) {
      longestStageNanos = endNanos - stageStartNanos;
      longestStage = stage;
    }
    if (trace != null) {
      trace.addStage(stage, stageStartNanos, endNanos);
    }
  }

  void onRead(long nanos, long bytes) {
    if (timedRequest != null) {
      interceptors.slowCallLogger().onRead(nanos, timedRequest, bytes);
    }
  }

  void onRejected(Limit limit) {
    call.flow().client().recordRejection(limit);
  }

  /** Audits the first outcome of the call. Must be called before the client can learn of it. */
  void onOutcome(Status status, @Nullable ByteString response) {
    CallAuditor auditor = interceptors.auditor();
    if (auditor != null && auditedRequest != null) {
      String method = call.method().getFullMethodName();
      var audited =
          new CallAuditor.Call(method, auditedRequest, call.headers(), call.attributes(), user);
      auditedRequest = null;
      auditor.onOutcome(audited, status, response);
    }
  }

  /** Counts a message. One in parts bypasses gRPC, whose metrics count the others. */
  void onMessage(long bytes, boolean inParts) {
    if (inParts) {
      interceptors.grpcMetrics().onMessagesWritten(call.method().getFullMethodName(), 1, bytes);
    }
    sentBytes += bytes;
    call.flow().client().add(Usage.SENT_BYTES, bytes);
  }

  /** Ends the timing when the member has done its work. Only the first completion counts. */
  void onCompleted(Status status) {
    Message request = timedRequest;
    if (request != null) {
      timedRequest = null;
      long now = System.nanoTime();
      recordStage(now);
      if (trace != null) {
        trace.end(status, now);
      }
      SlowCallLogger log = interceptors.slowCallLogger();
      long nanos = now - startNanos;
      log.onCallCompleted(
          call, request, readOnlyTxn, status, sentBytes, nanos, longestStage, longestStageNanos);
    }
  }
}
