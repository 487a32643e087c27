package io.tidemark.server.rpc;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.MessageLite;
import io.grpc.Attributes;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.Status;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.raftcore.concurrent.Futures;
import io.tidemark.server.transport.limits.ByteSemaphore;
import io.tidemark.statemachine.request.RequestSummary;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The answering side of a call. Any thread may use it; the first answer that ends the call wins and
 * later ones are dropped, so that answer, deadline and cancel may race.
 */
public final class Responder extends CallStageTimer {
  /** A larger request isn't kept for the log, but only what the log would show of it. */
  private static final int MAX_RETAINED_REQUEST_BYTES = 4096;

  /** A response up to this size never waits for capacity. */
  private static final int SMALL_RESPONSE_BYTES = 64 * 1024;

  /** A response up to this size is not counted: the limit on open calls bounds those. */
  private static final int UNTRACKED_RESPONSE_BYTES = 8 * 1024;

  private static final Logger LOG = LoggerFactory.getLogger(Responder.class);

  private final ServerCall<RawRequest, CompositeMessage> call;
  private final Metadata headers;
  private final SlowCallLogger slowCallLogger;
  private final Object lock = new Object();

  @GuardedBy("lock")
  private boolean headersSent;

  @GuardedBy("lock")
  private boolean closed;

  /** Of a unary call that is being timed: the message, or a text in its place. */
  @GuardedBy("lock")
  private @Nullable Object request;

  @GuardedBy("lock")
  private long sentBytes;

  /** For what this call has in network buffers; null until it needs one. */
  @GuardedBy("lock")
  private ByteSemaphore.@Nullable Permit permit;

  /** Whether the permit covers a message that the transport has not written yet. */
  @GuardedBy("lock")
  private boolean unwritten;

  private volatile boolean done;
  private volatile @Nullable Runnable readyCallback;
  private final AtomicReference<@Nullable Runnable> doneCallback = new AtomicReference<>();

  Responder(
      ServerCall<RawRequest, CompositeMessage> call,
      Metadata headers,
      SlowCallLogger slowCallLogger) {
    this.call = call;
    this.headers = headers;
    this.slowCallLogger = slowCallLogger;
  }

  /** The call's time begins to count, if it is one that is to be quick. */
  void onRequest(MessageLite message) {
    MethodDescriptor<?, ?> method = call.getMethodDescriptor();
    if (method.getType() != MethodDescriptor.MethodType.UNARY
        || !SlowCallLogger.isTimed(method.getFullMethodName())) {
      return;
    }
    startTiming();
    synchronized (lock) {
      request =
          message.getSerializedSize() <= MAX_RETAINED_REQUEST_BYTES
              ? message
              : RequestSummary.of(message);
    }
  }

  /** The store was read for this call for so long, and gave so many bytes. */
  public void recordRead(long nanos, long bytes) {
    synchronized (lock) {
      if (request != null) {
        slowCallLogger.onRead(nanos, request, bytes);
      }
    }
  }

  /** The metadata that came with the call. */
  public Metadata headers() {
    return headers;
  }

  public Attributes attributes() {
    return call.getAttributes();
  }

  /**
   * Reserves network buffers for the next message. Whatever can be read again should do so before
   * it sends; messages without a reservation are counted, but never wait.
   *
   * @param bytes the expected size of the message
   * @param onReserved runs on the event loop after a wait; the next attempt then succeeds
   * @return whether the message may be sent now
   */
  public boolean reserve(long bytes, Runnable onReserved) {
    if (bytes <= SMALL_RESPONSE_BYTES) {
      return true;
    }
    synchronized (lock) {
      ByteSemaphore.Permit callPermit = permit();
      return callPermit == null || callPermit.reserve(bytes, bytes, onReserved);
    }
  }

  /** Sends the one message of a unary call and ends it well. */
  public void sendAndClose(CompositeMessage message) {
    synchronized (lock) {
      if (isOpen()) {
        if (message.size() > UNTRACKED_RESPONSE_BYTES) {
          trackUnwritten(message);
        }
        writeMessage(message);
        close(Status.OK);
      }
    }
  }

  /** Sends one of several messages. */
  public void sendMessage(CompositeMessage message) {
    synchronized (lock) {
      if (isOpen()) {
        writeMessage(message);
        // Only a transport that is not ready tells when it has written the message.
        if (message.size() > SMALL_RESPONSE_BYTES && !call.isReady()) {
          trackUnwritten(message);
        }
        releaseIfWritten();
      }
    }
  }

  public void fail(EtcdError error) {
    fail(RpcStatus.of(error));
  }

  public void fail(Status status) {
    synchronized (lock) {
      if (isOpen()) {
        close(status);
      }
    }
  }

  /** Ends the call for a reason that is no client's fault; the cause is logged. */
  public void failInternal(Throwable cause) {
    LOG.atError()
        .addKeyValue("method", call.getMethodDescriptor().getFullMethodName())
        .setCause(cause)
        .log("request failed with an internal error");
    fail(Status.UNKNOWN.withDescription("etcdserver: internal error: " + cause.getMessage()));
  }

  /**
   * Ends the call by {@link #failInternal} if the stage fails, so that the client does not wait in
   * vain.
   */
  public void failOnException(CompletionStage<?> stage) {
    var unused =
        stage.exceptionally(
            failure -> {
              failInternal(Futures.unwrap(failure));
              return null;
            });
  }

  /** Nobody waits for the answer any more: cancelled, past its deadline, or answered. */
  public boolean isDone() {
    return done || call.isCancelled();
  }

  /** The transport takes more messages without buffering beyond its threshold. */
  public boolean isReady() {
    return call.isReady();
  }

  /** Runs on the event loop each time {@link #isReady} turns true. */
  public void setOnReadyHandler(Runnable action) {
    readyCallback = action;
  }

  /**
   * Runs exactly once when the call is over, however it ended: all was written, or nobody waits any
   * more. On the event loop, or at once when it is over already. One action a call.
   */
  public void setOnDoneHandler(Runnable action) {
    doneCallback.set(action);
    if (done) {
      runDoneCallback();
    }
  }

  void notifyReady() {
    synchronized (lock) {
      if (unwritten && !closed && call.isReady()) {
        unwritten = false;
        releaseIfWritten();
      }
    }
    Runnable action = readyCallback;
    if (action != null) {
      action.run();
    }
  }

  void notifyDone() {
    done = true;
    synchronized (lock) {
      unwritten = false;
      releaseIfWritten();
      recordCompletion(Status.CANCELLED);
    }
    runDoneCallback();
  }

  private void runDoneCallback() {
    Runnable action = doneCallback.getAndSet(null);
    if (action != null) {
      action.run();
    }
  }

  /** Null if the call is over, or if its responses go to no network. */
  @GuardedBy("lock")
  private ByteSemaphore.@Nullable Permit permit() {
    if (done || closed) {
      return null;
    }
    if (permit == null) {
      ByteSemaphore.Account account = call.getAttributes().get(CallAttributes.RESPONSE_ACCOUNT);
      var progress = call.getAttributes().get(CallAttributes.SEND_PROGRESS);
      if (account != null) {
        permit =
            progress == null
                ? account.newPermit()
                : account.newPermit(progress.apply(headers), () -> {});
      }
    }
    return permit;
  }

  @GuardedBy("lock")
  private void trackUnwritten(CompositeMessage message) {
    ByteSemaphore.Permit callPermit = permit();
    if (callPermit != null) {
      unwritten = true;
      callPermit.hold(message.size());
      callPermit.beginTransfer();
    }
  }

  @GuardedBy("lock")
  private void releaseIfWritten() {
    if (permit != null && !unwritten) {
      permit.release();
    }
  }

  @GuardedBy("lock")
  private boolean isOpen() {
    return !closed && !call.isCancelled();
  }

  @GuardedBy("lock")
  private void writeMessage(CompositeMessage message) {
    if (!headersSent) {
      headersSent = true;
      call.sendHeaders(new Metadata());
    }
    call.sendMessage(message);
    sentBytes += message.size();
  }

  @GuardedBy("lock")
  private void close(Status status) {
    closed = true;
    releaseIfWritten();
    call.close(status, new Metadata());
    recordCompletion(status);
  }

  @GuardedBy("lock")
  private void recordCompletion(Status status) {
    Object timedRequest = request;
    if (timedRequest != null) {
      request = null;
      slowCallLogger.onCallCompleted(
          this, call.getMethodDescriptor().getFullMethodName(), timedRequest, status, sentBytes);
    }
  }
}
