package io.tidemark.server.rpc;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import com.google.protobuf.MessageLite;
import io.grpc.Attributes;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.Status;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.common.concurrent.CallScope;
import io.tidemark.common.concurrent.Futures;
import io.tidemark.common.flow.FairExecutor;
import io.tidemark.common.flow.Flow;
import io.tidemark.common.flow.Limit;
import io.tidemark.common.flow.Priority;
import io.tidemark.member.propose.ProposalTimestamps;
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
 * Sends the responses and the final status of a call. Its {@link CallState} decides what may still
 * be sent, and its {@link CallObserver} is told what happens.
 *
 * <p>Thread-safe. The first completion wins and later ones are ignored, so a response may safely
 * race with the deadline or a cancellation.
 */
public final class Responder {
  /** The size of a response that the flat charge of its call covers. */
  private static final int INCLUDED_RESPONSE_BYTES = 256;

  /** The limit of each method for {@link #startOperation}: 256 calls with small requests. */
  static final int MAX_OPERATION_BYTES = 256 * FairExecutor.TASK_OVERHEAD_BYTES;

  private static final Logger LOG = LoggerFactory.getLogger(Responder.class);

  private final ServerCall<RawRequest, ByteString> call;
  private final Metadata headers;
  private final ConnectionMemory memory;
  private final Charge unsent;
  private final CallObserver observer;
  private final Semaphore operationBytes;
  private final CallScope scope = new CallScope();
  private final CompletableFuture<Boolean> doneCallbacks = new CompletableFuture<>();

  @GuardedBy("this")
  private final List<Runnable> respondedCallbacks = new ArrayList<>(0);

  /** Written under the lock. gRPC may end the call in the middle of a method that sends. */
  private volatile CallState state = CallState.WAITING;

  /** Sends the message while the state is in parts; otherwise null. */
  @GuardedBy("this")
  private @Nullable MessageCursor cursor;

  // Set on the event loop before the request is handled.
  private Flow flow;
  private long requestHeapBytes;

  Responder(
      ServerCall<RawRequest, ByteString> call,
      Metadata headers,
      CallInterceptors interceptors,
      Semaphore operationBytes) {
    this.call = call;
    this.headers = headers;
    this.operationBytes = operationBytes;
    this.memory = CallAttributes.memory(call.getAttributes());
    this.unsent = memory.newBufferCharge();
    this.observer = new CallObserver(this, interceptors);
    useConnectionFlow();
  }

  /** Assigns the call to its flow, and reports its request. */
  void onRequest(Message request, Flow flow, int requestBytes, long heapBytes, boolean timed) {
    this.flow = flow;
    requestHeapBytes = heapBytes;
    observer.onRequest(request, requestBytes, timed);
  }

  /**
   * Schedules the call as the work of its connection. Logins do this: they have no user yet, and
   * one connection's attempts must not delay those of others.
   */
  public void useConnectionFlow() {
    flow = new Flow(CallAttributes.connectionAccount(attributes()), Priority.NORMAL);
  }

  /**
   * Tells the auditor as whom the call was authorized. Its credentials may no longer tell when it
   * ends, for example after a password change.
   */
  public void recordUser(String user) {
    observer.onAuthorized(user);
  }

  /** Has the latency of a read-only Txn recorded apart from that of other transactions. */
  public void markReadOnlyTxn() {
    observer.onReadOnlyTxn();
  }

  /** Ends the current stage and starts {@code next}. */
  public void enterStage(CallStage next) {
    observer.onStage(next, System.nanoTime());
  }

  /** Splits the {@link CallStage#LOG} time of an applied command into queue, commit and apply. */
  public void recordWriteStages(ProposalTimestamps timestamps) {
    observer.onWriteStages(timestamps);
  }

  /** Reports the duration of a store read, and the size of its response, to the slow log. */
  public synchronized void recordRead(long nanos, long bytes) {
    observer.onRead(nanos, bytes);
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
  public synchronized void onResponded(Runnable action) {
    respondedCallbacks.add(action);
    if (!state.isOpen()) {
      runRespondedCallbacks();
    }
  }

  @GuardedBy("this")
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
  public synchronized void onApplied(ByteString outline) {
    state = state.afterApply();
    observer.onOutcome(Status.OK, outline);
  }

  /** Returns the call's request metadata. */
  public Metadata headers() {
    return headers;
  }

  MethodDescriptor<?, ?> method() {
    return call.getMethodDescriptor();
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
    synchronized (this) {
      if (!isOpen() || state.isInParts()) {
        return;
      }
      if (message.size() > INCLUDED_RESPONSE_BYTES) {
        unsent.add(message.size());
        if (memory.isClosed()) {
          observer.onOutcome(Status.OK, message);
          return;
        }
      }
      writeMessage(message);
      close(Status.OK);
    }
  }

  /** Sends a message of a server stream whose messages are so few and small that none waits. */
  public synchronized void sendMessage(MessageLite message) {
    if (isOpen()) {
      writeMessage(message.toByteString());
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
    MessageCursor next = new MessageCursor(writer, memory, source, () -> onLastPart(onSent));
    synchronized (this) {
      if (!isOpen() || state.isInParts()) {
        next.close();
        return;
      }
      sendHeadersOnce(first);
      observer.onMessage(size, /* inParts= */ true);
      // The member has done its work. The rest takes as long as the client wants.
      runRespondedCallbacks();
      observer.onCompleted(Status.OK);
      state = state.afterFirstPart();
      cursor = next;
      next.start(first, size);
    }
  }

  private void onLastPart(Runnable onSent) {
    synchronized (this) {
      state = state.afterLastPart();
      cursor = null;
    }
    onSent.run();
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
  public synchronized void reject(@Nullable Limit limit, Status status) {
    if (isOpen()) {
      if (limit != null) {
        observer.onRejected(limit);
      }
      boolean misleading = state.isApplied() && !status.isOk() && limit != Limit.RESPONSE_SIZE;
      close(misleading ? RpcStatus.of(EtcdError.TIMEOUT) : status);
    }
  }

  /** Logs an internal server error and fails the call with UNKNOWN. */
  public void failInternal(Throwable cause) {
    LOG.atError()
        .addKeyValue("method", method().getFullMethodName())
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
    return state == CallState.ENDED || call.isCancelled();
  }

  /** Returns whether the socket has taken the last message that was sent in parts. */
  public boolean isReady() {
    return !state.isInParts();
  }

  /**
   * Adds an action to run exactly once when the call has been fully written or cancelled. The
   * action runs on the event loop, or immediately if the call has already ended.
   */
  public void onDone(Runnable action) {
    Futures.logFailure(doneCallbacks.thenRun(action));
  }

  void notifyDone() {
    synchronized (this) {
      state = CallState.ENDED;
      scope.close();
      closeCursor();
      unsent.release();
      runRespondedCallbacks();
      observer.onOutcome(Status.CANCELLED, null);
      observer.onCompleted(Status.CANCELLED);
    }
    doneCallbacks.complete(true);
  }

  @GuardedBy("this")
  private void closeCursor() {
    if (cursor != null) {
      cursor.close();
      cursor = null;
    }
  }

  private boolean isOpen() {
    return state.isOpen() && !call.isCancelled();
  }

  @GuardedBy("this")
  private void sendHeadersOnce(ByteString firstMessage) {
    if (state == CallState.WAITING || state == CallState.APPLIED_WAITING) {
      observer.onOutcome(Status.OK, firstMessage);
      state = state.afterHeaders();
      call.sendHeaders(new Metadata());
    }
  }

  @GuardedBy("this")
  private void writeMessage(ByteString message) {
    sendHeadersOnce(message);
    try {
      call.sendMessage(message);
    } catch (OutOfMemoryError noBuffer) {
      // gRPC has queued the status CANCELLED, at which etcd's Go client would repeat a write.
      memory.disconnect();
      throw noBuffer;
    }
    observer.onMessage(message.size(), /* inParts= */ false);
  }

  @GuardedBy("this")
  private void close(Status status) {
    // A client repeats a refused call, so an applied write is never refused.
    MessageCursor refused = state == CallState.IN_PARTS ? cursor : null;
    state = state.afterStatus();
    closeCursor();
    runRespondedCallbacks();
    observer.onOutcome(status, null);
    if (refused == null) {
      call.close(status, new Metadata());
    } else {
      refused.refuse(() -> call.close(status, new Metadata()));
    }
    observer.onCompleted(status);
  }
}
