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
  private boolean ended;

  public AbortableServerCall(ServerCall<Q, A> call) {
    super(call);
  }

  /** What an interceptor extends to see the messages. Thread: the call's. */
  public class AbortableListener extends SimpleForwardingServerCallListener<Q> {
    public AbortableListener(ServerCallHandler<Q, A> next, Metadata headers) {
      super(next.startCall(AbortableServerCall.this, headers));
    }

    /** Ends the call, unless it has ended. */
    public final void refuse(Status status) {
      if (end(status)) {
        super.onCancel();
      }
    }

    @Override
    public void onMessage(Q message) {
      if (!ended()) {
        super.onMessage(message);
      }
    }

    @Override
    public void onHalfClose() {
      if (!ended()) {
        super.onHalfClose();
      }
    }

    @Override
    public void onCancel() {
      if (!ended()) {
        super.onCancel();
      }
    }

    @Override
    public void onComplete() {
      if (!ended()) {
        super.onComplete();
      }
    }
  }

  private synchronized boolean ended() {
    return ended;
  }

  /** Returns whether this was what ended it. */
  private synchronized boolean end(Status status) {
    if (ended) {
      return false;
    }
    ended = true;
    super.close(status, new Metadata());
    return true;
  }

  @Override
  public synchronized void request(int messages) {
    if (!ended) {
      super.request(messages);
    }
  }

  @Override
  public synchronized void sendHeaders(Metadata headers) {
    if (!ended) {
      super.sendHeaders(headers);
    }
  }

  @Override
  public synchronized void sendMessage(A message) {
    if (!ended) {
      super.sendMessage(message);
    }
  }

  @Override
  public synchronized void close(Status status, Metadata trailers) {
    if (!ended) {
      super.close(status, trailers);
    }
  }
}
