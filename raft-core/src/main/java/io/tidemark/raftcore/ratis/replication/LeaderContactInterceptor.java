package io.tidemark.raftcore.ratis.replication;

import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;

/**
 * Records when this member last received entries, a heartbeat or a snapshot chunk.
 *
 * <p>A voter notices the loss of its leader through its election timer. Ratis keeps the last leader
 * of a non-voter forever, and tracks no contact at all until a new non-voter has been restarted.
 * Thread-safe.
 */
public final class LeaderContactInterceptor implements ServerInterceptor {
  private volatile long lastContactNanos = System.nanoTime();

  /** Returns the nanoseconds since the last message from a leader, or else since the start. */
  public long silenceNanos() {
    long last = lastContactNanos;
    return System.nanoTime() - last;
  }

  @Override
  public <ReqT, RespT> ServerCall.Listener<ReqT> interceptCall(
      ServerCall<ReqT, RespT> call, Metadata headers, ServerCallHandler<ReqT, RespT> next) {
    return new SimpleForwardingServerCallListener<>(next.startCall(call, headers)) {
      @Override
      public void onMessage(ReqT message) {
        if (message instanceof AppendEntriesRequestProto
            || message instanceof InstallSnapshotRequestProto) {
          lastContactNanos = System.nanoTime();
        }
        super.onMessage(message);
      }
    };
  }
}
