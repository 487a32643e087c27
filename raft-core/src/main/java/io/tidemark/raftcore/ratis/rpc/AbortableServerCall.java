package io.tidemark.raftcore.ratis.rpc;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.Status;

/**
 * A server call that an interceptor can abort while it is in progress. Ratis's listener then
 * receives one cancellation and no further events, and any response that Ratis still sends is
 * dropped. Thread-safe; guarded by this object's lock.
 */
public final class AbortableServerCall<ReqT, RespT>
    extends SimpleForwardingServerCall<ReqT, RespT> {
  @GuardedBy("this")
  private boolean aborted;

  public AbortableServerCall(ServerCall<ReqT, RespT> call) {
    super(call);
  }

  /** The listener that an interceptor extends to inspect requests. Runs on the call's executor. */
  public class AbortableListener extends SimpleForwardingServerCallListener<ReqT> {
    public AbortableListener(ServerCallHandler<ReqT, RespT> next, Metadata headers) {
      super(next.startCall(AbortableServerCall.this, headers));
    }

    /**
     * Closes the call with {@code status} and cancels Ratis's listener, unless the call was already
     * aborted.
     */
    public final void abort(Status status) {
      if (tryAbort(status)) {
        super.onCancel();
      }
    }

    @Override
    public void onMessage(ReqT message) {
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

  /** Closes the call. Returns false if it was already aborted. */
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
  public synchronized void sendMessage(RespT message) {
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
