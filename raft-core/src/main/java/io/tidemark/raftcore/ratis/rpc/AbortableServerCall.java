package io.tidemark.raftcore.ratis.rpc;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.Status;

/**
 * A call that an interceptor may end in the middle. Ratis hears that it was cancelled, and nothing
 * more; what it was about to answer isn't sent. The lock is this object.
 */
public final class AbortableServerCall<Q, A> extends SimpleForwardingServerCall<Q, A> {
  @GuardedBy("this")
  private boolean aborted;

  public AbortableServerCall(ServerCall<Q, A> call) {
    super(call);
  }

  /** What an interceptor extends to see the messages. Thread: the call's. */
  public class AbortableListener extends SimpleForwardingServerCallListener<Q> {
    public AbortableListener(ServerCallHandler<Q, A> next, Metadata headers) {
      super(next.startCall(AbortableServerCall.this, headers));
    }

    /** Ends the call, unless it has ended. */
    public final void abort(Status status) {
      if (tryAbort(status)) {
        super.onCancel();
      }
    }

    @Override
    public void onMessage(Q message) {
      if (!isAborted()) {
        super.onMessage(message);
      }
    }

    @Override
    public void onHalfClose() {
      if (!isAborted()) {
        super.onHalfClose();
      }
    }

    @Override
    public void onCancel() {
      if (!isAborted()) {
        super.onCancel();
      }
    }

    @Override
    public void onComplete() {
      if (!isAborted()) {
        super.onComplete();
      }
    }
  }

  private synchronized boolean isAborted() {
    return aborted;
  }

  /** Returns whether this was what ended it. */
  private synchronized boolean tryAbort(Status status) {
    if (aborted) {
      return false;
    }
    aborted = true;
    super.close(status, new Metadata());
    return true;
  }

  @Override
  public synchronized void request(int messages) {
    if (!aborted) {
      super.request(messages);
    }
  }

  @Override
  public synchronized void sendHeaders(Metadata headers) {
    if (!aborted) {
      super.sendHeaders(headers);
    }
  }

  @Override
  public synchronized void sendMessage(A message) {
    if (!aborted) {
      super.sendMessage(message);
    }
  }

  @Override
  public synchronized void close(Status status, Metadata trailers) {
    if (!aborted) {
      super.close(status, trailers);
    }
  }
}
