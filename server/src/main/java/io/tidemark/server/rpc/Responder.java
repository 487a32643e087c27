package io.tidemark.server.rpc;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import com.google.protobuf.MessageLite;
import io.grpc.Attributes;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.Status;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.common.concurrent.CallScope;
import io.tidemark.common.concurrent.Futures;
import io.tidemark.common.flow.ClientAccount.Usage;
import io.tidemark.common.flow.FairExecutor;
import io.tidemark.common.flow.Flow;
import io.tidemark.common.flow.Limit;
import io.tidemark.common.flow.Priority;
import io.tidemark.server.flow.Charge;
import io.tidemark.server.flow.ConnectionMemory;
import io.tidemark.server.flow.MessageCursor;
import io.tidemark.server.flow.ResponseWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Semaphore;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends the responses and the final status of a call.
 *
 * <p>Thread-safe. The first completion wins and later ones are ignored, so a response may safely
 * race with the deadline or a cancellation.
 */
public final class Responder extends CallStageTimer {

  /** The size of a response that the flat charge of its call covers. */
  private static final int INCLUDED_RESPONSE_BYTES = 256;

  /** The limit of each method for {@link #startOperation}: 256 calls with small requests. */
  static final int MAX_OPERATION_BYTES = 256 * FairExecutor.TASK_OVERHEAD_BYTES;

  private static final Logger LOG = LoggerFactory.getLogger(Responder.class);

  private final ServerCall<RawRequest, ByteString> call;
  private final Metadata headers;
  private final ConnectionMemory memory;
  private final Charge unsent;
  private final CallInterceptors interceptors;
  private final @Nullable CallAuditor auditor;
  private final Semaphore operationBytes;
  private final CallScope scope = new CallScope();
  private final Object lock = new Object();

  @GuardedBy("lock")
  private boolean headersSent;

  @GuardedBy("lock")
  private boolean closed;

  /**
   * The request, kept for the slow request log until a unary call completes; otherwise null. This
   * costs no memory, because the handlers keep it just as long, to be able to retry.
   */
  @GuardedBy("lock")
  private @Nullable MessageLite request;

  /** The request, until its outcome has been reported to the auditor; null without an auditor. */
  @GuardedBy("lock")
  private @Nullable Message auditedRequest;

  @GuardedBy("lock")
  private @Nullable String auditedUser;

  @GuardedBy("lock")
  private long sentBytes;

  // Set on the event loop before the request is handled. Until then, the flow is that of the
  // connection.
  private Flow flow;
  private long requestHeapBytes;

  @GuardedBy("lock")
  private final List<Runnable> respondedCallbacks = new ArrayList<>(0);

  @GuardedBy("lock")
  private boolean applied;

  private volatile boolean done;

  /** The message that is being sent in parts, or null. Written under the lock. */
  private volatile @Nullable MessageCursor cursor;

  private final CompletableFuture<Boolean> ended = new CompletableFuture<>();

  Responder(
      ServerCall<RawRequest, ByteString> call,
      Metadata headers,
      CallInterceptors interceptors,
      Semaphore operationBytes) {
    this.operationBytes = operationBytes;
    this.interceptors = interceptors;
    this.auditor = interceptors.auditor();
    this.call = call;
    this.headers = headers;

    this.flow = connectionFlow(call);
    this.memory = CallAttributes.memory(call.getAttributes());
    this.unsent = memory.newBufferCharge();
  }

  /** Assigns the call to its flow, and counts its request. */
  void setFlow(Flow flow, int requestBytes, long heapBytes) {
    this.flow = flow;
    requestHeapBytes = heapBytes;
    flow.client().add(Usage.REQUESTS, 1);
    flow.client().add(Usage.RECEIVED_BYTES, requestBytes);
  }

  /**
   * Schedules the call as the work of its connection. Logins do this: they have no user yet, and
   * one connection's attempts must not delay those of others.
   */
  public void useConnectionFlow() {
    flow = connectionFlow(call);
  }

  private static Flow connectionFlow(ServerCall<?, ?> call) {
    return new Flow(CallAttributes.connectionAccount(call.getAttributes()), Priority.NORMAL);
  }

  /** Keeps the request for the auditor, if there is one. */
  void startAudit(Message message) {
    if (auditor != null) {
      synchronized (lock) {
        auditedRequest = message;
      }
    }
  }

  /**
   * Tells the auditor as whom the call was authorized. Its credentials may no longer tell when it
   * ends, for example after a password change.
   */
  public void recordUser(String user) {
    if (auditor != null) {
      synchronized (lock) {
        if (auditedUser == null || !user.isEmpty()) {
          auditedUser = user;
        }
      }
    }
  }

  /** Returns the heap that the parsed request takes. */
  public long requestHeapBytes() {
    return requestHeapBytes;
  }

  /** Returns the client and the priority of the call. */
  public Flow flow() {
    return flow;
  }

  /** Returns the scope of the call's pending work, which is closed when the call is done. */
  public CallScope scope() {
    return scope;
  }

  /** Returns a task for a {@link FairExecutor}, which runs an action unless the call is done. */
  public FairExecutor.Task task(Runnable action) {
    return new FairExecutor.Task(flow, FairExecutor.TASK_OVERHEAD_BYTES, scope, scope.bind(action));
  }

  /**
   * Starts an administrative operation that has no bounded queue and that a cancellation does not
   * stop. Fails the call instead if its method has too many operations in progress.
   */
  public <T> void startOperation(Supplier<CompletableFuture<T>> operation, Consumer<T> next) {
    Semaphore permits = operationBytes;
    int bytes =
        (int) Math.min(MAX_OPERATION_BYTES, FairExecutor.TASK_OVERHEAD_BYTES + requestHeapBytes);
    if (!permits.tryAcquire(bytes)) {
      fail(EtcdError.TOO_MANY_REQUESTS);
      return;
    }
    CompletableFuture<T> result =
        CompletableFuture.completedFuture(operation).thenCompose(Supplier::get);
    after(result.whenComplete((value, failure) -> permits.release(bytes)), next);
  }

  /**
   * Runs an action once the call has its status, starts a large message or ends, none of which
   * waits for the client. The action runs under the lock, and must not block.
   */
  public void onResponded(Runnable action) {
    synchronized (lock) {
      respondedCallbacks.add(action);
      if (closed || done) {
        runRespondedCallbacks();
      }
    }
  }

  @GuardedBy("lock")
  private void runRespondedCallbacks() {
    respondedCallbacks.forEach(Runnable::run);
    respondedCallbacks.clear();
  }

  /**
   * Records that the call's write has taken effect, although its response has yet to be read. From
   * now on, no error may tell the client that it has not.
   *
   * @param outline the response, which may lack its key-values
   */
  public void onApplied(ByteString outline) {
    synchronized (lock) {
      applied = true;
      audit(Status.OK, outline);
    }
  }

  @Override
  void onQueued(long nanos) {
    flow.client().add(Usage.QUEUE_NANOS, nanos);
  }

  /** Starts timing a unary call. */
  void onRequest(MessageLite message) {
    startTiming(interceptors.tracer().start(call.getMethodDescriptor(), headers));
    synchronized (lock) {
      request = message;
    }
  }

  /**
   * Reports a store read to the slow request log.
   *
   * @param nanos the duration of the read
   * @param bytes the size of the response
   */
  public void recordRead(long nanos, long bytes) {
    synchronized (lock) {
      if (request != null) {
        interceptors.slowCallLogger().onRead(nanos, request, bytes);
      }
    }
  }

  /** Returns the call's request metadata. */
  public Metadata headers() {
    return headers;
  }

  public Attributes attributes() {
    return call.getAttributes();
  }

  public void sendAndClose(MessageLite message) {
    sendAndClose(message.toByteString());
  }

  /** Sends the final or only response message and closes the call with OK. */
  public void sendAndClose(ByteString message) {
    if (!isSmall(message)) {
      sendInParts(message, message.size(), null, this::complete);
      return;
    }
    synchronized (lock) {
      if (!isOpen() || cursor != null) {
        return;
      }
      if (message.size() > INCLUDED_RESPONSE_BYTES) {
        unsent.add(message.size());
        if (memory.isClosed()) {
          audit(Status.OK, message);
          return;
        }
      }
      writeMessage(message);
      close(Status.OK);
    }
  }

  /** Sends a message of a server stream whose messages are so few and small that none waits. */
  public void sendMessage(MessageLite message) {
    synchronized (lock) {
      if (isOpen()) {
        writeMessage(message.toByteString());
      }
    }
  }

  /** Returns whether a message is sent whole, however slowly the client reads. */
  public boolean isSmall(ByteString message) {
    return message.size() <= ResponseWriter.BLOCKED_BYTES
        || (message.size() <= memory.smallBytes() && !memory.hasMuchUnsent());
  }

  /**
   * Sends a message at the pace of the client; see {@link MessageCursor}. The call is not
   * {@linkplain #isReady ready} meanwhile. A call must not mix this method with {@link
   * #sendMessage}, whose messages take another path to the socket.
   *
   * @param first the first bytes of the message; all of them if there is no source
   * @param source reads the message again, or null. It is closed however the call ends.
   * @param onSent runs on the event loop, unless the call ends first
   */
  public void sendInParts(
      ByteString first, long size, MessageCursor.@Nullable Source source, Runnable onSent) {
    ResponseWriter writer = CallAttributes.newResponseWriter(attributes(), headers);
    MessageCursor next =
        new MessageCursor(
            writer,
            memory,
            source,
            () -> {
              synchronized (lock) {
                cursor = null;
              }
              onSent.run();
            });
    synchronized (lock) {
      if (!isOpen() || cursor != null) {
        next.close();
        return;
      }
      sendHeadersOnce(first);
      interceptors
          .grpcMetrics()
          .onMessagesWritten(call.getMethodDescriptor().getFullMethodName(), 1, size);
      countSent(size);
      // The member has done its work. The rest takes as long as the client wants.
      runRespondedCallbacks();
      recordCompletion(Status.OK);
      cursor = next;
      next.start(first, size);
    }
  }

  /** Closes the call with OK. */
  public void complete() {
    fail(Status.OK);
  }

  public void fail(EtcdError error) {
    fail(error, RpcStatus.of(error));
  }

  /** Fails the call for an error, but with another status than the error's own. */
  public void fail(EtcdError error, Status status) {
    reject(RpcStatus.limitOf(error), status);
  }

  public void fail(Status status) {
    reject(null, status);
  }

  /** Fails the call, and records a rejection at the limit if there is one. */
  public void reject(@Nullable Limit limit, Status status) {
    synchronized (lock) {
      if (isOpen()) {
        if (limit != null) {
          flow.client().recordRejection(limit);
        }
        boolean misleading = applied && !status.isOk() && limit != Limit.RESPONSE_SIZE;
        close(misleading ? RpcStatus.of(EtcdError.TIMEOUT) : status);
      }
    }
  }

  /** Logs an internal server error and fails the call with UNKNOWN. */
  public void failInternal(Throwable cause) {
    LOG.atError()
        .addKeyValue("method", call.getMethodDescriptor().getFullMethodName())
        .setCause(cause)
        .log("request failed with an internal error");
    fail(Status.UNKNOWN.withDescription("etcdserver: internal error: " + cause.getMessage()));
  }

  /**
   * Passes the result of a stage to {@code next}, unless the call is done by then. Calls {@link
   * #failInternal} if either fails, so that the call does not hang.
   */
  public <T> void after(CompletionStage<T> stage, Consumer<T> next) {
    after(stage, next, _ -> {});
  }

  /**
   * Like {@link #after(CompletionStage, Consumer)}, for a result that needs cleaning up.
   *
   * @param ifDone receives the result if {@code next} does not; must not refer to the call
   */
  public <T> void after(CompletionStage<T> stage, Consumer<T> next, Consumer<T> ifDone) {
    var unused =
        scope
            .bind(stage, ifDone)
            .thenAccept(next)
            .exceptionally(failure -> {
              failInternal(Futures.unwrap(failure));
              return null;
            });
  }

  /** Returns whether the call has completed, been cancelled or exceeded its deadline. */
  public boolean isDone() {
    return done || call.isCancelled();
  }

  /** Returns whether the socket has taken the last message that was sent in parts. */
  public boolean isReady() {
    return cursor == null;
  }

  /**
   * Adds an action to run exactly once when the call has been fully written or cancelled. The
   * action runs on the event loop, or immediately if the call has already ended.
   */
  public void onDone(Runnable action) {
    Futures.logFailure(ended.thenRun(action));
  }

  void notifyDone() {
    done = true;
    scope.close();
    synchronized (lock) {
      closeCursor();
      unsent.release();
      runRespondedCallbacks();
      audit(Status.CANCELLED, null);
      recordCompletion(Status.CANCELLED);
    }
    ended.complete(true);
  }

  @GuardedBy("lock")
  private void closeCursor() {
    MessageCursor open = cursor;
    cursor = null;
    if (open != null) {
      open.close();
    }
  }

  @GuardedBy("lock")
  private boolean isOpen() {
    return !closed && !done && !call.isCancelled();
  }

  @GuardedBy("lock")
  private void sendHeadersOnce(ByteString firstMessage) {
    if (!headersSent) {
      audit(Status.OK, firstMessage);
      headersSent = true;
      call.sendHeaders(new Metadata());
    }
  }

  @GuardedBy("lock")
  private void writeMessage(ByteString message) {
    sendHeadersOnce(message);
    try {
      call.sendMessage(message);
    } catch (OutOfMemoryError noBuffer) {
      // gRPC has queued the status CANCELLED, at which etcd's Go client would repeat a write.
      memory.disconnect();
      throw noBuffer;
    }
    countSent(message.size());
  }

  @GuardedBy("lock")
  private void countSent(long bytes) {
    sentBytes += bytes;
    flow.client().add(Usage.SENT_BYTES, bytes);
  }

  @GuardedBy("lock")
  private void close(Status status) {
    closed = true;
    MessageCursor unfinished = cursor;
    closeCursor();
    runRespondedCallbacks();
    audit(status, null);
    if (unfinished == null || applied) {
      call.close(status, new Metadata());
    } else {
      unfinished.refuse(() -> call.close(status, new Metadata()));
    }
    recordCompletion(status);
  }

  @GuardedBy("lock")
  private void audit(Status status, @Nullable ByteString response) {
    Message message = auditedRequest;
    if (auditor != null && message != null) {
      auditedRequest = null;
      String method = call.getMethodDescriptor().getFullMethodName();
      auditor.onOutcome(
          new CallAuditor.Call(method, message, headers, attributes(), auditedUser),
          status,
          response);
    }
  }

  @GuardedBy("lock")
  private void recordCompletion(Status status) {
    MessageLite timedRequest = request;
    if (timedRequest != null) {
      request = null;
      endTrace(status);
      interceptors
          .slowCallLogger()
          .onCallCompleted(
              this,
              call.getMethodDescriptor().getFullMethodName(),
              timedRequest,
              status,
              sentBytes);
    }
  }
}
